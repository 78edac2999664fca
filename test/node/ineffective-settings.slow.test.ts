/** The warnings of a starting node about settings without an effect. */

import { expect, it, vi } from 'vitest'
import { startNode } from '../support/nodes.ts'

it.each([
  [{ historyPrefixes: ['flags/*'] }, 'historyPrefixes is not a pattern'],
  [{ evictPrefixes: ['a/', 'cache:*'] }, 'evictPrefixes is not a pattern'],
  [{ resp: '127.0.0.1:0', respPrefix: 'redis/*' }, 'respPrefix is not a pattern'],
  [{ evictPrefixes: ['hearsay/'] }, 'belong to the cluster'],
  [{ respPrefix: 'redis/' }, 'without resp'],
  [{ respAllow: ['flush'] }, 'without resp'],
  [{ fsync: 'always', fsyncIntervalMs: 77 }, 'without fsync: interval'],
  [{ historyKeepMs: 3_600_000 }, 'without historyPrefixes'],
] as const)('a node with %o logs a warning', async (options, words) => {
  const warn = vi.fn()
  await startNode({ ...options, logger: { debug() {}, info() {}, warn, error() {} } })
  expect(warn.mock.calls.map(([, text]) => text)).toContainEqual(expect.stringContaining(words))
})
