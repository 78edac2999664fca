/** Aimed faults begin during calls, and form a valid plan. */

import { expect, it } from 'vitest'
import type { Fault } from '../../../sim/faults/index.ts'
import { cutsNothing } from '../../../sim/faults/network/partitions.ts'
import { checkPlan } from '../../../sim/plan/plan-text.ts'
import { aimFaults } from '../../../sim/program/aimed-faults.ts'
import type { ProgramCall } from '../../../sim/program/program-calls.ts'
import { readOptions, type SimulateOptions } from '../../../sim/program/simulate-options.ts'

const SEEDS = Array.from({ length: 50 }, (_, at) => at + 1)
const workload = async (): Promise<void> => {}

function call(verb: string, node: string, sentMs: number): ProgramCall {
  return { client: 'c1', node, verb, subject: 'k', isStanding: false, sentMs, endedMs: sentMs + 5 }
}

function aimed(seed: number, faults: NonNullable<SimulateOptions['faults']>, calls: readonly ProgramCall[]) {
  const { plan, request } = readOptions({ seed, faults, aimFaults: true, workload })
  return checkPlan({ ...plan, clients: plan.nodes, steps: aimFaults(plan, request.kinds, calls) }, 'faults').steps
}

it('strikes the node of a call before its answer, without waiting for a disk write', () => {
  for (const fault of SEEDS.flatMap((seed) => aimed(seed, ['crash'], [call('put', 'n2', 1_000)]))) {
    expect(fault).toMatchObject({ kind: 'crash', node: 'n2' })
    expect(fault).not.toHaveProperty('atWrite')
    expect(fault.atMs).toSatisfy((atMs: number) => atMs >= 1_000 && atMs < 1_005)
  }
})

it('begins a partition that cuts a link as the request is sent', () => {
  for (const fault of SEEDS.flatMap((seed) => aimed(seed, ['partition'], [call('put', 'n2', 1_000)]))) {
    expect(fault.atMs).toBe(1_000)
    expect(fault.kind === 'partition' && cutsNothing(fault, ['n1', 'n2', 'n3'])).toBe(false)
  }
})

it('gives some seeds a single kind, and the others up to three', () => {
  const kindsOf = (seed: number, faults: 'all' | string[]): Set<string> =>
    new Set(aimed(seed, faults, [call('put', 'n1', 29_000)]).map(({ kind }) => kind))
  const mixes = new Set(SEEDS.map((seed) => [...kindsOf(seed, ['pause', 'emptyDisk'])].sort().join()))
  expect(mixes).toEqual(new Set(['pause', 'emptyDisk', 'emptyDisk,pause']))
  expect(new Set(SEEDS.map((seed) => kindsOf(seed, 'all').size))).toEqual(new Set([1, 3]))
})

it('aims at a single write as often as at all reads of a loop', () => {
  const polls = Array.from({ length: 100 }, (_, at) => call('get', 'n1', 2_000 + at * 10))
  const faults = SEEDS.flatMap((seed) => aimed(seed, ['partition'], [call('put', 'n1', 1_000), ...polls]))
  expect(faults.filter(({ atMs }) => atMs === 1_000).length / faults.length).toBeGreaterThan(1 / 3)
})

it('strikes the last step of a process first as often as its first step, and never while it is down', () => {
  const steps = [call('get', 'n1', 1_000), call('put', 'n1', 2_000)].map((one) => ({ ...one, process: 'worker' }))
  const ofSeeds = SEEDS.map((seed) => aimed(seed, ['processCrash', 'processPause'], steps) as readonly Fault[])
  expect(ofSeeds.filter(([first]) => (first?.atMs ?? 0) >= 2_000).length / SEEDS.length).toBeGreaterThan(1 / 3)
  for (const faults of ofSeeds)
    for (const [at, { atMs, forMs }] of faults.entries())
      expect(faults[at + 1]?.atMs ?? Infinity).toBeGreaterThanOrEqual(atMs + forMs)
})

it.each<object>([
  { aimFaults: true },
  { aimFaults: 'yes', faults: 'all' },
  { aimFaults: true, faults: ['powerLoss'], fsync: 'never' },
])('refuses %j', (options) => {
  expect(() => readOptions({ ...options, workload })).toThrow(expect.objectContaining({ code: 'ERR_INVALID_ARGUMENT' }))
})
