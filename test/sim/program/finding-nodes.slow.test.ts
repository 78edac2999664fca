/** A lock finds a node that can serve it, and is neither lost nor blocked on the way. */

import { describe, expect, it } from 'vitest'
import type { Cluster } from '../../../sim/program/cluster.ts'
import type { SimulateOptions } from '../../../sim/program/simulate.ts'
import { holds } from './simulate-setup.ts'

const NODES = ['n1', 'n2', 'n3']

async function run(
  workload: (cluster: Cluster) => Promise<unknown>,
  options?: Partial<SimulateOptions>,
): Promise<void> {
  const withVoters = async (cluster: Cluster): Promise<void> => {
    await cluster.connect('n2').admin.setVoters(NODES)
    await workload(cluster)
  }
  await holds({ seed: 1, seconds: 1, likeLocal: true, ...options, workload: withVoters })
}

describe('a call with little time', () => {
  it.each([0, 500, 1_000])('leaves a node that has no quorum: timeout %i', (timeout) =>
    run(async (cluster) => {
      await cluster.partition(['n1'], ['n2', 'n3'])
      await cluster.sleep(15_000)
      const beganMs = cluster.now()
      await cluster.connect(NODES).acquire('job', { timeout })
      expect(cluster.now() - beganMs).toBeLessThan(1_000)
    }),
  )

  it('leaves a node that does not know yet that it is cut off', () =>
    run(async (cluster) => {
      cluster.hold('n2', 'n1')
      cluster.hold('n3', 'n1')
      cluster.hold('n1', 'n2')
      cluster.hold('n1', 'n3')
      expect((await cluster.connect(NODES).acquire('job', { timeout: 0 })).isHeld).toBe(true)
    }))

  it('fails within a second if no node has a quorum', () =>
    run(async (cluster) => {
      await cluster.partition(['n1'], ['n2'], ['n3'])
      await cluster.sleep(15_000)
      const beganMs = cluster.now()
      await expect(cluster.connect(NODES).acquire('job', { timeout: 0 })).rejects.toHaveProperty(
        'code',
        'ERR_NO_MAJORITY',
      )
      expect(cluster.now() - beganMs).toBeLessThan(1_000)
    }))
})

describe('beside a node whose disk has failed', () => {
  const faults: SimulateOptions['faults'] = [
    { kind: 'failedSync', node: 'n4', syncs: 1_000_000, atMs: 8_000, forMs: 90_000 },
  ]
  const ALL = ['n4', ...NODES]

  async function failDisk(cluster: Cluster): Promise<void> {
    const writer = cluster.connect('n2')
    for (let second = 0; second < 45; second++) await Promise.all([writer.put('k', second), cluster.sleep(1_000)])
    expect((await cluster.connect('n4', { discover: false }).admin.status()).disk).toBe('failed')
  }

  const withFault = (story: (cluster: Cluster) => Promise<unknown>): Promise<void> =>
    run(story, { nodes: 4, seconds: 100, faults })

  it.each([[['n1', 'n4', 'n2']], [['n4', 'n2']]])('a holder keeps its lease: %j', (addresses) =>
    withFault(async (cluster) => {
      const lease = await cluster.connect(addresses).acquire('job')
      await failDisk(cluster)
      await cluster.stop('n1')
      await cluster.sleep(12_000)
      expect(lease.isHeld).toBe(true)
    }),
  )

  it('a new candidate gets the lease', () =>
    withFault(async (cluster) => {
      await failDisk(cluster)
      expect((await cluster.connect(ALL).acquire('job', { timeout: 0 })).isHeld).toBe(true)
    }))

  it('an agreed read is answered', () =>
    withFault(async (cluster) => {
      await failDisk(cluster)
      expect(await cluster.connect(ALL).get('k', { agree: true })).toBe(44)
    }))

  it('a client that knows no other node is told the cause', () =>
    withFault(async (cluster) => {
      await failDisk(cluster)
      await expect(cluster.connect('n4', { discover: false }).acquire('job')).rejects.toHaveProperty(
        'code',
        'ERR_DISK_FAILED',
      )
    }))
})

describe('after an unconfirmed save of the predecessor', () => {
  it.each([1, undefined])('a holder keeps its lease and its state %s through two failovers', (state) =>
    run(async (cluster) => {
      const first = await cluster.connect<number>('n1', { discover: false }).acquire('job')
      if (state !== undefined) await first.save(state)
      await cluster.partition(['n1'], ['n2', 'n3'])
      first.save(2).catch(() => {})
      const second = await cluster.connect<number>(['n2', 'n3', 'n1']).acquire('job')
      await cluster.heal()
      for (const node of ['n2', 'n3']) {
        await cluster.sleep(15_000)
        await cluster.stop(node)
        await cluster.sleep(2_000)
        await cluster.start(node)
      }
      await cluster.sleep(15_000)
      expect(second).toMatchObject({ isHeld: true, state })
    }),
  )
})

describe('a stall of the node', () => {
  const NAMES = Array.from({ length: 130 }, (_, at) => `orders/${at}`)

  it('does not count waiters twice', () =>
    run(async (cluster) => {
      const [holder, waiter] = [cluster.connect('n2'), cluster.connect('n1', { discover: false })]
      const locks = await Promise.all(NAMES.map((name) => holder.acquire(name, { leaseMs: 60_000 })))
      const waits = Promise.all(NAMES.map((name) => waiter.acquire(name, { leaseMs: 3_000 })))
      await cluster.sleep(1_000)
      cluster.pause('n1')
      await cluster.sleep(5_800)
      await cluster.resume('n1')
      await cluster.sleep(2_000)
      await Promise.all(locks.map((lock) => lock.release()))
      expect(await waits).toHaveLength(NAMES.length)
    }))
})
