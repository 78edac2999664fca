/** The sizing steps of `docs/memory.md`, and the warnings of `hearsay doctor`, against a partition of three lifetimes. */

import { expect, it } from 'vitest'
import { REAL_LIMITS } from '../../sim/cluster/sim-limits.ts'
import { runProgram, type Workload } from '../../sim/program/run-program.ts'
import { planWith } from '../../sim/scenarios/scenario.ts'
import { checkRenewals } from '../../src/diagnosis/renewals.ts'

const LIMIT_BYTES = 200_000
/** A real piece would be larger than the room between this limit and its ceiling. */
const LIMITS = { ...REAL_LIMITS, replica: { ...REAL_LIMITS.replica, pieceBytesMax: 1_024 } }
const STEPS_PER_LIFETIME = 20
const STEPS = 3 * STEPS_PER_LIFETIME

interface Outcome {
  sessions: number
  wasWarned: boolean
  left: number
  reportedLost: number | undefined
}

function ignoreIfFull(error: { code?: string }): void {
  if (error.code !== 'ERR_MEMORY_FULL') throw error
}

/** The node n1 renews all sessions, while n3 is cut off and tries to create as many in each lifetime. */
async function partitionWith(share: number, valueBytes: number, ttl: number): Promise<Outcome> {
  const value = 'x'.repeat(valueBytes)
  const ceilingBytes = 1.25 * LIMIT_BYTES
  const memory = { limitsBytes: new Array(3).fill(LIMIT_BYTES), ceilingBytes, backlogKeepMs: 30_000, evictPrefixes: [] }
  const plan = planWith({ seed: 1, clients: 0, lengthMs: 4 * ttl + 80_000, steps: [], nodes: 3, memory })
  const outcome: Outcome = { sessions: 0, wasWarned: false, left: -1, reportedLost: undefined }
  const workload: Workload = async (cluster) => {
    await cluster.sleep(3_000)
    const near = cluster.connect('n1', { discover: false })
    const far = cluster.connect('n3', { discover: false })
    while (((await near.admin.status()).memory?.usedBytes ?? 0) < share * LIMIT_BYTES)
      await near.put(`s/${outcome.sessions++}`, value, { ttl })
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
      while (created < (step * outcome.sessions) / STEPS_PER_LIFETIME)
        await far.put(`new/${created++}`, value, { ttl }).catch(ignoreIfFull)
      await cluster.sleep(Math.max(0, beganMs + (step * ttl) / STEPS_PER_LIFETIME - cluster.now()))
    }
    await renew(10 * ttl)
    await cluster.heal()
    // The sessions of both sides may not fit together before the new ones have expired.
    await cluster.sleep(ttl + 60_000)
    outcome.left = await near.count({ prefix: 's/' })
    outcome.reportedLost = (await near.admin.status()).counters.renewedValuesLost
  }
  const { result } = await runProgram(plan, workload, {}, LIMITS, { isRehearsal: true, verdicts: undefined })
  expect(result.violation?.message).toBeUndefined()
  return outcome
}

it.each([
  [0.7, 1_000, 60_000],
  [0.7, 1_000, 30_000],
  [0.33, 200, 60_000],
])(
  'keeps sessions with a share of %d, %d bytes and a lifetime of %d ms, without a warning',
  async (share, bytes, ttl) => {
    const { sessions, ...outcome } = await partitionWith(share, bytes, ttl)
    expect(outcome).toEqual({ wasWarned: false, left: sessions, reportedLost: 0 })
  },
)

it('warns before small sessions are lost that keep a full node from catching up', async () => {
  const { sessions, left, wasWarned } = await partitionWith(0.85, 300, 60_000)
  expect(wasWarned).toBe(true)
  expect(left).toBeLessThan(sessions)
})
