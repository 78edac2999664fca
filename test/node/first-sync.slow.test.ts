/** The log of a node that has joined holds all its entries as one commit. */

import { setImmediate } from 'node:timers/promises'
import { expect, it, onTestFinished, vi } from 'vitest'
import { REPLICA_DEFAULTS } from '../../src/core/replica-options.ts'
import { Store } from '../../src/core/store/store.ts'
import { scratchFolder } from '../support/cleanup.ts'
import { startNode } from '../support/nodes.ts'

it('merges the entries of its first sync in slices when it starts again', async () => {
  const keys = 10 * REPLICA_DEFAULTS.sliceEntriesMax
  const a = await startNode()
  await a.batch(Array.from({ length: keys }, (_, value) => ({ type: 'put', key: `k${value}`, value })))
  const options = { name: 'b', dataDir: scratchFolder(), fsync: 'never' } as const
  const b = await startNode({ ...options, seeds: [a.url] })
  await b.put('k0', 'behind the commit')
  const { fingerprint } = b.status()
  await Promise.all([a.close(), b.close()])

  const merges = vi.spyOn(Store.prototype, 'apply')
  onTestFinished(() => merges.mockRestore())
  const starting = startNode(options)
  const inTurns: number[] = []
  while (merges.mock.calls.length < keys) {
    const before = merges.mock.calls.length
    await setImmediate()
    inTurns.push(merges.mock.calls.length - before)
  }
  expect(Math.max(...inTurns)).toBeLessThanOrEqual(2 * REPLICA_DEFAULTS.sliceEntriesMax)
  expect((await starting).status()).toMatchObject({ keys, fingerprint })
})
