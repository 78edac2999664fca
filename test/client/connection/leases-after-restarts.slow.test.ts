/** What holders and candidates of a lease learn after all nodes were down. */

import { expect, it } from 'vitest'
import { simulateStrictly } from '../../../sim/program/simulate.ts'

/** Each client draws its own pauses between dials. */
const JOBS = ['a', 'b', 'c', 'd', 'e']

/** Why the leases of several clients have ended `afterMs` after all nodes were down for long, and the seeds have started again. */
async function endAfterRestart(nodes: number, isDiskless: boolean, afterMs: number): Promise<unknown[]> {
  let reasons: unknown[] = []
  const { error } = await simulateStrictly({
    seed: 1,
    nodes,
    isDiskless,
    likeLocal: true,
    seconds: 1,
    async workload(cluster) {
      const last = `n${nodes}`
      const leases = await Promise.all(JOBS.map((job) => cluster.connect(last).acquire(job, { leaseMs: 60_000 })))
      for (const node of cluster.nodes) await cluster.crash(node)
      await cluster.sleep(15_000)
      for (const node of cluster.nodes) void cluster.start(node)
      await cluster.sleep(afterMs)
      reasons = leases.map(({ signal }) => signal.reason)
    },
  })
  expect(error).toBeUndefined()
  return reasons
}

const OTHER_CLUSTER = JOBS.map(() => ({
  code: 'ERR_LEASE_LOST',
  message: expect.stringContaining('a cluster that did not grant it'),
}))

it('a lease ends about a second after its node has restarted without its data', async () => {
  expect(await endAfterRestart(1, true, 1_200)).toMatchObject(OTHER_CLUSTER)
})

it('a lease ends when a node that was joining founds a cluster', async () => {
  expect(await endAfterRestart(2, true, 15_000)).toMatchObject(OTHER_CLUSTER)
})

it('a lease outlasts the restart of a node with its data', async () => {
  expect(await endAfterRestart(1, false, 6_000)).toEqual(JOBS.map(() => undefined))
})

it('a candidate learns why restarted voters grant no lease, and what to do', async () => {
  const { error } = await simulateStrictly({
    seed: 1,
    likeLocal: true,
    seconds: 1,
    async workload(cluster) {
      await cluster.connect('n1').admin.setVoters(cluster.nodes)
      await Promise.all(cluster.nodes.map((node) => cluster.crash(node)))
      await Promise.all([cluster.start('n1'), cluster.start('n2')])
      await cluster.connect('n1', { discover: false }).acquire('job', { timeout: 3_000 })
    },
  })
  expect(error).toMatchObject({ code: 'ERR_NO_MAJORITY', message: expect.stringContaining('--trust-disk') })
})
