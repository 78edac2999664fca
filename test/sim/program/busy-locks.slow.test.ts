/** What callers are told about a lock that is free, busy, or without a quorum. */

import { describe, expect, it } from 'vitest'
import type { Cluster } from '../../../sim/program/cluster.ts'
import type { Program } from '../../../sim/program/program.ts'
import { holds } from './simulate-setup.ts'

const NODES = ['n1', 'n2', 'n3']

async function run(seed: number, workload: (cluster: Cluster) => Promise<void>, delayMs = 1): Promise<void> {
  await holds({ seed, seconds: 1, likeLocal: true, sites: NODES.map((name) => ({ nodes: [name], delayMs })), workload })
}

async function clientsOf(cluster: Cluster) {
  const clients = NODES.map((name) => cluster.connect(name, { discover: false }))
  for (const client of clients) await (await client.acquire('warm')).release()
  return clients as [(typeof clients)[0], (typeof clients)[0], (typeof clients)[0]]
}

/** `granted` or the error code, and how long the call took. */
async function outcomeOf(cluster: Cluster, call: Promise<unknown>) {
  const beganMs = cluster.now()
  const outcome = await call.then(
    () => 'granted',
    ({ code }) => code,
  )
  return { outcome, tookMs: cluster.now() - beganMs }
}

describe('timeout: 0', () => {
  it('gets a free lock, and is refused a held one without waiting', () =>
    run(1, async (cluster) => {
      const [first, second] = await clientsOf(cluster)
      await first.acquire('job', { timeout: 0 })
      const { outcome, tookMs } = await outcomeOf(
        cluster,
        second.lead('job', () => 1, { timeout: 0 }),
      )
      expect(outcome).toBe('ERR_LEASE_HELD')
      expect(tookMs).toBeLessThan(500)
    }))

  it.each([1, 2, 3, 4, 5, 6, 7, 8])('gives a free lock to exactly one of three concurrent calls: seed %i', (seed) =>
    run(
      seed,
      async (cluster) => {
        const clients = await clientsOf(cluster)
        if (seed % 4 === 0) await cluster.crash(clients.pop()?.node ?? '')
        for (let round = 0; round < 10; round++) {
          const calls = clients.map((client) => outcomeOf(cluster, client.acquire(`job ${round}`, { timeout: 0 })))
          const results = await Promise.all(calls)
          const others = clients.slice(1).map(() => 'ERR_LEASE_HELD')
          expect(results.map(({ outcome }) => outcome).sort()).toEqual([...others, 'granted'])
          expect(Math.max(...results.map(({ tookMs }) => tookMs))).toBeLessThan(1_000)
        }
      },
      3 * seed,
    ),
  )

  it('does not overtake a waiter for which the lock is reserved', () =>
    run(1, async (cluster) => {
      const [holder, waiter, hasty] = await clientsOf(cluster)
      const lease = await holder.acquire('job')
      const waiting = waiter.acquire('job')
      await cluster.sleep(200)
      cluster.pause('n2')
      await lease.release()
      await cluster.sleep(50)
      expect((await outcomeOf(cluster, hasty.acquire('job', { timeout: 0 }))).outcome).toBe('ERR_LEASE_HELD')
      await cluster.resume('n2')
      await waiting
    }))
})

describe.each([0, 300, 3_000])('with a timeout of %i ms', (timeout) => {
  it.each(['free', 'held'])('a %s lock without a quorum gives ERR_NO_MAJORITY', (state) =>
    run(1, async (cluster) => {
      const [holder, other] = await clientsOf(cluster)
      if (state === 'held') await holder.acquire('job')
      await cluster.sleep(100)
      cluster.partition(['n1', 'n3'], ['n2'])
      const { outcome, tookMs } = await outcomeOf(cluster, other.acquire('job', { timeout }))
      expect(outcome).toBe('ERR_NO_MAJORITY')
      expect(tookMs).toBeLessThanOrEqual(timeout || 1_000)
    }),
  )

  it('a lock that is about to expire gives ERR_LEASE_HELD', () =>
    run(1, async (cluster) => {
      const [holder, other] = await clientsOf(cluster)
      await holder.acquire('job', { leaseMs: 60_000 })
      ;(cluster as Program).machineOf(holder).kill()
      await cluster.sleep(62_000)
      const { outcome } = await outcomeOf(cluster, other.acquire('job', { leaseMs: 60_000, timeout }))
      expect(outcome).toBe('ERR_LEASE_HELD')
    }))
})
