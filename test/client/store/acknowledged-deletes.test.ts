/** A `deletePrefix` with `ack` that finds no key relies on earlier deletes, and waits for their copies. */

import { describe, expect, it } from 'vitest'
import type { Store } from '../../../src/client/store/store.ts'
import type { HearsayNode } from '../../../src/node/create-node.ts'
import { startClient, startCluster, startNode } from '../../support/nodes.ts'

describe.each<[string, (node: HearsayNode) => Store]>([
  ['a node', (node) => node],
  ['a client', (node) => startClient(node.url)],
])('deletePrefix of %s, if it finds no key,', (_, open) => {
  it('fails without enough members', async () => {
    const kv = open(await startNode())
    await kv.put('admins/bob', true)
    await kv.deletePrefix('admins/')
    await expect(kv.deletePrefix('admins/', { ack: 2 })).rejects.toMatchObject({ code: 'ERR_NOT_ACKNOWLEDGED' })
  })

  it('succeeds with enough members', async () => {
    const [node] = await startCluster('ab')
    await node.put('other', 1, { ack: 2 })
    expect(await open(node).deletePrefix('admins/', { ack: 2 })).toBe(0)
  })
})
