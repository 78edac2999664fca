/** A counted finding is listed, and fails no run. */

import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { Watches } from '../../sim/checkers/clients/watches.ts'
import { FailureDetection } from '../../sim/checkers/members/failure-detection.ts'
import { simReplay, simRun } from '../../sim/command.ts'
import type { SimArgs, SimOutput } from '../../sim/command-options.ts'
import { unusualMeasures } from '../../sim/history/checks.ts'
import { run, simulate } from '../../sim/index.ts'
import { SWARM_DEFAULTS } from '../../sim/plan/swarm.ts'
import { type Entry, liveEntry, tombstone } from '../../src/core/model/entry.ts'
import { Effects } from '../../src/core/state/effects.ts'
import { replicaOf, sceneAt } from './running-scene.ts'

afterEach(() => vi.restoreAllMocks())

/** The run of this seed has the long idle phase. */
const shape = { nodes: 3, seconds: 1, ops: SWARM_DEFAULTS.opsPerSecond, faults: ['none'] }
const args = { ...shape, from: 3, seeds: 1, jobs: 1, json: false, trace: false } as unknown as SimArgs

async function outputOf(command: (out: SimOutput) => Promise<boolean>, passes = true): Promise<string> {
  const lines: string[] = []
  const line = async (text: string): Promise<void> => void lines.push(text)
  expect(await command({ program: 'hearsay sim', line, progress: () => {} })).toBe(passes)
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

  it('fail `sim run --until I14`, which stops and prints the replay', async () => {
    const output = await outputOf((out) => simRun({ ...args, seeds: 5, until: 'I14' }, out), false)
    expect(output).toMatch(/^I14 is broken: .+\n.+\nkind: internal .+\nreplay: hearsay sim replay 3 /m)
    expect(output).toMatch(/^1 seeds, 1 failures/m)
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

it('stops `sim run --until I11` at a verdict, and shrinks the run to a test of that check', async () => {
  vi.spyOn(FailureDetection.prototype, 'sample').mockImplementation(function (this: FailureDetection) {
    this.count('I11 verdicts', 'a wrong verdict')
  })
  const folder = mkdtempSync(join(tmpdir(), 'hearsay-until-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const shrink = join(folder, 'small.test.ts')
  const output = await outputOf((out) => simRun({ ...args, seeds: 5, until: 'I11', shrink }, out), false)
  expect(output).toMatch(/a wrong verdict\nkind: internal .+\nreplay: /)
  expect(output).toMatch(/^1 seeds, 1 failures/m)
  expect(readFileSync(shrink, 'utf8')).toContain(".not.toContain('I11 verdicts')")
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

it('I10: a resumed watch that repeats a value after its expiry fails the run', () => {
  const scene = sceneAt(3_000)
  scene.ledger.counted.listener = undefined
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
  expect(() => receive(2, value)).toThrow(/I10 is broken/)
})

it('I10: a repeated event fails `simulate`', async () => {
  const { watched } = Watches.prototype
  vi.spyOn(Watches.prototype, 'watched').mockImplementation(function (this: Watches, events) {
    watched.call(this, { ...events, entries: events.entries.flatMap((entry) => [entry, entry]) })
  })
  const result = await simulate({ seed: 1, nodes: 2, seconds: 10, background: 50, workload: (c) => c.sleep(5_000) })
  expect(result.ok).toBe(false)
  expect(result.violation).toMatchObject({
    id: 'I10',
    finding: expect.stringMatching(/received (.+) of .+, after \1$/),
  })
  expect(result).not.toHaveProperty('counted')
})
