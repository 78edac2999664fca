/** Aimed faults expose a program's mistake, and no fault that a user has asked for misses without a warning. */

import assert from 'node:assert'
import { beforeAll, describe, expect, it } from 'vitest'
import {
  type Cluster,
  type Fault,
  type SimulateOptions,
  type SimulateResult,
  shrinkFaults,
  simulate,
} from '../../../sim/index.ts'
import { depth } from '../../support/depth.ts'
import { warningsOf } from '../../support/warnings.ts'
import { recordingIn } from '../report/sample-recording.ts'
import { holds } from './simulate-setup.ts'

type Options = SimulateOptions

function ticketOffice(seed: number, agree: boolean): Options {
  async function workload(cluster: Cluster): Promise<void> {
    const book = (office: string): Promise<boolean> =>
      cluster
        .connect(office)
        .put('seat', office, { ifVersion: null, agree })
        .then(Boolean, () => false)
    const hasFirst = await book('n1')
    await cluster.sleep(1_000)
    const hasSecond = await book('n3')
    assert.ok(!(hasFirst && hasSecond), 'sold twice')
  }
  return { seed, seconds: 10, likeLocal: true, faults: ['partition', 'crash'], aimFaults: true, workload }
}

describe('a check followed by a write', () => {
  let options: Options
  let failed: SimulateResult

  beforeAll(async () => {
    for (let seed = 1; seed <= 50 && failed?.ok !== false; seed++) {
      options = ticketOffice(seed, false)
      failed = await simulate(options)
    }
  })

  it('is exposed within 50 seeds', () => {
    expect(failed.error).toMatchObject({ message: 'sold twice' })
  })

  it('passes once it is corrected', async () => {
    for (let more = 0; more < depth(2, 50); more++) await holds(ticketOffice(failed.seed + more, true))
  })

  it('is repeated by the call in its report', async () => {
    const replay = new Function('simulate', 'workload', `return ${recordingIn(failed.report()).replay}`)
    expect((await replay(simulate, options.workload)).traceHash).toBe(failed.traceHash)
  })

  it('is repeated by the list of its faults', async () => {
    const again = await simulate({ ...options, aimFaults: false, faults: failed.faults })
    expect(again.traceHash).toBe(failed.traceHash)
  })

  it('shrinks to one fault, which has met the first booking', async () => {
    const { error, faults, trace } = await shrinkFaults(options)
    expect(error).toMatchObject({ message: 'sold twice' })
    expect(faults.length).toBe(1)
    expect(trace()).toMatch(/fault: .*; it meets .*put seat \(c1 at n1\)/)
  })
})

it('returns the failure of the run without faults', async () => {
  let runs = 0
  const workload = (): Promise<void> => Promise.reject(new Error(`run ${++runs}`))
  const result = await simulate({ faults: ['crash'], aimFaults: true, workload })
  expect(result).toMatchObject({ error: { message: 'run 1' }, faults: [], warnings: [] })
})

function partition(atMs: number, forMs: number, parts = [['n1', 'n2'], ['n3']]): Fault[] {
  return [{ kind: 'partition', atMs, forMs, parts }]
}

it.each([true, false])('keeps a client with its node in a listed partition, with discover: %s', async (discover) => {
  await holds({
    seconds: 15,
    faults: partition(2_000, 13_000),
    async workload(cluster) {
      const [left, right] = [cluster.connect('n1', { discover }), cluster.connect('n3', { discover })]
      await cluster.sleep(13_000)
      await left.put('seat', 'ada')
      await cluster.sleep(500)
      expect(await right.get('seat')).toBeUndefined()
      expect(right.node).toBe('n3')
    },
  })
})

describe('the warnings of a run', () => {
  async function write(cluster: Cluster): Promise<void> {
    await cluster.connect('n1').put('k', 1)
    await cluster.sleep(1_000)
  }

  async function story(cluster: Cluster): Promise<void> {
    await cluster.partition(['n1', 'n2'], ['n3'])
    await write(cluster)
  }

  async function longStory(cluster: Cluster): Promise<void> {
    await cluster.partition(['n1', 'n2'], ['n3'])
    await cluster.sleep(600_000)
  }

  const SLIPS: [string, Partial<Options>][] = [
    ['cuts no link', { faults: partition(1_000, 1_000, [['n3']]) }],
    ['is cut short', { faults: partition(1_000, 60_000) }],
    ['has missed the program', { faults: partition(2_900, 100) }],
    ['no fault has met the program', { seconds: 0, faults: ['crash'] }],
    ['makes no call', { faults: ['crash'], aimFaults: true, workload: async () => {} }],
    [
      'also competes for the lease',
      {
        faults: [{ kind: 'leases', atMs: 0, forMs: 3_000, voters: ['n1'], leaseMs: 2_000, heldMs: 100 }],
        workload: (cluster) =>
          cluster.sleep(3_000).then(() => cluster.connect().lead('scheduler', () => cluster.sleep(100))),
      },
    ],
    ['a single node', { nodes: 1, faults: ['partition'], aimFaults: true }],
    ['a single node', { nodes: 1, faults: ['oneWay'], aimFaults: true }],
    ['await the story', { workload: async (cluster) => void story(cluster) }],
    ['await the story', { workload: (cluster) => write(cluster).then(() => void longStory(cluster)) }],
    ['await the story', { workload: async (cluster) => void cluster.sleep(600_000).then(() => story(cluster)) }],
    ['await the story', { workload: async (cluster) => void write(cluster).then(() => cluster.crash('n1')) }],
    [
      'await the story',
      { workload: (cluster) => write(cluster).then(() => void cluster.sleep(10).then(() => cluster.heal())) },
    ],
  ]

  it.each(SLIPS)('say "%s" in the result, the trace and the process: %#', async (text, slip) => {
    let result: SimulateResult | undefined
    const printed = await warningsOf(async () => {
      result = await simulate({ seconds: 3, workload: write, ...slip })
    })
    expect(result?.warnings).toEqual([expect.stringContaining(text)])
    expect(result?.trace()).toContain(text)
    expect(printed).toEqual([expect.stringContaining(text)])
  })

  it('are none for a partition that meets a program which leaves a lease, a watch and a writer behind', async () => {
    const { warnings } = await simulate({
      seconds: 3,
      likeLocal: true,
      faults: partition(2_000, 1_000),
      async workload(cluster) {
        const kv = cluster.connect('n1')
        await kv.acquire('job')
        await kv.watch().next()
        await cluster.sleep(2_000)
        void write(cluster).then(() => kv.put('k', 2))
      },
    })
    expect(warnings).toEqual([])
  })

  it('are none for a call that has timed out, or a sleep that has lost a race, while a fault lasts', async () => {
    async function workload(cluster: Cluster): Promise<void> {
      const kv = cluster.connect('n1', { discover: false })
      await Promise.race([kv.put('a', 1), cluster.sleep(120_000)])
      await cluster.pause('n1')
      await assert.rejects(kv.get('a', { timeout: 500 }))
    }
    expect(await simulate({ seconds: 2, likeLocal: true, workload })).toMatchObject({ ok: true, warnings: [] })
  })

  it('include a partition with all nodes in one group', async () => {
    const workload = async (cluster: Cluster): Promise<void> => void cluster.partition(cluster.nodes)
    expect(await warningsOf(() => simulate({ seconds: 0, workload }))).toEqual([
      expect.stringContaining('cuts no link'),
    ])
  })
})

it.each([1, 2, 3])('with likeLocal, a voter votes again when start resolves: seed %i', async (seed) => {
  await holds({
    seed,
    seconds: 0,
    likeLocal: true,
    async workload(cluster) {
      await cluster.crash('n1')
      await cluster.start('n1')
      await cluster.partition(['n1', 'n2'], ['n3'])
      await cluster.connect('n2', { discover: false }).put('stock', 1, { agree: true })
    },
  })
})

describe('the report of a program that fails after converged', () => {
  let recording: ReturnType<typeof recordingIn>

  beforeAll(async () => {
    const { report } = await simulate({
      likeLocal: true,
      async workload(cluster) {
        await cluster.partition(['n1', 'n2'], ['n3'])
        for (const node of ['n1', 'n3']) await cluster.connect(node).put('order', { notes: 'x'.repeat(500), by: node })
        await cluster.sleep(2_000)
        await cluster.heal()
        await cluster.converged()
        throw new Error('an order is lost')
      },
    })
    recording = recordingIn(report())
  })

  it('ends with equal nodes', () => {
    const states = recording.events.filter((event) => event.kind === 'state').slice(-3)
    expect(new Set(states.map(({ state }) => state.fingerprint)).size).toBe(1)
  })

  it('shows where two long values differ', () => {
    const [loss] = recording.lostUpdates
    expect(loss?.lost.difference).toMatch(/^….*"by":"n1"}$/)
    expect(loss?.kept.difference).toMatch(/^….*"by":"n3"}$/)
  })
})

it('runs a program to its assertion, although a fault has noticed something that is no guarantee', async () => {
  const twin = { kind: 'twin', node: 'n1', atMs: 8_000, forMs: 15_000, isClone: false, isTogether: false } as const
  async function workload(cluster: Cluster): Promise<void> {
    await cluster.sleep(6_000)
    await cluster.partition(['n1'], ['n2', 'n3'])
    await cluster.sleep(20_000)
    assert.fail('reached')
  }
  const result = await simulate({ seed: 1, seconds: 30, likeLocal: true, faults: [twin], workload })
  expect(result).toMatchObject({ ok: false, error: { message: 'reached' } })
})
