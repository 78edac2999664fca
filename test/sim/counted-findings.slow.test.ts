/** A counted finding is listed, and fails no run. */

import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { Watches } from '../../sim/checkers/clients/watches.ts'
import { Bounds } from '../../sim/checkers/traffic/bounds.ts'
import { simReplay, simRun } from '../../sim/command.ts'
import type { SimArgs, SimOutput } from '../../sim/command-options.ts'
import { unusualMeasures } from '../../sim/history/checks.ts'
import { type Cluster, run, simulate } from '../../sim/index.ts'
import { SWARM_DEFAULTS } from '../../sim/plan/swarm.ts'
import { simulateStrictly } from '../../sim/program/simulate.ts'
import { type Entry, liveEntry, tombstone } from '../../src/core/model/entry.ts'
import { Effects } from '../../src/core/state/effects.ts'
import { replicaOf, sceneAt } from './running-scene.ts'

afterEach(() => vi.restoreAllMocks())

/** The run of this seed has the long idle phase. */
const shape = { nodes: 3, seconds: 1, ops: SWARM_DEFAULTS.opsPerSecond, faults: ['none'] }
const args = { ...shape, from: 3, seeds: 1, jobs: 1, json: false, trace: false } as unknown as SimArgs

async function outputOf(command: (out: SimOutput) => Promise<boolean>): Promise<string> {
  const lines: string[] = []
  const line = async (text: string): Promise<void> => void lines.push(text)
  expect(await command({ program: 'hearsay sim', line, progress: () => {} })).toBe(true)
  return lines.join('\n')
}

describe('nodes that send each heartbeat three times', () => {
  beforeEach(() => {
    const { send } = Effects.prototype
    vi.spyOn(Effects.prototype, 'send').mockImplementation(function (this: Effects, ...message) {
      for (let copy = 0; copy < (message[1].kind === 'gossip' ? 3 : 1); copy++) send.apply(this, message)
    })
  })

  it('pass `run`, whose result has the finding', () => {
    const { violation, counted } = run({ ...SWARM_DEFAULTS, seed: 3, nodes: 3, seconds: 1, faults: [] })
    expect(violation).toBeUndefined()
    expect(counted).toContainEqual({ check: 'I14', finding: expect.stringMatching(/heartbeats of n/) })
  })

  it('pass `sim run --until I14`, which stops there', async () => {
    const output = await outputOf((out) => simRun({ ...args, seeds: 5, until: 'I14' }, out))
    expect(output).toMatch(/^1 seeds, 0 failures/m)
  })

  it('pass `sim run`, which lists the finding', async () => {
    const output = await outputOf((out) => simRun(args, out))
    expect(output).toMatch(/^counted: internal or unpromised behaviour/m)
    expect(output).toMatch(/^ {2}I14 in 1 of 1 runs, as in seed 3: \d+ heartbeats of n/m)
  })

  it('pass `sim replay`, which lists the finding and the unusual measure', async () => {
    const output = await outputOf((out) => simReplay('3', args, out))
    expect(output).toMatch(/^ {2}I14: \d+ heartbeats of n/m)
    expect(output).toMatch(/^ {2}I14 messages: \d+ idle messages in percent of their limit/m)
  })
})

it('counts a wait only if it is longer than usual', () => {
  const checksAfter = (ms: number) => unusualMeasures({ 'ms until all nodes agree': ms }).map(({ check }) => check)
  expect(checksAfter(100)).toEqual([])
  expect(checksAfter(25_000)).toEqual(['I3 wait'])
})

describe('I10: after a delete, a watch receives', () => {
  function receive(next: (origin: string) => Entry): readonly string[] {
    const scene = sceneAt(3_000)
    const checks: string[] = []
    scene.ledger.counted.listener = (_, check) => checks.push(check)
    const { origin } = replicaOf(scene, 'n1')
    const entries = [tombstone('k', 20, origin), next(origin)]
    const watch = { client: 'c1', connection: 1, watch: 1, node: 'n1', prefix: '' }
    new Watches(scene).watched({ ...watch, entries, ready: false, reset: false, isResumed: false })
    return checks
  }

  it('the same delete, which is counted', () => {
    expect(receive((origin) => tombstone('k', 20, origin))).toEqual(['I10 repeats'])
  })

  it.each([10, 20])('a value of the time %i, which fails the run', (time) => {
    expect(() => receive((origin) => liveEntry('k', time, origin, Uint8Array.of(1)))).toThrow(/I10 is broken/)
  })
})

it('I10: only a watch that resumes from before an expiry may repeat the value', () => {
  const scene = sceneAt(3_000)
  const checks: string[] = []
  scene.ledger.counted.listener = (_, check) => checks.push(check)
  const { origin } = replicaOf(scene, 'n1')
  const value = liveEntry('k', 20, origin, Uint8Array.of(1))
  const checker = new Watches(scene)
  const receive = (connection: number, entry: Entry): void => {
    const watch = { client: 'c1', connection, watch: 1, node: 'n1', prefix: '', ready: false, reset: false }
    checker.watched({ ...watch, entries: [entry], isResumed: connection > 1 })
  }
  receive(1, value)
  checker.cursorReceived('c1', { latestWrites: [], restHash: undefined, at: 20 })
  receive(1, tombstone('k', 20, origin))
  receive(2, value)
  expect(checks).toEqual(['I10 repeats'])
  receive(2, tombstone('k', 20, origin))
  expect(() => receive(2, value)).toThrow(/I10 is broken/)
})

describe('I10: a program whose background receives each event twice', () => {
  const { watched } = Watches.prototype
  const options = { seed: 1, nodes: 2, seconds: 10, background: 50, workload: (c: Cluster) => c.sleep(5_000) }

  beforeEach(() => {
    vi.spyOn(Watches.prototype, 'watched').mockImplementation(function (this: Watches, events) {
      watched.call(this, { ...events, entries: events.entries.flatMap((entry) => [entry, entry]) })
    })
  })

  it('passes `simulate`, and shows only in the trace', async () => {
    const result = await simulate(options)
    expect(result).toMatchObject({ ok: true, warnings: [] })
    expect(result).not.toHaveProperty('counted')
    expect(result.trace()).toContain('I10 has noticed')
  })

  it('still fails `simulate` at a later violation of I10', async () => {
    vi.spyOn(Watches.prototype, 'finish').mockImplementation(function (this: Watches) {
      throw this.broken('never ready')
    })
    expect((await simulate(options)).violation?.finding).toBe('never ready')
  })

  it('fails `simulateStrictly`', async () => {
    expect((await simulateStrictly(options)).violation?.finding).toMatch(/received (.+) of .+, after \1$/)
  })
})

describe('I13: a log far above its limit', () => {
  function checksAt(atMs: number, fullNode: string): readonly string[] {
    const fullDisk = { kind: 'fullDisk', atMs: 2_000, forMs: 1_000, node: fullNode, leftBytes: 1_000 } as const
    const scene = sceneAt(atMs, { nodes: 2, steps: [fullDisk] })
    scene.ledger.counted.listener = undefined
    vi.spyOn(scene.node('n1').disk, 'usedBytes', 'get').mockReturnValue(1_000_000)
    new Bounds(scene).sample()
    return scene.ledger.counted.findings.map(({ check }) => check)
  }

  it('is expected just after its disk was full', () => {
    expect(checksAt(10_000, 'n1')).toEqual([])
  })

  it('is counted once its checkpoint is overdue', () => {
    expect(checksAt(30_000, 'n1')).toEqual(['I13 failing disks'])
  })

  it('fails the run if only another disk was full', () => {
    expect(() => checksAt(10_000, 'n2')).toThrow(/the log of n1 takes/)
  })
})
