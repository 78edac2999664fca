/** A node of the latest release sends an unmarked `null` for a large set, and its clients expect that `null`. */

import { expect, it } from 'vitest'
import { LATEST_RELEASE } from '../../scripts/proof/release.ts'
import type { Client } from '../../src/client/index.ts'
import { atEnd } from '../support/cleanup.ts'
import { QUIET, startClient, startNode } from '../support/nodes.ts'
import { useRelease } from './unpacked-release.ts'

const released = useRelease(LATEST_RELEASE)
const MEMBERS = Array.from({ length: 1_200 }, (_, at) => String(at).padStart(900, '0'))

async function clientOfOldNode(): Promise<Client> {
  const old = await released().createNode(QUIET)
  atEnd(() => old.close())
  await old.put('null', null)
  await old.set('set').add(...MEMBERS)
  return startClient(old.url)
}

it('a client gets a large set from an old node', async () => {
  expect(await (await clientOfOldNode()).get('set')).toEqual(MEMBERS)
})

it.each<[string, (client: Client, onError: (error: Error, key: string) => void) => Promise<unknown>]>([
  ['getMany', (client, onError) => client.getMany(['null', 'set'], { onError })],
  ['scan', (client, onError) => client.scan({ onError }).toArray()],
])('%s at an old node tells a large set from a real null', async (_, read) => {
  const reported: string[] = []
  await read(await clientOfOldNode(), (_, key) => reported.push(key))
  expect(reported).toEqual(['set'])
})

it('an old client reads what its manual says', async () => {
  const node = await startNode()
  await node.set('set').add(...MEMBERS)
  const client = released().connect(node.url)
  atEnd(() => client.close())
  expect(await client.get('set')).toBeNull()
})
