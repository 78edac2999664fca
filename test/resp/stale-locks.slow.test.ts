/** A node that was cut off does not report a lock as taken if it was released meanwhile. */

import { afterEach, expect, it, vi } from 'vitest'
import { Host } from '../../src/host/host.ts'
import { eventually, startClient, startCluster } from '../support/nodes.ts'
import { PATIENCE_MS } from '../support/patience.ts'
import { redis } from './redis-socket.ts'

const REDLOCK_ACQUIRE = 'a3ec568e89e9dbffbc631742d069477ca775776a'
const KEYS = ['set', 'setnx', 'msetnx', 'script', 'held']

afterEach(() => void vi.restoreAllMocks())

/** Node b has all `KEYS`, and is cut off from the only voter. */
async function partitioned() {
  const [a, b] = await startCluster('ab', { resp: '127.0.0.1:0', faults: true, voters: ['a'] })
  for (const key of KEYS) await b.put(key, 1, { agree: true, timeout: PATIENCE_MS })
  const { admin } = startClient(b.url)
  await admin.fault(['a'])
  await eventually(() => b.status().quorum?.exists === false)
  return { a, open: () => redis(String(b.redisUrl)), heal: () => admin.fault([]) }
}

it('grants a released lock to a command that arrives before the links are back', async () => {
  const { a, open, heal } = await partitioned()
  for (const key of KEYS.slice(0, -1)) await a.delete(key, { agree: true })
  const { refreshKey } = Host.prototype
  // The real time limit would make the test depend on the speed of the machine.
  const refresh = vi.spyOn(Host.prototype, 'refreshKey').mockImplementation(function (this: Host, key, _, done) {
    refreshKey.call(this, key, PATIENCE_MS, done)
  })
  const replies = Promise.all([
    open().set('set', 'me', 'NX'),
    open().setnx('setnx', 'me'),
    open().msetnx('msetnx', 'me'),
    open().evalsha(REDLOCK_ACQUIRE, 1, 'script', 'me', 600_000),
    open().set('held', 'me', 'NX'),
  ])
  await eventually(() => refresh.mock.calls.length === KEYS.length)
  await heal()
  expect(await replies).toEqual(['OK', 1, 1, 1, null])
})

it('reports locks as taken during the partition, and waits only once for a pipeline', async () => {
  const client = (await partitioned()).open()
  const refresh = vi.spyOn(Host.prototype, 'refreshKey')
  await client.ping()
  const replies = await client.pipeline(KEYS.map((key) => ['setnx', key, 'me'])).exec()
  expect(replies).toEqual(KEYS.map(() => [null, 0]))
  expect(refresh).toHaveBeenCalledOnce()
})
