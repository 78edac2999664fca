/** A candidate or watcher whose polls fail keeps trying, at a rate that does not burden a struggling node. */

import { describe, expect, it, vi } from 'vitest'
import type { QuorumRoute } from '../../../src/client/connection/quorum-route.ts'
import { RemoteLeases } from '../../../src/client/connection/remote-leases.ts'
import { HearsayError } from '../../../src/core/errors.ts'
import { VirtualTime } from '../../support/virtual-time.ts'

/** Later polls get no answer, so that a loop without a pause fails the test instead of blocking it. */
const FAILURES_MAX = 1_000

/** The leases of a client whose node rejects every poll immediately. */
function withFailingNode(error: HearsayError) {
  const time = new VirtualTime()
  let failures = 0
  const ask = vi.fn(() => (failures++ < FAILURES_MAX ? Promise.reject(error) : new Promise(() => {})))
  const calls = { ask }
  const homeLink = { addresses: 1 }
  const route = { calls, callsForLease: () => calls, nodeOf() {}, failed() {}, homeLink } as unknown as QuorumRoute
  return { time, ask, leases: new RemoteLeases(route, time, time) }
}

describe.each([
  ['candidate', (leases: RemoteLeases) => leases.compete('job', 10_000, () => {})],
  ['watcher', (leases: RemoteLeases) => leases.watch('job', () => {})],
])('a %s', (_role, begin) => {
  it.each(['ERR_NO_MAJORITY', 'ERR_LEASE_LOST'] as const)('retries a few times per second after %s', async (code) => {
    const { time, ask, leases } = withFailingNode(new HearsayError(code, ''))
    begin(leases)
    for (let i = 0; i < 100; i++) await time.advance(100)
    expect(ask.mock.calls.length).toBeGreaterThanOrEqual(10)
    expect(ask.mock.calls.length).toBeLessThanOrEqual(50)
  })

  it('stops retrying when it is abandoned during a pause', async () => {
    const { time, ask, leases } = withFailingNode(new HearsayError('ERR_NO_MAJORITY', ''))
    const lease = begin(leases)
    await time.advance(10)
    lease.abandon()
    await time.advance(10_000)
    expect(ask).toHaveBeenCalledOnce()
  })
})
