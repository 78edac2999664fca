/** A full cache merges entries before their transfer commits. It may then collect them, or send them to other nodes. */

import { describe, expect, it, vi } from 'vitest'
import type { SimNode } from '../../sim/cluster/sim-node.ts'
import { Ledger } from '../../sim/oracle/ledger.ts'
import { collectionUpTo } from '../../src/core/model/collection.ts'
import { collectableFrom, type Entry, liveEntry, tombstone } from '../../src/core/model/entry.ts'
import { unixMsFromHlc } from '../../src/core/model/hybrid-clock.ts'
import { nameOf } from '../../src/core/model/origin.ts'
import type { LogRecord } from '../../src/core/protocol/log-record.ts'
import type { Effect, Input } from '../../src/core/protocol/step.ts'
import { ReplicaBench } from '../core/replica-bench.ts'

const LIMIT_BYTES = 100_000
const SENDER = 'b/1/0/bbbbbbbbbb'
const LAGGING = 'c/1/0/cccccccccc'
const OLDER = liveEntry('k', 10, LAGGING, new Uint8Array(1))
const DELETION = tombstone('k', 20, SENDER)
const EXPIRING = liveEntry('k', 20, SENDER, new Uint8Array(1), 0, unixMsFromHlc(0) + 1_000)
const TOUCH = { ...OLDER, time: 30, renews: { origin: SENDER, time: EXPIRING.time } }

/** The node a is above its limit, and its version vector covers none of these writes. */
function fullCache(...writes: readonly Entry[]) {
  const ledger = new Ledger()
  for (const entry of writes) {
    const record = { kind: 'write', origin: entry.origin, upTo: entry.time, entries: [entry] } as const
    const author = { name: nameOf(entry.origin) } as SimNode
    ledger.stepped(author, { kind: 'turn' }, [{ kind: 'append', index: 0, record }], 0)
  }
  const { replica } = ReplicaBench.ready('a', { replica: { memoryBytesMax: LIMIT_BYTES, evictPrefixes: ['k'] } })
  const memoryBytes = vi.spyOn(replica.store, 'memoryBytes', 'get').mockReturnValue(1.1 * LIMIT_BYTES)
  const step = (input: object, ...effects: object[]): void => {
    ledger.shortages.stepped(replica, input as Input, effects as Effect[])
    ledger.stepped({ name: 'a', host: { replica } } as SimNode, input as Input, effects as Effect[], 0)
  }
  const log = (record: Partial<LogRecord>): void => step({ kind: 'turn' }, { kind: 'append', record })
  const mergeAhead = (entry: Entry): void => log({ kind: 'commit', exchange: 0, entries: [entry] })
  return { ledger, memoryBytes, step, log, mergeAhead }
}

describe.each([
  ['an older value survives a tombstone', DELETION, OLDER],
  ['a touch is lost with an expired value', EXPIRING, TOUCH],
])('%s', (_, garbage, lateWrite) => {
  function isExcused({ isMergedAhead = true, isCollected = true }): boolean {
    const { ledger, log, mergeAhead } = fullCache(garbage, lateWrite)
    if (isMergedAhead) mergeAhead(garbage)
    const floor = collectableFrom(garbage) - (isCollected ? 0 : 1)
    log({ kind: 'cacheFloor', ...collectionUpTo(floor), cachePrefixes: ['k'] })
    return ledger.isCornerCase('k', lateWrite)
  }

  it('if the cache has merged and collected that ahead of the commit', () => {
    expect(isExcused({})).toBe(true)
  })

  it.each([{ isMergedAhead: false }, { isCollected: false }])('but not with %j', (facts) => {
    expect(isExcused(facts)).toBe(false)
  })
})

describe('an uncovered delete that a node sends after its shortage has ended', () => {
  function nodesAhead({ isMergedAhead }: { isMergedAhead: boolean }): string[] {
    const { ledger, memoryBytes, step, mergeAhead } = fullCache(DELETION)
    if (isMergedAhead) mergeAhead(DELETION)
    memoryBytes.mockReturnValue(0)
    step({ kind: 'turn' })
    const pull = { kind: 'pull', exchange: 1, nextPiece: 0 }
    const piece = { kind: 'piece', exchange: 1, entries: [DELETION] }
    const message = { heartbeat: { origin: 'd/1/0/dddddddddd' }, body: pull }
    step({ kind: 'message', from: 'd', message }, { kind: 'send', to: ['d'], message: { body: piece } })
    return [...(ledger.shortages.nodesAheadWith(DELETION) ?? [])]
  }

  it('may be ahead at the requester too, if the sender had merged it during the shortage', () => {
    expect(nodesAhead({ isMergedAhead: true })).toEqual(['a', 'd'])
  })

  it('is not excused otherwise', () => {
    expect(nodesAhead({ isMergedAhead: false })).toEqual([])
  })
})
