/** The Keyv adapter clears a large namespace. */

import Keyv6 from 'keyv'
import Keyv5 from 'keyv-5'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { KeyvHearsay } from '../../src/adapters/keyv.ts'
import { connect } from '../../src/client/connect.ts'
import type { Store } from '../../src/client/store/store.ts'
import { createNode, type HearsayNode } from '../../src/node/create-node.ts'

let node: HearsayNode<unknown>
let client: Store<unknown>

beforeAll(async () => {
  node = await createNode({ name: 'keyv', listen: '127.0.0.1:0', logLevel: 'silent' })
  client = connect(node.url)
})

afterAll(async () => {
  await client.close()
  await node.close()
})

describe.each([
  [5, Keyv5 as unknown as typeof Keyv6],
  [6, Keyv6],
])('hearsay/keyv under Keyv %i', (version, Keyv) => {
  it('clears a namespace of any size, and no other namespace', async () => {
    const store = client.sub(`many${version}/`)
    const [big, small] = ['big', 'small'].map((namespace) => new Keyv({ store: new KeyvHearsay(store), namespace }))
    const keys = Array.from({ length: 2_500 }, (_, i) => `${i}`)
    await big?.setMany(keys.map((key) => ({ key, value: key })))
    await small?.set('one', 1)
    expect(await big?.getMany(keys)).toEqual(keys)
    await big?.clear()
    expect(await store.count()).toBe(1)
  })
})
