/** A node merges the entries that follow damage in its log only after it has asked every member. */

import { describe, expect, it } from 'vitest'
import { type Entry, liveEntry } from '../../../src/core/model/entry.ts'
import { SalvagedEntries } from '../../../src/core/state/salvaged-entries.ts'
import { cluster } from '../clusters.ts'
import { linkAll, ReplicaBench, runHeartbeats, unlinkAll } from '../replica-bench.ts'

const SEEKS = { replica: { hasSeeds: true } }
const KEYS = ['k0', 'k1', 'k2', 'k3', 'k4', 'k5']

/** Three nodes. Node c made all writes, and the others received each one separately. */
function heard(): readonly [ReplicaBench, ReplicaBench, ReplicaBench] {
  const [a, b, c] = cluster(['a', 'b', 'c'] as const, SEEKS)
  for (const key of KEYS) {
    c.write(key, `of ${key}`)
    runHeartbeats(1, a, b, c)
  }
  unlinkAll(a, b, c)
  return [a, b, c]
}

/** The same disk with a damaged record of the key `lost`. */
function damaged(bench: ReplicaBench, lost: string, randomSeed: number): ReplicaBench {
  const at = bench.records.findIndex((record) => 'entries' in record && record.entries.some(({ key }) => key === lost))
  expect(at).toBeGreaterThan(0)
  const { wallMs } = bench
  const halves = { log: bench.records.slice(0, at), salvage: bench.records.slice(at + 1) }
  return ReplicaBench.ready(bench.name, { ...SEEKS, wallMs, randomSeed, ...halves })
}

function keysOf(bench: ReplicaBench): string[] {
  return KEYS.filter((key) => bench.read(key) !== undefined)
}

describe('a node with a damaged log', () => {
  it('gets all entries back from other members, and salvages none', () => {
    const [a, b, c] = heard()
    const again = damaged(a, 'k2', 1)
    expect(keysOf(again)).toEqual(['k0', 'k1'])
    linkAll(again, b, c)
    runHeartbeats(4, again, b, c)
    expect(keysOf(again)).toEqual(KEYS)
    expect(again.replica.counters.entriesSalvaged).toBe(0)
    expect(again.replica.stableTime()).toBeDefined()
  })

  it('waits for each unasked member, and merges the remaining entries once that member is forgotten', () => {
    const [a, b, c] = heard()
    const again = damaged(a, 'k2', 1)
    runHeartbeats(4, again)
    expect(keysOf(again)).toEqual(['k0', 'k1'])
    expect(again.replica.salvageRecovery.report).toEqual({ entries: 3, awaits: ['b', 'c'] })
    for (const { name } of [b, c]) again.command({ kind: 'forget', name })
    runHeartbeats(1, again)
    // The node has seeds and has met no member, so it cannot know what they hold of these keys.
    expect(keysOf(again)).toEqual(['k0', 'k1'])
    const other = ReplicaBench.ready('d', { ...SEEKS, wallMs: again.wallMs })
    linkAll(again, other)
    runHeartbeats(4, again, other)
    expect(keysOf(again)).toEqual(['k0', 'k1', 'k3', 'k4', 'k5'])
    expect(keysOf(other)).toEqual(keysOf(again))
    expect(again.replica.salvageRecovery.report).toBeUndefined()
  })

  it.each([
    ['k1', 'k3'],
    ['k3', 'k1'],
    ['k0', 'k5'],
  ])('converges with a node that lost a different record: %s and %s', (lost, alsoLost) => {
    const [a, b] = heard()
    const first = damaged(a, lost, 1)
    const second = damaged(b, alsoLost, 2)
    linkAll(first, second)
    runHeartbeats(3, first, second)
    for (const bench of [first, second]) bench.command({ kind: 'forget', name: 'c' })
    runHeartbeats(4, first, second)
    expect(keysOf(first)).toEqual(KEYS)
    expect(keysOf(second)).toEqual(KEYS)
    expect(first.replica.store.fingerprint()).toBe(second.replica.store.fingerprint())
    for (const bench of [first, second]) expect(bench.replica.stableTime()).toBeDefined()
  })

  it('asks a member again after it returned with another run', () => {
    const [a, b, c] = heard()
    const again = damaged(a, 'k3', 1)
    linkAll(again, b)
    runHeartbeats(3, again, b)
    unlinkAll(again, b)
    const late = damaged(b, 'k1', 2)
    linkAll(again, late)
    again.command({ kind: 'forget', name: c.name })
    runHeartbeats(3, again, late)
    expect(keysOf(again)).toEqual(KEYS)
    expect(keysOf(late)).toEqual(KEYS)
  })

  it('asks the authors of its entries, though their member records are lost, unless they are forgotten', () => {
    const [a, b] = cluster(['a', 'b'] as const)
    for (const key of KEYS) {
      b.write(key, `of ${key}`)
      runHeartbeats(1, a, b)
    }
    unlinkAll(a, b)
    const from = a.records.findIndex(({ kind }) => kind === 'member')
    const to = a.records.findIndex((record) => 'entries' in record && record.entries.some(({ key }) => key === 'k2'))
    const halves = { log: a.records.slice(0, from), salvage: a.records.slice(to + 1) }
    const again = ReplicaBench.ready('a', { wallMs: a.wallMs, randomSeed: 3, ...halves })
    runHeartbeats(3, again)
    expect(keysOf(again)).toEqual([])
    expect(again.replica.salvageRecovery.report).toEqual({ entries: 3, awaits: ['b'] })
    linkAll(again, b)
    runHeartbeats(6, again, b)
    for (const bench of [again, b]) expect(keysOf(bench)).toEqual(KEYS)
    const single = ReplicaBench.ready('a', { wallMs: a.wallMs, randomSeed: 4, ...halves })
    single.command({ kind: 'forget', name: 'b' })
    runHeartbeats(1, single)
    expect(single.refusals).toEqual([])
    expect(keysOf(single)).toEqual(['k3', 'k4', 'k5'])
  })

  it('salvages the staged entries of a pull from before and after the damage', () => {
    const source = ReplicaBench.ready('s')
    const keys = Array.from({ length: 100 }, (_, i) => `k${i}`)
    for (const key of keys) source.write(key, 'x'.repeat(2_000))
    source.sync()
    source.advance(1_200)
    const b = ReplicaBench.ready('b', { ...SEEKS, wallMs: source.wallMs })
    linkAll(source, b)
    runHeartbeats(4, source, b)
    unlinkAll(source, b)
    const stages = b.records.flatMap(({ kind }, at) => (kind === 'stage' ? [at] : []))
    expect(stages.length).toBeGreaterThan(2)
    const at = stages[1] ?? 0
    const damaged = b.records[at]
    const lost = damaged?.kind === 'stage' ? damaged.entries.length : 0
    const halves = { log: b.records.slice(0, at), salvage: b.records.slice(at + 1) }
    const again = ReplicaBench.ready('b', { wallMs: b.wallMs, randomSeed: 5, ...halves })
    again.command({ kind: 'forget', name: 's' })
    again.runBackgroundWork()
    runHeartbeats(1, again)
    expect(keys.filter((key) => again.read(key) !== undefined)).toHaveLength(100 - lost)
  })

  it('keeps the staged entries of one exchange while another is committed', () => {
    const [a, b] = cluster(['a', 'b'] as const)
    const log = a.records.slice()
    const { origin } = b
    const entry = (key: string, time: number): Entry =>
      liveEntry(key, b.replica.heartbeat.closedTime + time, origin, Uint8Array.of(1))
    const state = (time: number) => ({
      versionVector: [[origin, b.replica.heartbeat.closedTime + time]] as const,
      latestWrites: [[origin, b.replica.heartbeat.closedTime + time]] as const,
      floor: 0,
    })
    const again = ReplicaBench.ready('a', {
      wallMs: a.wallMs,
      randomSeed: 6,
      log: [
        ...log,
        { kind: 'stage', exchange: 7, entries: [entry('k0', 10)] },
        { kind: 'commit', exchange: 8, entries: [entry('k1', 5)], ...state(5) },
        { kind: 'commit', exchange: 7, entries: [entry('k2', 20)], ...state(20) },
      ],
    })
    expect(keysOf(again)).toEqual(['k0', 'k1', 'k2'])
  })

  it('merges large values in records of limited size', () => {
    const salvagedEntries = new SalvagedEntries()
    salvagedEntries.isPending = true
    const value = new Uint8Array(300_000)
    const entries = Array.from({ length: 10 }, (_, i) => liveEntry(`k${i}`, i + 1, 'a/1/0/0123456789', value))
    salvagedEntries.addStaged(entries)
    const sizes: number[] = []
    do sizes.push(salvagedEntries.take({ covers: () => false }, () => undefined).length)
    while (salvagedEntries.isApplying)
    expect(sizes).toEqual([4, 4, 2, 0])
  })

  it('keeps one copy of each entry that other members salvaged, however often they send it', () => {
    const told = new SalvagedEntries()
    told.isPending = true
    const entries = KEYS.map((key, i) => liveEntry(key, 1_000 + i, 'c/1/0/x', Uint8Array.of(1)))
    for (const run of ['b/1/0/x', 'b/2/0/x', 'b/3/0/x']) told.receive('b', run, entries)
    expect(told.count).toBe(KEYS.length)
  })
})
