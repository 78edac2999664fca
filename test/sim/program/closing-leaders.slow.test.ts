/** A leader that closes hands over promptly, and does not overwrite what its successor has written. */

import { expect, it } from 'vitest'
import type { Cluster } from '../../../sim/program/cluster.ts'
import type { Lease } from '../../../src/client/leases/lease.ts'
import { holds } from './simulate-setup.ts'

async function run(workload: (cluster: Cluster) => Promise<unknown>): Promise<void> {
  const withVoters = async (cluster: Cluster): Promise<void> => {
    await cluster.connect('n2').admin.setVoters(['n1', 'n2', 'n3'])
    await cluster.sleep(1_000)
    await workload(cluster)
  }
  await holds({ seed: 1, seconds: 1, likeLocal: true, workload: withVoters })
}

it.each([
  { checksLease: false, periodMs: 2_000, closeAtMs: 1_500 },
  { checksLease: true, periodMs: 1_000, closeAtMs: 300 },
  { checksLease: true, periodMs: 2_900, closeAtMs: 100 },
])('releases the lease of a loop that only a failed call ends: %j', ({ checksLease, periodMs, closeAtMs }) =>
  run(async (cluster) => {
    const leader = cluster.connect('n1')
    const thirdBeat = Promise.withResolvers<void>()
    void leader.lead('job', async (lease) => {
      if (checksLease) lease.signal.throwIfAborted()
      for (let beat = 1; await leader.put('beat', beat).catch(() => false); beat++) {
        if (beat === 3) thirdBeat.resolve()
        await cluster.sleep(periodMs)
      }
    })
    await thirdBeat.promise
    await cluster.sleep(closeAtMs)
    await leader.close()
    expect((await cluster.connect('n2').acquire('job', { timeout: 1_000 })).isHeld).toBe(true)
  }),
)

it.each([
  { what: 'its lease is lost during close', leadMs: 2_000, lockMs: 60_000, closeAtMs: 300 },
  { what: 'its lease was lost before close', leadMs: 2_000, lockMs: 60_000, closeAtMs: 2_300 },
  { what: 'its lock is lost during close', leadMs: 60_000, lockMs: 2_000, closeAtMs: 300 },
])('refuses the last write of a leader if $what', ({ leadMs, lockMs, closeAtMs }) =>
  run(async (cluster) => {
    const leader = cluster.connect('n1', { discover: false })
    const mayWrite = Promise.withResolvers<void>()
    const written = Promise.withResolvers<unknown>()
    const work = async ({ ended }: Lease): Promise<void> => {
      await Promise.all([ended, mayWrite.promise])
      written.resolve(await leader.put('cursor', 'old').catch((error: unknown) => error))
    }
    void leader.lead('job', work, { leaseMs: leadMs })
    await leader.acquire('lock', { leaseMs: lockMs })
    await cluster.sleep(1_000)
    await cluster.partition(['n1'], ['n2', 'n3'])
    void cluster.sleep(2_900).then(mayWrite.resolve)
    await cluster.sleep(closeAtMs)
    await leader.close()
    expect(await written.promise).toHaveProperty('code', 'ERR_CLOSED')
  }),
)
