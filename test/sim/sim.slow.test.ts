/** Some runs of the whole simulator. For long tests use `npm run sim -- run --seeds N`. */

import { describe, expect, it } from 'vitest'
import { drawPlan, SWARM_DEFAULTS, type SwarmOptions } from '../../sim/plan/swarm.ts'
import { run, runPlan } from '../../sim/run/run.ts'
import { depth } from '../support/depth.ts'

/** Counters that only rise when something fails. */
const TROUBLE = ['linksSilent', 'pushGaps', 'pullsAbandoned', 'peerErrors', 'crashes', 'resets', 'cutOff', 'lost']

function runOf(seed: number, options: Partial<SwarmOptions> = {}): ReturnType<typeof run> {
  return run({ ...SWARM_DEFAULTS, seed, ...options })
}

describe('a simulated cluster', () => {
  it.each([1, 2, 3, 4, 5].slice(0, depth(1, 5)))('satisfies all invariants in seed %i', (seed) => {
    // A fault at the very start could otherwise keep the new cluster from serving for all of so short a run.
    const result = runPlan({ ...drawPlan({ ...SWARM_DEFAULTS, seed, seconds: depth(10, 60) }), startAlone: true })
    expect(result.violation?.message).toBeUndefined()
    expect(result.acknowledged).toBeGreaterThan(50)
  })

  it.each([1, 2, 9])('satisfies all invariants with %i nodes', (nodes) => {
    expect(runOf(31, { nodes, seconds: depth(5, 20) }).violation?.message).toBeUndefined()
  })

  it('has no gap, lost frame or silent link without faults', () => {
    const { violation, counts } = runOf(32, { seconds: depth(6, 20), faults: [] })
    expect(violation?.message).toBeUndefined()
    for (const count of TROUBLE) expect(counts[count] ?? 0, count).toBe(0)
    expect(counts.linksSilent).toBe(0)
  })
})

it('repeats the same run for a seed, with or without a listener, and a different run for the next seed', () => {
  const first = runOf(7, { seconds: 2 })
  const lines: string[] = []
  const again = run({ ...SWARM_DEFAULTS, seed: 7, seconds: 2 }, { tell: (line) => lines.push(line) })
  expect(again.traceHash).toEqual(first.traceHash)
  expect(again.events).toEqual(first.events)
  expect(lines.length).toBeGreaterThan(10)
  expect(runOf(8, { seconds: 2 }).traceHash).not.toBe(first.traceHash)
})
