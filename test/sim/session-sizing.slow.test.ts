/** The sizing steps of `docs/memory.md`, and the warnings of `hearsay doctor`, against a partition of three lifetimes. */

import { expect, it } from 'vitest'
import { REAL_LIMITS } from '../../sim/cluster/sim-limits.ts'
import { runProgram, type Workload } from '../../sim/program/run-program.ts'
import { planWith } from '../../sim/scenarios/scenario.ts'
import { checkRenewals } from '../../src/diagnosis/renewals.ts'

const LIMIT_BYTES = 200_000
const VALUE = 'x'.repeat(1_000)
const STEPS_PER_LIFETIME = 20
const STEPS = 3 * STEPS_PER_LIFETIME

interface Outcome {
  sessions: number
  wasWarned: boolean
  left: number
  reportedLost: number | undefined
}

/** The node n1 renews all sessions, while n3 is cut off and creates as many in each lifetime. */
async function partitionWith(share: number, ttl: number): Promise<Outcome> {
  const memory = { limitsBytes: new Array(3).fill(LIMIT_BYTES), backlogKeepMs: 30_000, evictPrefixes: [] }
  const plan = planWith({ seed: 1, clients: 0, lengthMs: 3 * ttl + 40_000, steps: [], nodes: 3, memory })
  const outcome: Outcome = { sessions: 0, wasWarned: false, left: -1, reportedLost: undefined }
  const workload: Workload = async (cluster) => {
    await cluster.sleep(3_000)
    const near = cluster.connect('n1', { discover: false })
    const far = cluster.connect('n3', { discover: false })
    while (((await near.admin.status()).memory?.usedBytes ?? 0) < share * LIMIT_BYTES)
      await near.put(`s/${outcome.sessions++}`, VALUE, { ttl })
    const renew = async (lifetime: number): Promise<void> => {
      for (let at = 0; at < outcome.sessions; at++) await near.touch(`s/${at}`, { ttl: lifetime })
    }
    await renew(ttl)
    const view = { status: await near.admin.status(), members: await near.admin.members() }
    outcome.wasWarned = checkRenewals([view]).length > 0
    await cluster.sleep(2_000)
    await cluster.partition(['n1', 'n2'], ['n3'])
    const beganMs = cluster.now()
    let created = 0
    for (let step = 1; step <= STEPS; step++) {
      if (step % 5 === 1) await renew(ttl)
      while (created < (step * outcome.sessions) / STEPS_PER_LIFETIME) await far.put(`new/${created++}`, VALUE, { ttl })
      await cluster.sleep(Math.max(0, beganMs + (step * ttl) / STEPS_PER_LIFETIME - cluster.now()))
    }
    await renew(ttl + 30_000)
    await cluster.heal()
    await cluster.sleep(20_000)
    outcome.left = await near.count({ prefix: 's/' })
    outcome.reportedLost = (await near.admin.status()).counters.renewedValuesLost
  }
  const { result } = await runProgram(plan, workload, {}, REAL_LIMITS, { isRehearsal: true, verdicts: undefined })
  expect(result.violation?.message).toBeUndefined()
  return outcome
}

it('keeps sessions that take a third of the limit, without a warning', async () => {
  const { sessions, ...outcome } = await partitionWith(0.33, 60_000)
  expect(outcome).toEqual({ wasWarned: false, left: sessions, reportedLost: 0 })
})

it.each([
  [0.36, 60_000],
  [0.3, 30_000],
])('warns before sessions with a share of %d and a lifetime of %d ms are lost, and counts them', async (share, ttl) => {
  const { sessions, ...outcome } = await partitionWith(share, ttl)
  expect(outcome).toEqual({ wasWarned: true, left: 0, reportedLost: sessions })
})
