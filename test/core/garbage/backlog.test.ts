/** The rules of the backlog in `src/core/garbage/README.md`. */

import { describe, expect, it } from 'vitest'
import { HLC_PER_MS, hlcFromUnixMs } from '../../../src/core/model/hybrid-clock.ts'
import type { Body } from '../../../src/core/protocol/message.ts'
import { cluster, contentHash, isolate, runAlone } from '../clusters.ts'
import {
  absentMember,
  bringBack,
  checkpointOf,
  clusterWith,
  heldKeysOf,
  isolateAfterOneWayHeartbeat,
  KEEP_HEARTBEATS,
  keysOf,
  put,
  refusalOf,
  restarted,
  SLACK_HEARTBEATS,
  TINY_BACKLOG,
} from '../memory/short-memory.ts'
import { deliverAll, deliverOnce, linkAll, ReplicaBench, runHeartbeats, unlinkAll } from '../replica-bench.ts'

const outOfSyncAt = ({ replica }: ReplicaBench): string[] =>
  replica.members.outOfSync(replica.state.earlyFloor, replica.coverage.versionVector)

/** Makes a tombstone and an expiring value of keys that an absent member cannot know. */
function litter(node: ReplicaBench): void {
  node.writeAll([put('deleted'), put('expired', 1_000, 100)])
  node.write('deleted')
}

/**
 * Runs heartbeats in which `a` deletes 20 new keys, while the disk of `b` is `lag` heartbeats behind. After each one it
 * yields the age of the oldest tombstone at `a`, in heartbeats.
 */
function* agesBesideSlowDisk(a: ReplicaBench, b: ReplicaBench, lag: number): Generator<number, never> {
  const logLengths: number[] = []
  for (let heartbeat = 0; ; heartbeat++) {
    a.writeAll(keysOf(`${heartbeat}/`, 20).map((key) => ({ kind: 'delete', key })))
    for (const node of [a, b]) node.advance(1_200)
    deliverAll(a, b)
    a.sync()
    logLengths.push(b.records.length)
    const index = logLengths[heartbeat - lag]
    if (index !== undefined) for (const kind of ['promised', 'durable'] as const) b.step({ kind, index })
    const ages = heldKeysOf(a).map((key) => heartbeat - Number.parseInt(key, 10))
    yield Math.max(...ages.filter(Number.isFinite))
  }
}

function nextOf(ages: Iterator<number, never>, count: number): number[] {
  return Array.from({ length: count }, () => ages.next().value)
}

describe('the rule `budget`', () => {
  it.each([
    ['below the budget', 2_000],
    ['with a budget of 0, which is none', 0],
  ])('keeps all garbage for an absent member %s', (_, backlogBytesMax) => {
    const [a, b] = absentMember({ backlogBytesMax })
    litter(a)
    runHeartbeats(2 * KEEP_HEARTBEATS, a, b)
    expect(heldKeysOf(a)).toEqual(['deleted', 'expired', 'known'])
    expect(a.replica.floor).toBe(0)
    expect(outOfSyncAt(a)).toEqual([])
  })

  it('collects above the budget, at each node', () => {
    const [a, b] = absentMember()
    litter(a)
    runHeartbeats(KEEP_HEARTBEATS, a, b)
    expect([a, b].map(heldKeysOf)).toEqual([['known'], ['known']])
  })

  it('is a quarter of the limit by default, and at most what the data leaves free', () => {
    const [a] = cluster(['a'] as const, { replica: { memoryBytesMax: 100_000 } })
    expect(a.replica.memory.report.backlogBudgetBytes).toBe(25_000)
    a.writeAll([put('large', 90_000)])
    expect(a.replica.memory.report.backlogBudgetBytes).toBeLessThan(10_000)
  })

  it('keeps the absent node as a member that counts for `ack`, and leaves the stable time unchanged', () => {
    const [a, b] = absentMember()
    const stableTime = a.replica.stableTime()
    litter(a)
    runHeartbeats(KEEP_HEARTBEATS, a, b)
    const op = a.writeAll([put('acknowledged')], { ack: 'all', withinMs: 4_000 })
    runHeartbeats(5, a, b)
    expect(a.replies.find((reply) => reply.op === op)).toMatchObject({ acks: 2, isEnough: false })
    expect(a.replica.stableTime()).toBe(stableTime)
  })

  it('reports the member as out of sync, also after a restart, until it has caught up', () => {
    const [a, b, c] = absentMember()
    litter(a)
    runHeartbeats(KEEP_HEARTBEATS, a, b)
    expect([a, restarted(a, a.records), restarted(a, checkpointOf(a))].map(outOfSyncAt)).toEqual([['c'], ['c'], ['c']])
    bringBack(c, a, b)
    runHeartbeats(4, a, b, c)
    expect(outOfSyncAt(a)).toEqual([])
    expect(contentHash(c)).toEqual(contentHash(a))
  })

  it('also collects while a reachable member cannot write to its disk', () => {
    const [a, b] = cluster(['a', 'b'] as const, { replica: TINY_BACKLOG })
    const runWithoutDiskOfB = (heartbeats: number): void => {
      for (let n = 0; n < heartbeats; n++) {
        for (const node of [a, b]) node.advance(1_200)
        deliverAll(a, b)
        a.sync()
      }
    }
    runWithoutDiskOfB(SLACK_HEARTBEATS)
    litter(a)
    runWithoutDiskOfB(KEEP_HEARTBEATS)
    expect(heldKeysOf(a)).toEqual([])
    expect(outOfSyncAt(a)).toEqual(['b'])
  })

  it('also collects while each heartbeat advances a lagging stable time by several slices', () => {
    const replica = { backlogKeepMs: TINY_BACKLOG.backlogKeepMs, backlogSlackMs: 0, sliceEntriesMax: 2 }
    const [a, b] = cluster(['a', 'b'] as const, { replica })
    const ages = agesBesideSlowDisk(a, b, 15)
    expect(nextOf(ages, 25).at(-1)).toBeGreaterThanOrEqual(15)
    a.step({ kind: 'setMemoryLimit', bytes: 48_000 })
    expect(nextOf(ages, 3).at(-1)).toBeLessThanOrEqual(KEEP_HEARTBEATS)
  })
})

describe('the rule `keep`', () => {
  it('keeps garbage for `backlogKeepMs`, so that a short absence needs no reconciliation', () => {
    const [a, b, c] = absentMember()
    litter(a)
    runHeartbeats(3, a, b)
    expect(heldKeysOf(a)).toEqual(['deleted', 'expired', 'known'])
    bringBack(c, a, b)
    deliverAll(a, b, c)
    expect(contentHash(c)).toEqual(contentHash(a))
    expect(c.replica.counters.deepPullsCommitted).toBe(0)
  })

  it('counts neither a pause nor the time before a restart', () => {
    const [a, b] = absentMember()
    litter(a)
    runHeartbeats(1, a, b)
    const again = restarted(a, a.records, 3_600_000)
    a.advance(3_600_000)
    for (const node of [a, again]) {
      runAlone(1, node)
      expect(heldKeysOf(node)).toEqual(['deleted', 'expired', 'known'])
    }
  })
})

describe('the rule `clocks`', () => {
  it.each([
    ['that hears a member', true],
    ['that hears nobody', false],
  ])('keeps live values at a node %s when its clock jumps ahead', (_, isLinked) => {
    const [a, b] = absentMember()
    a.writeAll([put('session', 1_000, 600_000)])
    litter(a)
    runHeartbeats(1, a, b)
    if (!isLinked) isolate(a, b)
    a.wallMs += 3_600_000
    runHeartbeats(2 * KEEP_HEARTBEATS, ...(isLinked ? [a, b] : [a]))
    expect(heldKeysOf(a)).toEqual(['known', 'session'])
  })

  it('keeps garbage for the whole time after a reset of the clock', () => {
    const replica = { backlogKeepMs: 30_000, backlogBytesMax: 1 }
    const [former, b, c] = cluster(['a', 'b', 'c'] as const, { replica })
    runHeartbeats(6, former, b, c)
    unlinkAll(former, b, c)
    const a = ReplicaBench.ready('a', { log: former.records, wallMs: former.wallMs + 3_600_000, replica })
    for (const node of [a, b]) runAlone(10, node)
    linkAll(a, b)
    runHeartbeats(3, a, b)
    a.wallMs = b.wallMs
    a.command({ kind: 'resetClock' })
    const agesMs: number[] = []
    for (let second = 0; second < 40; second++) {
      b.write(`k${second}`)
      runHeartbeats(1, a, b)
      const floor = a.replica.garbage.backlog.overdueGarbage()?.floor
      if (floor !== undefined) agesMs.push((b.replica.state.clock.last - floor) / HLC_PER_MS)
    }
    expect(agesMs.length).toBeGreaterThan(0)
    expect(Math.min(...agesMs)).toBeGreaterThanOrEqual(replica.backlogKeepMs)
  })
})

describe('the rule `spare`', () => {
  it('keeps the tombstone of a key that the absent member knows, also after overwrites', () => {
    const [a, b] = absentMember()
    a.write('known', 'overwritten')
    a.write('known')
    litter(a)
    runHeartbeats(KEEP_HEARTBEATS, a, b)
    expect([a, b].map(heldKeysOf)).toEqual([['known'], ['known']])
  })

  it('lets a later delete win over the write of the absent member', () => {
    const [a, b, c] = absentMember()
    c.write('known', 'written alone')
    a.write('known')
    litter(a)
    runHeartbeats(KEEP_HEARTBEATS, a, b)
    bringBack(c, a, b)
    runHeartbeats(4, a, b, c)
    expect([a, b, c].map((node) => node.read('known'))).toEqual([undefined, undefined, undefined])
  })

  it('keeps a value whose expiry the absent member has extended', () => {
    const [a, b, c] = absentMember({}, [put('session', 1, 9_000)])
    c.write('session', undefined, 600_000)
    litter(a)
    runHeartbeats(2 * KEEP_HEARTBEATS, a, b)
    bringBack(c, a, b)
    runHeartbeats(4, a, b, c)
    expect([a, b, c].map((node) => node.read('session'))).toEqual(['x', 'x', 'x'])
  })

  it('keeps a value that a second absent member has extended before it heard of a shorter expiry', () => {
    const [a, b, c] = absentMember()
    a.writeAll([put('session', 1, 600_000)])
    runHeartbeats(2, a, b)
    a.write('session', undefined, 100)
    isolateAfterOneWayHeartbeat(b, a)
    b.write('session', undefined, 600_000)
    runAlone(2 * KEEP_HEARTBEATS, a)
    expect(heldKeysOf(a)).toContain('session')
    bringBack(b, a)
    bringBack(c, a, b)
    runHeartbeats(4, a, b, c)
    expect([a, b, c].map((node) => node.read('session'))).toEqual(['x', 'x', 'x'])
  })

  it('has no moving cut for a healthy member, even if `backlogKeepMs` is shorter than the slack', () => {
    const [a, b] = absentMember({ backlogKeepMs: 3_000, backlogSlackMs: 5_000 })
    a.write('known')
    const cutsLater = () => {
      runHeartbeats(KEEP_HEARTBEATS, a, b)
      return a.replica.garbage.backlog.overdueGarbage()?.cuts
    }
    const cuts = cutsLater()
    expect(cuts?.length).toBeGreaterThan(0)
    expect(cutsLater()).toEqual(cuts)
  })

  it('ends when the member is back, and the memory returns to 0', () => {
    const [a, b, c] = absentMember()
    a.write('known')
    litter(a)
    runHeartbeats(KEEP_HEARTBEATS, a, b)
    bringBack(c, a, b)
    runHeartbeats(6, a, b, c)
    const reports = [a, b, c].map(({ replica }) => replica.memory.report)
    expect(reports).toMatchObject(new Array(3).fill({ usedBytes: 0, backlogBytes: 0, transferBytes: 0 }))
  })
})

describe('a deleted value that reappears', () => {
  it('disappears again while writes continue, if one node still had its tombstone', () => {
    const { a, b, c } = clusterWith({ a: TINY_BACKLOG, b: { ...TINY_BACKLOG, backlogBytesMax: 0 }, c: TINY_BACKLOG })
    isolate(c, a, b)
    runHeartbeats(SLACK_HEARTBEATS, a, b)
    c.write('new', 'written alone')
    litter(a)
    a.write('new')
    runHeartbeats(KEEP_HEARTBEATS, a, b)
    bringBack(c, a)
    runHeartbeats(2, a, b, c)
    expect([a, b, c].map((node) => node.read('new'))).toEqual(['written alone', undefined, 'written alone'])
    bringBack(c, b)
    for (let heartbeat = 0; heartbeat < 12; heartbeat++) {
      for (const node of [a, b, c]) node.write(`busy/${node.name}`, `${heartbeat}`)
      runHeartbeats(1, a, b, c)
    }
    expect([a, b, c].map((node) => node.read('new'))).toEqual([undefined, undefined, undefined])
  })
})

describe('the rule `short`', () => {
  it('collects the spared keys rather than refuse writes', () => {
    const tokens = keysOf('token', 420).map((key) => put(key, 1, 1_200 * (2 + SLACK_HEARTBEATS)))
    const [a, b] = absentMember({ memoryBytesMax: 50_000 }, tokens)
    expect(refusalOf(a, put('new'))).toBe('ERR_MEMORY_FULL')
    runHeartbeats(KEEP_HEARTBEATS, a, b)
    expect(heldKeysOf(a)).toEqual([])
    expect(refusalOf(a, put('new'))).toBeUndefined()
  })

  it('does not wait until the stable time is confirmed, although a value is touched', () => {
    const replica = { ...TINY_BACKLOG, backlogKeepMs: 2 * TINY_BACKLOG.backlogKeepMs, memoryBytesMax: 1_000_000 }
    const [a, b] = cluster(['a', 'b'] as const, { replica })
    a.writeAll([put('touched', 965_000, 600_000)])
    a.write('touched', undefined, 700_000)
    runHeartbeats(3, a, b)
    expect(Math.max(...nextOf(agesBesideSlowDisk(a, b, 4), 40))).toBeLessThanOrEqual(9)
  })
})

describe('the rule `omit`', () => {
  /** Node a has collected early, and holds 20 more values that have expired since. Returns all that it sends to c. */
  function reconcile(a: ReplicaBench, b: ReplicaBench, c: ReplicaBench, link: () => void, madeAt?: number): Body[] {
    litter(a)
    runHeartbeats(KEEP_HEARTBEATS, a, b)
    const ended = keysOf('ended', 20).map((key) => ({ ...put(key, 1_000, 100), madeAt }))
    a.writeAll([put('live', 1_000, 600_000), ...ended])
    runHeartbeats(3, a, b)
    link()
    const bodies: Body[] = []
    do bodies.push(...a.sent.filter(({ to }) => to.includes('c')).map(({ message }) => message.body))
    while (deliverOnce(a, c))
    return bodies
  }

  const valueBytesIn = (bodies: readonly Body[]): number =>
    bodies
      .flatMap((body) => [...('entries' in body ? body.entries : []), ...('omitted' in body ? body.omitted : [])])
      .reduce((sum, { value }) => sum + (value?.length ?? 0), 0)

  it('sends no bytes of expired values, and the requester treats them as collected', () => {
    const [a, b, c] = absentMember()
    expect(valueBytesIn(reconcile(a, b, c, () => bringBack(c, a)))).toBe(1_000)
    expect(heldKeysOf(c)).toEqual(['known', 'live'])
    expect(contentHash(c)).toEqual(contentHash(a))
    expect(c.replica.floor).toBeGreaterThan(a.replica.store.held('ended0019')?.time ?? Number.POSITIVE_INFINITY)
  })

  it('removes the older value of the requester that an omitted value has replaced', () => {
    const [a, b, c] = absentMember()
    c.write('ended0000', 'older')
    reconcile(a, b, c, () => bringBack(c, a))
    expect(c.read('ended0000')).toBeUndefined()
    expect(restarted(c, c.records).read('ended0000')).toBeUndefined()
  })

  it('keeps a value of the requester that was made after an omitted late write', () => {
    const [a, b, c] = absentMember()
    c.write('ended0000', 'newer')
    reconcile(a, b, c, () => {}, hlcFromUnixMs(c.wallMs - 1_000))
    bringBack(c, a)
    // If a pulled first, it would repeat the value.
    do a.sent = a.sent.filter(({ message }) => message.body.kind !== 'pull')
    while (deliverOnce(a, c))
    linkAll(a, b, c)
    runHeartbeats(20, a, b, c)
    expect([a, b, c].map((node) => node.read('ended0000'))).toEqual(['newer', 'newer', 'newer'])
  })

  it('omits no value that is unexpired by the clock of a peer that has linked since the last heartbeat', () => {
    const [a, b, c] = absentMember()
    for (const node of [a, b]) node.wallMs += 3_600_000
    reconcile(a, b, c, () => {
      c.advance(a.monoMs - c.monoMs)
      c.sync()
      linkAll(a, c)
    })
    expect(c.replica.counters.deepPullsCommitted).toBe(1)
    expect(c.read('ended0000')).toBeDefined()
  })
})
