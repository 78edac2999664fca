/** A counted finding is listed, and fails no run. */

import { afterEach, describe, expect, it, vi } from 'vitest'
import { Watches } from '../../sim/checkers/clients/watches.ts'
import { simReplay, simRun } from '../../sim/command.ts'
import type { SimArgs, SimOutput } from '../../sim/command-options.ts'
import { unusualMeasures } from '../../sim/history/checks.ts'
import { Violation } from '../../sim/history/violation.ts'
import { SWARM_DEFAULTS } from '../../sim/plan/swarm.ts'
import { UserVerdicts } from '../../sim/program/user-verdicts.ts'
import { type Entry, liveEntry, tombstone } from '../../src/core/model/entry.ts'
import { Effects } from '../../src/core/state/effects.ts'
import { replicaOf, sceneAt } from './running-scene.ts'

afterEach(() => vi.restoreAllMocks())

describe('nodes that send each heartbeat three times', () => {
  /** The run of this seed has the long idle phase. */
  const shape = { nodes: 3, seconds: 1, ops: SWARM_DEFAULTS.opsPerSecond, faults: ['none'] }
  const args = { ...shape, from: 3, seeds: 1, jobs: 1, json: false, trace: false } as unknown as SimArgs

  async function outputOf(command: (out: SimOutput) => Promise<boolean>): Promise<string> {
    const { send } = Effects.prototype
    vi.spyOn(Effects.prototype, 'send').mockImplementation(function (this: Effects, ...message) {
      for (let copy = 0; copy < (message[1].kind === 'gossip' ? 3 : 1); copy++) send.apply(this, message)
    })
    const lines: string[] = []
    const line = async (text: string): Promise<void> => void lines.push(text)
    expect(await command({ program: 'hearsay sim', line, progress: () => {} })).toBe(true)
    return lines.join('\n')
  }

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

it("lets a counted part of a guarantee neither fail a user's program nor stop its checker", () => {
  expect(() => new UserVerdicts().counted(new Violation({ id: 'I10', rule: '' }, 'a repeat'))).not.toThrow()
})
