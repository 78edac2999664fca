/**
 * A node that is cut off and short of memory collects a write that ends a session, while the others make that session
 * permanent. The write must still win. These stories refute every design in which a touch beats a mere absence.
 */

import { expect, it } from 'vitest'
import { REAL_LIMITS } from '../../sim/cluster/sim-limits.ts'
import type { Step } from '../../sim/plan/plan.ts'
import { runProgram, type Workload } from '../../sim/program/run-program.ts'
import { planWith } from '../../sim/scenarios/scenario.ts'

type Cluster = Parameters<Workload>[0]
type Client = ReturnType<Cluster['connect']>

const VALUE = 'x'.repeat(1_000)
const SESSIONS = Array.from({ length: 20 }, (_, index) => `sessions/${index}`)
const ENDED = 'sessions/0'
const LIMIT_BYTES = 100_000
const FULL_BYTES = 98_000

interface Stage {
  readonly cluster: Cluster
  /** A client of the first node that is cut off. */
  readonly far: Client
  at(node: string): Client
  /** Makes all sessions permanent on the larger side. */
  renew(): Promise<void>
  /** Adds lasting keys until memory is short. */
  fill(kv: Client): Promise<void>
  regroup(...parts: string[][]): Promise<void>
}

interface Setting {
  readonly nodes?: number
  readonly side?: string[]
  readonly steps?: Step[]
  readonly segmentBytesMax?: number
}

/** Writes the sessions, fills the store, cuts `side` off, tells the story, and heals the partition. */
async function expectStaysGone(story: (stage: Stage) => Promise<void>, setting: Setting = {}): Promise<void> {
  const { nodes = 3, side = ['n3'], steps = [], ...limits } = setting
  const memory = { limitsBytes: new Array(nodes).fill(LIMIT_BYTES), backlogKeepMs: 30_000, evictPrefixes: [] }
  const plan = planWith({ seed: 1, clients: 0, lengthMs: 260_000, nodes, memory, steps })
  let holders: string[] | undefined
  const workload: Workload = async (cluster) => {
    await cluster.sleep(3_000)
    const at = (node = ''): Client => cluster.connect(node, { discover: false })
    const rest = cluster.nodes.filter((node) => !side.includes(node))
    const [near, far] = [at(rest[0]), at(side[0])]
    let written = 0
    const fill = async (kv: Client): Promise<void> => {
      while (((await kv.admin.status()).memory?.usedBytes ?? 0) < FULL_BYTES) await kv.put(`data/${written++}`, VALUE)
    }
    const renew = async (): Promise<void> => {
      for (const key of SESSIONS) await near.touch(key, { ttl: null })
    }
    const regroup = async (...parts: string[][]): Promise<void> => {
      await cluster.heal()
      await cluster.partition(...parts)
    }
    for (const key of SESSIONS) await near.put(key, VALUE, { ttl: 15_000 })
    await fill(near)
    await cluster.sleep(2_000)
    await cluster.partition(rest, side)
    await story({ cluster, far, at, renew, fill, regroup })
    await cluster.heal()
    await cluster.sleep(30_000)
    const found = await Promise.all(cluster.nodes.map((node) => at(node).has(ENDED)))
    holders = cluster.nodes.filter((_, index) => found[index])
  }
  const user = { isRehearsal: false, verdicts: undefined }
  const { result } = await runProgram(plan, workload, {}, { ...REAL_LIMITS, ...limits }, user)
  expect(result.violation?.message).toBeUndefined()
  expect(holders).toEqual([])
}

/** The node n4 loses its disk at this time, and copies from n1. */
function copyingAt(atMs: number): Setting {
  return { nodes: 5, side: ['n1', 'n4'], steps: [{ kind: 'emptyDisk', node: 'n4', atMs, forMs: 500 }] }
}

async function expectCopyToEndSession({ cluster, at, regroup }: Stage): Promise<void> {
  await regroup(['n2', 'n3', 'n4', 'n5'], ['n1'])
  await cluster.sleep(30_000)
  expect(await at('n4').has(ENDED)).toBe(false)
}

it('a logout wins, also after a restart from a checkpoint', async () => {
  const story = async ({ cluster, far, renew }: Stage): Promise<void> => {
    await far.delete(ENDED)
    await cluster.sleep(1_000)
    await renew()
    await cluster.sleep(70_000)
    for (let round = 0; round < 300; round++) await far.put('busy', 'y'.repeat(900))
    await cluster.sleep(5_000)
    await cluster.crash('n3')
    await cluster.start('n3')
    await cluster.sleep(10_000)
  }
  await expectStaysGone(story, { segmentBytesMax: 16 * 1024 })
})

it('a later touch with a shorter expiry wins', async () => {
  await expectStaysGone(async ({ cluster, far, renew }) => {
    await renew()
    await cluster.sleep(2_000)
    await far.touch(ENDED, { ttl: 1_000 })
    await cluster.sleep(70_000)
  })
})

it('a new value of the dropped key wins, although it has expired too', async () => {
  await expectStaysGone(async ({ cluster, far, renew, fill }) => {
    await renew()
    await cluster.sleep(60_000)
    await far.put(ENDED, VALUE.repeat(4), { ttl: 1_000 })
    await fill(far)
    await cluster.sleep(50_000)
  })
})

it('a delete wins through a node that has copied only its absence', async () => {
  await expectStaysGone(async (stage) => {
    const { cluster, far, renew, regroup } = stage
    await renew()
    await far.delete(ENDED)
    await cluster.sleep(85_000)
    await regroup(['n2', 'n3', 'n5'], ['n1'], ['n4'])
    await cluster.sleep(80_000)
    await expectCopyToEndSession(stage)
  }, copyingAt(80_000))
})

it('an overwrite wins through a node that has never had the old value', async () => {
  await expectStaysGone(async (stage) => {
    const { cluster, far, at, renew, fill, regroup } = stage
    await renew()
    await far.put(ENDED, VALUE.repeat(2), { ttl: 25_000 })
    await cluster.sleep(15_000)
    await regroup(['n2', 'n3', 'n5'], ['n1'], ['n4'])
    await cluster.sleep(35_000)
    await fill(at('n4'))
    await cluster.sleep(45_000)
    await expectCopyToEndSession(stage)
  }, copyingAt(12_000))
})
