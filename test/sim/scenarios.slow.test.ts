/** The plans of the scenarios. Those marked `off` must fail, and `npm run sim:sweep` runs all others. */

import { describe, expect, it } from 'vitest'
import { parsePlan, planText } from '../../sim/plan/plan-text.ts'
import { drawPlan, SWARM_DEFAULTS } from '../../sim/plan/swarm.ts'
import { Recorder } from '../../sim/report/recorder.ts'
import { runPlan } from '../../sim/run/run.ts'
import { runScenario, SCENARIOS, STORY_FAMILIES, scenarioOf, scenarioPlan } from '../../sim/scenarios/index.ts'
import { runSeed } from '../../sim/soak/soak.ts'
import { depth, IS_FULL_DEPTH } from '../support/depth.ts'

const SEED = 20

describe('scenarios', () => {
  it('have unique names for the command line', () => {
    const names = [...SCENARIOS, ...STORY_FAMILIES].map(({ name }) => name)
    expect(new Set(names).size).toBe(names.length)
    for (const name of names) expect(name).toMatch(/^[a-z]+(-[a-z]+)*$/)
    expect(scenarioOf('no-such')).toBeUndefined()
  })

  it.each([...SCENARIOS, ...STORY_FAMILIES])('can be stored as text: $name', ({ name }) => {
    const whole = scenarioPlan(name, SEED)
    // All faults, and a sample of the many calls of clients.
    const plan = { ...whole, steps: whole.steps.filter((step, i) => 'forMs' in step || i % depth(20, 1) === 0) }
    expect(parsePlan(planText(plan))).toEqual(plan)
  })

  it('list only existing clients in the regions of the devices scenario', () => {
    const plan = scenarioPlan('devices', 1)
    expect(parsePlan(planText(plan))).toEqual(plan)
  })

  it('have no client operation after their end', () => {
    for (let seed = 0; seed < depth(15, 50); seed++) {
      const { steps, lengthMs } = drawPlan({ ...SWARM_DEFAULTS, seed, seconds: 1 })
      expect(steps.at(-1)?.atMs ?? 0).toBeLessThanOrEqual(lengthMs)
    }
  })

  it.each(SCENARIOS.filter(({ off }) => off !== undefined))('fail if they are marked as off: $name', ({ name }) => {
    expect(runPlan(scenarioPlan(name, SEED)).violation?.id).toMatch(/^I(0|4|15)$/)
  })
})

describe('a scenario that is generated from the seed', () => {
  const DRAWN_BY_PROGRAM = [
    'reverts',
    'read-batches',
    'lost-writes',
    'mirrored-batches',
    'mirrored-transactions',
    'wiped-leases',
    'lease-races',
  ]

  it.each(DRAWN_BY_PROGRAM)('differs between seeds in what its program does: %s', async (name) => {
    const first = await runScenario(name, scenarioPlan(name, 1))
    const other = await runScenario(name, scenarioPlan(name, 2))
    expect(other.counts).not.toEqual(first.counts)
  })

  it.each(STORY_FAMILIES.filter(({ name }) => !DRAWN_BY_PROGRAM.includes(name)))(
    'differs between seeds: $name',
    ({ draw }) => {
      const [first, again, other] = [1, 1, 2].map((seed) => JSON.stringify({ ...draw(seed), seed: 0 }))
      expect(first === again).toBe(true)
      expect(first === other).toBe(false)
    },
  )
})

describe.runIf(IS_FULL_DEPTH)('a seed with a rare event', () => {
  it.each([
    { scenario: 'away', seed: 178389209, shortMemory: false, event: 'a member that was last heard while joining' },
    { scenario: 'brisk', seed: 178389769, shortMemory: false, event: 'a new element at a node that lacks its touch' },
    {
      scenario: 'key-history',
      seed: 178389161,
      shortMemory: false,
      event: 'a cursor behind the entries of a full node',
    },
    { scenario: 'older-peers', seed: 178389140, shortMemory: false, event: 'a tombstone that a full node gets twice' },
    { scenario: undefined, seed: 178389088, shortMemory: true, event: 'a stable time that has just become unknown' },
    { scenario: 'brisk', seed: 598898340, shortMemory: false, event: 'two small steps of a clock during a start' },
    { scenario: 'brisk', seed: 598898902, shortMemory: false, event: 'a frame that is delayed beyond the last fault' },
    { scenario: 'combined', seed: 598897624, shortMemory: false, event: 'a relayed exchange with a full node' },
    {
      scenario: undefined,
      seed: 598897627,
      shortMemory: true,
      event: 'a full cache that refuses writes for its clock',
    },
    { scenario: 'combined', seed: 2033, shortMemory: false, event: 'a read between two attempts of a write' },
    { scenario: 'combined', seed: 270500263, shortMemory: false, event: 'a limit that is lifted as the nodes agree' },
    { scenario: undefined, seed: 270700040, shortMemory: false, event: 'a restart on a disk without any space' },
    { scenario: 'moving-agreed', seed: 270700002, shortMemory: false, event: 'two idle nodes that redial their seeds' },
    { scenario: undefined, seed: 72301949, shortMemory: false, event: 'a shop that follows its fast clock late' },
    { scenario: 'brief-meetings', seed: 72301948, shortMemory: false, event: 'two voters that resume one handover' },
    { scenario: 'away', seed: 143899655, shortMemory: false, event: 'a new node with the name of a forgotten one' },
    { scenario: 'agreed', seed: 143899678, shortMemory: false, event: 'a relayed release that a new link discards' },
    { scenario: 'combined', seed: 143899641, shortMemory: false, event: 'a marker that waits for idle nodes' },
    { scenario: 'elections', seed: 143899739, shortMemory: false, event: 'a voter that is replaced in a new cluster' },
    { scenario: 'counting', seed: 2433, shortMemory: false, event: 'a reconciliation that removes an expiry marker' },
    { scenario: 'moving-elections', seed: 2647, shortMemory: false, event: 'a leave whose log gets no more records' },
    {
      scenario: 'counting',
      seed: 1046,
      shortMemory: false,
      event: 'a reconciliation that removes a value and breaks off',
    },
    { scenario: 'counting', seed: 1043, shortMemory: false, event: 'a compaction at the very end' },
    { scenario: 'counting', seed: 1050, shortMemory: false, event: 'members of a set that survive its delete' },
    { scenario: 'counting', seed: 1311, shortMemory: false, event: 'a last touch that is not durable yet' },
    { scenario: 'counting', seed: 6636, shortMemory: false, event: 'two expiries asked for in one millisecond' },
    { scenario: 'stale-reads', seed: 730084, shortMemory: false, event: 'a touch of a field that is far ahead' },
    { scenario: 'brisk', seed: 730005, shortMemory: false, event: 'a field from beyond the expiry of its map' },
    { scenario: 'sessions', seed: 3241, shortMemory: false, event: 'a stable time that awaits its confirmation' },
    { scenario: 'counting', seed: 1035, shortMemory: true, event: 'a touch that a full node applies ahead' },
    { scenario: 'elections', seed: 1025, shortMemory: true, event: 'an eviction before a refused addition' },
    { scenario: 'agreed', seed: 1000, shortMemory: true, event: 'a single voter that loses its disk' },
    { scenario: 'brief-meetings', seed: 3824, shortMemory: true, event: 'a tombstone collected before its commit' },
    { scenario: undefined, seed: 4550, shortMemory: true, event: 'a cursor from the middle of a reconciliation' },
    { scenario: 'counting', seed: 4038, shortMemory: true, event: 'an omitted removal and a lagging writer' },
    { scenario: 'counting', seed: 3933, shortMemory: true, event: 'a delete marker that a full node gives up' },
  ])('satisfies all invariants despite $event', async ({ scenario, seed, shortMemory }) => {
    const { violation, counts } = await runSeed({ ...SWARM_DEFAULTS, scenario, shortMemory }, seed)
    expect(violation).toBeUndefined()
    expect(counts.resurrections).toBe(0)
  })
})

describe('a device that reloads and reaches a node that is behind', () => {
  it('does not show a value again that was missing from a complete download', async () => {
    const { violation } = await runScenario('mirrored-batches', scenarioPlan('mirrored-batches', 810_001))
    expect(violation).toBeUndefined()
  })
})

describe.runIf(IS_FULL_DEPTH)('a run in which nodes restart', () => {
  it('is the same when it is recorded for a report', async () => {
    const plan = scenarioPlan('key-history', 178_389_161)
    const recorded = await runScenario('key-history', plan, { recorder: new Recorder({ withFrames: false }) })
    expect(recorded.traceHash).toBe((await runScenario('key-history', plan)).traceHash)
  })
})
