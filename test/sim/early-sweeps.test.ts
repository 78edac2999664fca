/** Only a node that is above its backlog budget, or short of memory, may lose a touch or a delete by collecting early. */

import { describe, expect, it, vi } from 'vitest'
import { FloorsRaised } from '../../sim/oracle/floors-raised.ts'
import { collectionUpTo } from '../../src/core/model/collection.ts'
import { liveEntry, REMOVED } from '../../src/core/model/entry.ts'
import { shardPrefixOf } from '../../src/core/model/hidden-key.ts'
import { ReplicaBench } from '../core/replica-bench.ts'

const TOUCH = { origin: 'b/1/0/aaaaaaaaaa', time: 10 }

function isExempt({ isForgotten = true, isEarly = true, hasTouch = false }): boolean {
  const { replica, origin } = ReplicaBench.ready('a')
  if (isForgotten) replica.membership.forgottenRuns.add(TOUCH.origin)
  if (isEarly) vi.spyOn(replica.garbage.backlog, 'overdueGarbage').mockReturnValue(collectionUpTo(20))
  if (hasTouch) replica.coverage.noteWrite(TOUCH.origin, TOUCH.time)
  const floors = new FloorsRaised()
  const sweep = liveEntry(shardPrefixOf('k', ''), 30, origin, new Uint8Array(), 0, REMOVED)
  floors.logged('a', { kind: 'member', origin: 'b/2/0/bbbbbbbbbb', address: '' }, replica)
  floors.logged('a', { kind: 'write', origin, upTo: sweep.time, entries: [sweep] }, replica)
  return floors.isSweptWithout(sweep, TOUCH, false)
}

describe('a sweep by a node that knows a later run of the author of a touch', () => {
  it('may lose the touch of a forgotten run above the budget', () => {
    expect(isExempt({})).toBe(true)
  })

  it.each([{ isForgotten: false }, { isEarly: false }, { hasTouch: true }])('must not lose it with %o', (facts) => {
    expect(isExempt(facts)).toBe(false)
  })
})

describe('an early sweep by a node that lacks the touch of a current member', () => {
  function mayLoseTouch(dataBytes: number, exceedsReserve = true): boolean {
    const bench = ReplicaBench.ready('a', { replica: { memoryBytesMax: 100_000 } })
    const { replica, origin } = bench
    bench.write('data', 'x'.repeat(dataBytes))
    vi.spyOn(replica.garbage.backlog, 'overdueGarbage').mockReturnValue(collectionUpTo(20))
    const floors = new FloorsRaised()
    const sweep = liveEntry(shardPrefixOf('k', ''), 30, origin, new Uint8Array(), 0, REMOVED)
    vi.spyOn(floors.circumstances, 'mayDropSpared').mockReturnValue(exceedsReserve)
    floors.logged('a', { kind: 'member', origin: TOUCH.origin, address: '' }, replica)
    floors.logged('a', { kind: 'write', origin, upTo: sweep.time, entries: [sweep] }, replica)
    return floors.isSweptAheadOf(sweep, TOUCH)
  }

  it('may lose the touch if memory is short', () => {
    expect(mayLoseTouch(98_000)).toBe(true)
  })

  it('must spare the value while the spared entries fit the reserve', () => {
    expect(mayLoseTouch(98_000, false)).toBe(false)
  })

  it('must spare the value otherwise', () => {
    expect(mayLoseTouch(1_000)).toBe(false)
  })
})

describe('an element that arrives after a node has removed the expiry marker of its value', () => {
  const ELEMENT = { origin: 'b/1/0/aaaaaaaaaa', time: 10 }
  const ENDED_AT = 20

  function mayOutlive({ collector = 'a', floor = ENDED_AT, hasElement = false }): boolean {
    const { replica, origin } = ReplicaBench.ready('a')
    const floors = new FloorsRaised()
    const removal = liveEntry(shardPrefixOf('k', ''), 30, origin, new Uint8Array(), 0, REMOVED)
    floors.logged(collector, { kind: 'earlyFloor', ...collectionUpTo(floor) }, replica)
    if (hasElement) replica.coverage.noteWrite(ELEMENT.origin, ELEMENT.time)
    floors.logged('a', { kind: 'write', origin, upTo: removal.time, entries: [removal] }, replica)
    return floors.isUnmarkedAheadOf(removal, { origin, time: 15 }, ELEMENT, ENDED_AT)
  }

  it('may outlive the value if that node has collected early', () => {
    expect(mayOutlive({})).toBe(true)
  })

  it.each([{ collector: 'c' }, { floor: ENDED_AT - 1 }, { hasElement: true }])('must not with %o', (facts) => {
    expect(mayOutlive(facts)).toBe(false)
  })
})

describe('an almost empty cache that collects a tombstone ahead of its commit', () => {
  function mayReviveValue(chargedBytes: number): boolean {
    const { replica } = ReplicaBench.ready('a', { replica: { memoryBytesMax: 100_000, evictPrefixes: ['k'] } })
    vi.spyOn(replica.memory.transfers, 'chargedBytes', 'get').mockReturnValue(chargedBytes)
    const floors = new FloorsRaised()
    floors.logged('a', { kind: 'cacheFloor', ...collectionUpTo(30), cachePrefixes: ['k'] }, replica)
    const value = { origin: 'b/1/0/aaaaaaaaaa', time: 10 }
    const tombstone = { key: 'k', origin: 'c/1/0/cccccccccc', time: 20 }
    return floors.isCollectedUncovered(value, tombstone, tombstone.time, new Set(['a']))
  }

  it('may revive an older value if transfers fill its memory', () => {
    expect(mayReviveValue(90_000)).toBe(true)
  })

  it('must not revive it otherwise', () => {
    expect(mayReviveValue(0)).toBe(false)
  })
})
