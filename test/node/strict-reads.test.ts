/** Scans, counts and synchronous reads obey the options that make a read stricter. */

import { expect, it, onTestFinished, vi } from 'vitest'
import { LocalReads } from '../../src/host/local-reads.ts'
import type { HearsayNode, ReadOptions } from '../../src/index.ts'
import { startClient, startNode } from '../support/nodes.ts'

const READS: Readonly<Record<string, (node: HearsayNode, options: ReadOptions) => unknown>> = {
  scan: (node, options) => node.scan(options).toArray(),
  keys: (node, options) => node.keys(options).toArray(),
  count: (node, options) => node.count(options),
  topSync: (node, options) => node.ranking('r').topSync(options),
  entriesSync: (node, options) => node.map('m').entriesSync(options as object),
  getManySync: (node, options) => node.getManySync(['k'], options as object),
  'a remote scan with a token for one prefix': async (node, options) => {
    const token = await node.token({ name: 'ada', read: 'ada/' })
    return startClient(node.url, { token }).sub('ada/').scan(options).toArray()
  },
}

it.each(Object.entries(READS))('%s obeys maxStaleness', async (_, read) => {
  const node = await startNode({ secret: 'a-secret-that-is-long-enough-for-a-cluster' })
  const spy = vi.spyOn(LocalReads.prototype, 'stalenessMs').mockReturnValue(900)
  onTestFinished(() => spy.mockRestore())
  const readWithin = async (maxStaleness: number): Promise<unknown> => read(node, { maxStaleness })
  await expect(readWithin(1_000)).resolves.toBeDefined()
  await expect(readWithin(800)).rejects.toMatchObject({ code: 'ERR_TOO_STALE' })
})

it('topSync fails unless the node has the versions in after', async () => {
  const node = await startNode()
  const stranger = await startNode({ name: 'b' })
  const known = await node.put('k', 1)
  const unknown = await stranger.put('k', 1)
  expect(node.ranking('r').topSync({ after: known })).toEqual([])
  expect(() => node.ranking('r').topSync({ after: unknown })).toThrow(expect.objectContaining({ code: 'ERR_BEHIND' }))
})

it('a new lone node knows that nothing is stale, before its first heartbeat', async () => {
  const node = await startNode()
  expect(node.status().stalenessMs).toBe(0)
  expect(await node.counter('visits').get({ maxStaleness: 0 })).toBe(0)
})
