/** Each exemption covers the situation that the manual describes, and a checker rejects the similar ones beside it. */

import { describe, expect, it, vi } from 'vitest'
import { acknowledgements } from '../../sim/checkers/clients/acknowledgements.ts'
import { Sessions } from '../../sim/checkers/clients/sessions.ts'
import { FailureDetection } from '../../sim/checkers/members/failure-detection.ts'
import { Recovery } from '../../sim/checkers/members/recovery.ts'
import { Expiry } from '../../sim/checkers/replicas/expiry.ts'
import { MemoryBounds } from '../../sim/checkers/replicas/memory-bounds.ts'
import { calmStalenessMsMax, Staleness } from '../../sim/checkers/replicas/staleness.ts'
import { AgreedCalls } from '../../sim/checkers/values/agreed-calls.ts'
import type { Call } from '../../sim/history/history.ts'
import { mayRefuseKey } from '../../sim/oracle/clock-refusals.ts'
import { counterOf, type Exemption } from '../../sim/oracle/exemptions.ts'
import { fastNodesOf } from '../../sim/oracle/line-delays.ts'
import { isAnyStranded } from '../../sim/oracle/stranded-nodes.ts'
import { mayLowerMergedVersion } from '../../sim/oracle/write-fate.ts'
import type { Plan, Step } from '../../sim/plan/plan.ts'
import { runPlan } from '../../sim/run/run.ts'
import type { Simulation } from '../../sim/run/simulation.ts'
import { planWith } from '../../sim/scenarios/scenario.ts'
import { HearsayError } from '../../src/core/errors.ts'
import { type Entry, liveEntry } from '../../src/core/model/entry.ts'
import { hlcFromUnixMs } from '../../src/core/model/hybrid-clock.ts'
import type { Effect, Input } from '../../src/core/protocol/step.ts'
import { endRun, replicaOf, sceneAt } from './running-scene.ts'

/** By this time the nodes have just met. */
const MET_MS = 3_000

function writeOf(scene: Simulation, name: string, aheadMs = 0): Entry {
  const time = hlcFromUnixMs(scene.unixMs + aheadMs)
  return liveEntry('k', time, replicaOf(scene, name).origin, Uint8Array.of(1), 0)
}

/** Runs a plan that must pass, with a seed that includes the long idle phase. */
function needs(exemption: Exemption, plan: Pick<Plan, 'nodes' | 'lengthMs' | 'steps'>): boolean {
  const { violation, counts } = runPlan(planWith({ seed: 3, clients: 0, ...plan }), { counted: endRun })
  expect(violation?.message).toBeUndefined()
  return counts[counterOf(exemption)] === 1
}

it('I45: agreed calls pause after a voter has restarted with a clock far ahead', () => {
  const steps: Step[] = [
    { kind: 'voters', atMs: 1_500, forMs: 1_000, nodes: ['n1'] },
    { kind: 'clockJump', atMs: 3_000, forMs: 4_000, node: 'n1', offMs: 600_000, isBelieved: true },
    { kind: 'crash', atMs: 5_000, forMs: 200, node: 'n1', isSilent: false },
    { kind: 'resetClock', atMs: 8_000, forMs: 0, node: 'n1' },
  ]
  expect(needs('agreedPauseAfterClockAhead', { nodes: 3, lengthMs: 9_000, steps })).toBe(true)
})

describe('I11: n1 declares n2 dead while a program disturbs a node', () => {
  function declare(disturbed: string): void {
    const scene = sceneAt(MET_MS)
    const checker = new FailureDetection(scene)
    checker.sample()
    scene.world.run(16_000)
    scene.recordFault('a stall', [disturbed], (from) => from === disturbed)
    const node = scene.node('n1')
    const now = node.now()
    const { members, failureDetector } = replicaOf(scene, 'n1')
    members.setStatus(members.get('n2') ?? expect.unreachable(), 'dead', '', now.monoMs)
    failureDetector.counters.membersDied++
    checker.stepped(node, now, { kind: 'tick' })
  }

  it('is excused if that node is n2', () => {
    expect(() => declare('n2')).not.toThrow()
  })

  it('is not excused if it is a third one', () => {
    expect(() => declare('n3')).toThrow(/but both ran undisturbed/)
  })
})

describe('I9: a write below a version that was too far ahead for its node', () => {
  function write(meanwhile: 'nothing' | 'followed' | 'crashed', caller = 'c1'): void {
    const scene = sceneAt(MET_MS)
    const node = scene.node('n1')
    const checker = new Sessions(scene)
    const ahead = writeOf(scene, 'n2', 30_000)
    const written = writeOf(scene, 'n1')
    const cover = { kind: 'awaitCoverage', op: 1, seen: [[ahead.origin, ahead.time]], withinMs: 0 } as const
    const call = { client: 'c1', node: 'n1', outcome: 'ok', calledMs: 4_000, endedMs: 4_000 }
    scene.node('n2').clock.wasWronglyBelieved = true
    checker.ended({ ...call, operation: { kind: 'get', key: 'k' }, entry: ahead } as Call)
    node.caller = caller
    checker.stepped(node, node.now(), { ...cover, aheadMsMax: 1_000 })
    if (meanwhile === 'followed') checker.stepped(node, node.now(), cover)
    if (meanwhile === 'crashed') checker.crashed(node)
    vi.spyOn(scene.ledger, 'writesOf').mockReturnValue([written])
    checker.ended({ ...call, operation: { kind: 'put', key: 'k' }, version: written } as unknown as Call)
  }

  it('is excused', () => {
    expect(() => write('nothing')).not.toThrow()
  })

  it('is not excused if only another client has named that version', () => {
    expect(() => write('nothing', 'c2')).toThrow(/and then wrote/)
  })

  it.each(['followed', 'crashed'] as const)('is not excused once the node has %s', (meanwhile) => {
    expect(() => write(meanwhile)).toThrow(/and then wrote/)
  })
})

it.each([
  [true, 'has replaced the entry that it had applied early', 'n1', false],
  [false, 'still stores that entry', 'n1', true],
  [false, 'has never had it', 'n3', false],
])('I9, I10: a lower version of a merged value is excused (%s) on a node that %s', (isExcused, _, early, isStored) => {
  const scene = sceneAt(MET_MS)
  const replica = replicaOf(scene, 'n1')
  const former = writeOf(scene, 'n2', 1)
  vi.spyOn(scene.ledger.shortages, 'nodesAheadWith').mockReturnValue(new Set([early]))
  vi.spyOn(replica.store, 'all').mockReturnValue(isStored ? [former] : [])
  expect(mayLowerMergedVersion(scene.ledger, replica, former)).toBe(isExcused)
})

it('I18: a read that has waited for its node to start must not return an expired value', () => {
  const scene = sceneAt(MET_MS, { nodes: 1, clients: 1 })
  const checker = new Expiry(scene)
  const entry = { ...writeOf(scene, 'n1'), expiresAt: scene.unixMs }
  const operation = { kind: 'get', key: 'k' }
  const call = { client: 'c1', node: 'n1', outcome: 'ok', calledMs: 2_999, operation, entry } as Call
  scene.node('n1').crash('none', false)
  checker.called(call)
  scene.node('n1').start()
  scene.world.run(10_000)
  expect(() => checker.ended(call)).toThrow(/whose clock was already/)
})

it('I23: the disk of a duplicate node does not count unless it has the write', () => {
  const scene = sceneAt(MET_MS)
  const node = scene.node('n1')
  scene.addDuplicate('n2', () => {})
  scene.addDuplicate('n3', () => {})
  vi.spyOn(replicaOf(scene, 'n1').coverage.versionVector, 'covers').mockReturnValue(true)
  const input: Input = { kind: 'write', op: 1, changes: [], options: { ack: 2 } }
  const reply: Effect = { kind: 'reply', op: 1, version: writeOf(scene, 'n1', 1), acks: 2, isEnough: true }
  expect(() => acknowledgements(scene).stepped?.(node, node.now(), input, [reply])).toThrow(/but 0 disks hold it/)
})

describe('nodes whose only seed was removed', () => {
  function afterRemoval(steps: readonly Step[] = []): Simulation {
    const scene = sceneAt(8_000, { seedCount: 1, steps })
    scene.remove('n1')
    return scene
  }

  it('are stranded if a partition has kept them from meeting', () => {
    const parts = [['n1', 'n2'], ['n3']]
    expect(isAnyStranded(afterRemoval([{ kind: 'partition', atMs: 0, forMs: 9_000, parts }]))).toBe(true)
  })

  it('are not stranded if they have met, even if one has lost the other from its members', () => {
    const scene = afterRemoval()
    replicaOf(scene, 'n2').members.remove('n3')
    expect(isAnyStranded(scene)).toBe(false)
  })

  it('are stranded if an operator has made one forget the other', () => {
    const scene = afterRemoval()
    scene.node('n2').host?.command({ kind: 'forget', name: 'n3' }, () => {})
    scene.world.run(8_100)
    expect(isAnyStranded(scene)).toBe(true)
  })
})

it.each([
  ['n1 n2 n3', { n1: 130 }],
  ['n1 n2 n3', { n1: 240 }],
  ['n2 n3', { n1: 250 }],
  ['n1 n2 n3', { n1: 120, n2: 120 }],
  ['n3', { n1: 130, n2: 130 }],
  ['n2 n3', { n1: 250, n2: 130 }],
])('the time limits hold for %s if the lines of hubs have the delays %j', (fast, delaysMs) => {
  const sites = Object.entries(delaysMs).map(([name, delayMs]) => ({ nodes: [name], delayMs }))
  const names = fastNodesOf(sceneAt(0, { sites })).map(({ name }) => name)
  expect(names.join(' ')).toBe(fast)
})

describe('I32: two first lists of voters in a run without agreed calls', () => {
  function select(named: string): void {
    const scene = sceneAt(MET_MS, { nodes: 2 })
    const checker = new AgreedCalls(scene)
    for (const [at, node] of scene.nodes.entries()) {
      const seats = { epoch: at + 1, holders: [{ node: node.name, incarnation: 1 }] }
      const logged = { kind: 'append', record: { kind: 'election', change: { kind: 'seats', seats } } } as never
      vi.spyOn(replicaOf(scene, node.name).voting.election, 'seats', 'get').mockReturnValue(seats as never)
      checker.stepped(node, node.now(), { kind: 'nameVoters', nodes: [named] } as never, [logged])
    }
  }

  it('are excused if an operator has named one of them', () => {
    expect(() => select('n2')).not.toThrow()
  })

  it('are not excused if the nodes have selected both', () => {
    expect(() => select('n3')).toThrow(/n2 knows the voters n2, and another node n1/)
  })
})

it('I33: the data of all nodes includes the indexes of their merged values', () => {
  const memory = { limitsBytes: [5_000, 5_000, 5_000], backlogBytesMax: 1, backlogKeepMs: 5_000, evictPrefixes: [] }
  const steps: Step[] = [{ kind: 'partition', atMs: 2_000, forMs: 5_000, parts: [['n1', 'n2'], ['n3']] }]
  const stepWith = (indexes: number): void => {
    const scene = sceneAt(MET_MS, { memory, steps })
    const node = scene.node('n1')
    const replica = replicaOf(scene, 'n1')
    const checker = new MemoryBounds(scene)
    checker.replayed(node)
    vi.spyOn(replica.values.families, 'indexed').mockReturnValue(Array(indexes).fill({}))
    const report = { ...replica.memory.report, usedBytes: 20_000 }
    vi.spyOn(replica.memory, 'report', 'get').mockReturnValue(report)
    checker.stepped(node, node.now(), { kind: 'tick' }, [])
  }
  expect(() => stepWith(7)).not.toThrow()
  expect(() => stepWith(1)).toThrow(/n1 uses 20000 bytes/)
})

describe('I37: the staleness of n1 is too low by the delay from n2', () => {
  function report(wrongClock: string, aheadMs: number, scene = sceneAt(MET_MS)): void {
    const { world, ledger } = scene
    const reader = scene.node('n1')
    const author = scene.node('n2')
    const checker = new Staleness(scene)
    const write = writeOf(scene, 'n2', aheadMs)
    const { origin, time } = write
    const { heartbeat } = replicaOf(scene, 'n2')
    const logged: Effect = { kind: 'append', record: { kind: 'write', origin, upTo: time, entries: [write] } } as never
    vi.spyOn(ledger, 'writeAt').mockReturnValueOnce(write)
    checker.stepped(author, author.now(), { kind: 'tick' }, [logged])
    world.run(world.nowMs + 50)
    const replica = replicaOf(scene, 'n1')
    vi.spyOn(replica.members, 'values').mockReturnValueOnce([{ name: 'n2', heartbeat }] as never)
    checker.stepped(reader, reader.now(), { kind: 'linkUp', peer: 'n2' } as Input, [])
    vi.spyOn(ledger, 'promised', 'get').mockReturnValue(new Map([[origin, time]]))
    vi.spyOn(ledger, 'firstWriteAfter').mockReturnValue(write)
    for (const { name } of scene.nodes)
      vi.spyOn(replicaOf(scene, name), 'stalenessMs').mockReturnValue(name === 'n1' ? 10 : undefined)
    scene.node(wrongClock).clock.wasWronglyBelieved = true
    checker.sample()
  }

  it.each(['n1', 'n2'])('is excused by a wrong clock of %s', (name) => {
    expect(() => report(name, 0)).not.toThrow()
  })

  it('is excused by a third clock that the timestamp has followed', () => {
    expect(() => report('n3', 500)).not.toThrow()
  })

  it('is not excused by a third clock that had no effect', () => {
    expect(() => report('n3', 0)).toThrow(/n1 reports a staleness of 10 ms/)
  })

  function reportLostWrite(startedMs: number): void {
    const scene = sceneAt(MET_MS)
    const { origin, time } = writeOf(scene, 'n2')
    scene.ledger.wiped.replaced('n2', new Map([[origin, time]]), [new Map()])
    scene.node('n2').startedMs = startedMs
    report('n3', 0, scene)
  }

  it('is excused if n2 has restarted without the write, even before n1 hears of that run', () => {
    expect(() => reportLostWrite(MET_MS + 10)).not.toThrow()
  })

  it('is not excused if the disk of n2 is gone, but n2 has not restarted', () => {
    expect(() => reportLostWrite(0)).toThrow(/n1 reports a staleness of 10 ms/)
  })
})

it('I37, I45: a calm cluster of 250 nodes stays below the maxStaleness that the manual recommends', () => {
  expect(calmStalenessMsMax(250)).toBeLessThan(10_000)
})

describe('a refusal of n1 after the clock of n2 was far ahead', () => {
  const AHEAD_MS = 3_600_000

  function afterWrongClock(): Simulation {
    const scene = sceneAt(MET_MS)
    scene.node('n2').clock.noteBelieved(scene.unixMs + AHEAD_MS)
    return scene
  }

  it('breaks I45 if that clock has left no trace', () => {
    const scene = afterWrongClock()
    const host = scene.node('n1').host ?? expect.unreachable()
    vi.spyOn(host, 'write').mockImplementation((_, done) =>
      done(new HearsayError('ERR_CLOCK_SKEW', 'no'), undefined, undefined),
    )
    expect(() => {
      for (const untilMs of new Recovery(scene).probe()) scene.world.run(untilMs)
    }).toThrow(/on n1 fails: ERR_CLOCK_SKEW/)
  })

  it('is excused while that clock is wrong', () => {
    const scene = afterWrongClock()
    scene.node('n2').clock.disturb({ offMs: AHEAD_MS })
    expect(mayRefuseKey(scene, scene.node('n1'), 'k')).toBe(true)
  })

  it.each([
    [true, 'n1'],
    [false, 'n2'],
  ])('is excused (%s) if the timestamps of %s are still ahead', (isExcused, name) => {
    const scene = afterWrongClock()
    vi.spyOn(scene.node(name), 'readMs').mockReturnValue(scene.unixMs + AHEAD_MS)
    expect(mayRefuseKey(scene, scene.node('n1'), 'k')).toBe(isExcused)
  })

  it('is excused only for a key that this clock has written', () => {
    const scene = afterWrongClock()
    const entry = writeOf(scene, 'n2', AHEAD_MS)
    const { store } = replicaOf(scene, 'n1')
    vi.spyOn(store, 'heldWithoutValue').mockImplementation((key) => (key === 'k' ? entry : undefined))
    expect(['k', 'other'].filter((key) => mayRefuseKey(scene, scene.node('n1'), key))).toEqual(['k'])
  })
})
