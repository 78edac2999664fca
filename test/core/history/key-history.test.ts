/** A write has its revision in the same log record, or a gap says that it has none. The history refuses no write. */

import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { gapReport } from '../../../src/core/history/gap-report.ts'
import { OwnManifest } from '../../../src/core/history/own-manifest.ts'
import {
  ABSENT,
  decodeRevision,
  encodeRevision,
  type Revision,
  revisionKeyOf,
} from '../../../src/core/history/revision.ts'
import { liveEntry } from '../../../src/core/model/entry.ts'
import { GAP_REPORTS, isRevisionKey, MANIFESTS } from '../../../src/core/model/history-key.ts'
import { HLC_MAX } from '../../../src/core/model/hybrid-clock.ts'
import { checkKey } from '../../../src/core/model/key.ts'
import type { Change } from '../../../src/core/model/write-request.ts'
import type { ReplicaOptions } from '../../../src/core/protocol/options.ts'
import { deliverAll, linkAll, ReplicaBench, runHeartbeats, unlinkAll } from '../replica-bench.ts'

const recording = (name = 'a', more: Partial<ReplicaOptions> = {}) =>
  ReplicaBench.ready(name, { replica: { historyPrefixes: ['shop/'], ...more } })
const put = (key: string, text: string): Change => ({ kind: 'put', key, value: Buffer.from(text) })
const causes = ({ replica }: ReplicaBench, prefix = 'shop/') =>
  gapReport(replica, prefix).gaps.map(({ cause }) => cause)

function revisions({ replica }: ReplicaBench): Revision[] {
  const stored = replica.store.all().filter(({ key }) => isRevisionKey(key))
  const all = stored.flatMap(({ value, origin }) => (value && decodeRevision(value, origin)) ?? [])
  return all.sort((one, other) => one.version.time - other.version.time)
}
const changes = (node: ReplicaBench) =>
  revisions(node).map(({ key, before, after }) => `${key} ${Buffer.from(before.value)}>${Buffer.from(after.value)}`)

describe('a revision', () => {
  const sample: Revision = {
    key: 'k',
    version: { time: 9, origin: 'a/1/1/abcdefghij' },
    atMs: 5,
    by: 'ada',
    before: { kind: 'counter', value: Uint8Array.of(55), expiresAt: 8 },
    after: ABSENT,
    replacedTime: 3,
    isAgreed: false,
    isRevert: true,
    isMovedIn: false,
  }

  it('has the documented key and bytes', () => {
    expect(revisionKeyOf(sample)).toBe('\u{10ffff}\0\u0001hrk\0\u00012gosa7pa2gmabcdefghij')
    expect(Buffer.from(encodeRevision(sample)).toString()).toBe(
      '\u0001["k",9,5,"ada",3,2,["counter",1,8],["absent",0,0]]\n7',
    )
  })

  it('keeps any key, name and bytes, under a valid key', async () => {
    const text = fc.string({
      unit: fc.constantFrom('a', '\0', '\n', '"', '\u{10ffff}'),
      minLength: 1,
      maxLength: 256,
      size: 'max',
    })
    await fc.assert(
      fc.property(text, text, fc.uint8Array(), (key, by, value) => {
        const revision: Revision = { ...sample, key, by, after: { kind: 'plain', value, expiresAt: undefined } }
        checkKey(revisionKeyOf(revision))
        expect(decodeRevision(encodeRevision(revision), sample.version.origin)).toEqual(revision)
      }),
    )
  })

  it('is written for puts and deletes under the prefixes only', () => {
    const a = recording()
    a.write('shop/k', '1')
    a.write('other', '1')
    a.write('shop/k', undefined, 60_000)
    a.change({ kind: 'add', key: 'shop/n', element: '', by: 5 })
    a.writeAll([put('shop/k', '2'), put('shop/k', '3'), { kind: 'delete', key: 'shop/n' }])
    expect(changes(a)).toEqual(['shop/k >1', 'shop/k 1>3', 'shop/n 5>'])
    expect(a.replica.values.keyCount.total).toBe(2)
    expect(causes(a)).toEqual([])
  })

  it('is not written for a retry or a refusal', () => {
    const a = recording()
    const options = { idempotencyKey: { client: 'c', request: 1 } }
    a.writeAll([put('shop/k', '1')], options)
    a.write('shop/k', '2')
    a.writeAll([put('shop/k', '1')], options)
    a.writeAll([{ ...put('shop/k', '3'), ifVersion: null }])
    expect(changes(a)).toEqual(['shop/k >1', 'shop/k 1>2'])
  })

  it('is written for an unchanged value too', () => {
    const a = recording()
    for (const _ of [1, 2]) a.write('shop/k', '1')
    expect(changes(a)).toEqual(['shop/k >1', 'shop/k 1>1'])
  })

  it('is written for a restored counter even on a full disk', () => {
    const a = recording()
    const total: Change = { kind: 'put', key: 'shop/n', value: Buffer.from('5'), isRevert: true }
    a.writeAll([total, { kind: 'add', key: 'shop/n', element: '', by: 0 }], { usesDiskReserve: true })
    expect(changes(a)).toEqual(['shop/n >5'])
  })

  it('gets no timestamp beyond the maximum', () => {
    const a = recording()
    a.replica.store.apply(liveEntry('shop/k', HLC_MAX - 1, sample.version.origin, Uint8Array.of(1)))
    a.write('shop/k', '1')
    expect(a.replica.store.newestTime).toBeLessThanOrEqual(HLC_MAX)
  })

  it('splits no transaction, however large the replaced values are', () => {
    const a = recording()
    const keys = Array.from({ length: 15 }, (_, at) => `shop/${at}`)
    for (const key of keys) a.write(key, 'a'.repeat(2 ** 20))
    const before = a.records.length
    for (const [op, key] of keys.entries())
      a.step({ kind: 'write', op, changes: [put(key, 'b'.repeat(2 ** 20))], options: { isLaterPart: op > 0 } })
    a.endTurn()
    expect(a.records.slice(before).map(({ kind }) => kind)).toEqual(['write'])
    expect(causes(a)).toEqual(['batch'])
  })
})

describe('the manifest of a run', () => {
  const writeCountOf = ({ records }: ReplicaBench): number =>
    records
      .flatMap((record) => (record.kind === 'write' ? record.entries : []))
      .filter(({ key }) => key.startsWith(MANIFESTS)).length

  it('is written once for many writes, and again before a revision would outlive it', () => {
    const a = recording('a', { historyKeepMs: 60_000 })
    for (let at = 0; at < 20; at++) {
      a.write('shop/k', String(at))
      a.advance(1_000)
    }
    expect(writeCountOf(a)).toBe(1)
    a.advance(60_000)
    a.write('shop/k', 'late')
    expect(writeCountOf(a)).toBe(2)
  })

  it('leaves the reserve of a full disk to deletes, and is written when there is space again', () => {
    const a = recording()
    a.step({ kind: 'tick', isDiskFull: true })
    a.writeAll([{ kind: 'delete', key: 'other' }], { usesDiskReserve: true })
    a.step({ kind: 'tick', isDiskFull: true })
    expect(writeCountOf(a)).toBe(0)
    a.step({ kind: 'tick', isDiskFull: false })
    expect(writeCountOf(a)).toBe(1)
  })
})

it('a node offers room for the revisions of a revert only while its disk has space', () => {
  const a = recording()
  const roomBytesWith = (isDiskFull: boolean): number => {
    a.step({ kind: 'tick', isDiskFull })
    let report = ''
    a.replica.history.walk({ gte: GAP_REPORTS }, false, ({ value }) => {
      report = Buffer.from(value ?? []).toString()
      return false
    })
    return JSON.parse(report).revertRoomBytes
  }
  expect(roomBytesWith(true)).toBe(0)
  expect(roomBytesWith(false)).toBeGreaterThan(0)
})

it('the largest batch shares one record with its revisions', () => {
  const large = 'v'.repeat(2 ** 20)
  const a = recording()
  const recordsBefore = a.records.length
  a.writeAll(Array.from({ length: 16 }, (_, at) => [put(`shop/${at}`, '1'), put(`other/${at}`, large)]).flat())
  expect(revisions(a)).toHaveLength(16)
  expect(a.records.slice(recordsBefore).filter(({ kind }) => kind === 'write')).toHaveLength(1)
})

describe('with a memory limit', () => {
  const memoryBytesMax = 400_000

  it('a hot key displaces the oldest revisions, and recording continues', () => {
    const a = recording('a', { memoryBytesMax })
    for (let at = 0; at < 600; at++) {
      a.write('shop/hot/k', String(at))
      if (at % 20 === 0) runHeartbeats(1, a)
    }
    a.write('shop/price/k', '1')
    expect(changes(a).slice(-2)).toEqual(['shop/hot/k 598>599', 'shop/price/k >1'])
    expect(a.replica.history.report?.bytes).toBeLessThanOrEqual(memoryBytesMax / 8)
    expect(causes(a)).toEqual(['dropped'])
    expect(causes(a, 'shop/price/')).toEqual([])
  })

  it('a small history survives a writer that fills the store under another prefix', () => {
    const a = recording('a', { memoryBytesMax })
    for (const text of '12345') a.write('shop/k', text)
    for (let at = 0; a.refusals.length === 0; at++) a.write(`other/${at}`, 'v'.repeat(1_000))
    runHeartbeats(2, a)
    expect(changes(a)).toHaveLength(5)
  })

  /** The tombstones of dropped revisions then pile up. */
  function floodedWithoutMember(historyPrefixes: string[]) {
    const [a, b] = [recording('a', { memoryBytesMax, historyPrefixes }), recording('b')]
    linkAll(a, b)
    deliverAll(a, b)
    unlinkAll(a, b)
    runHeartbeats(10, a)
    for (let at = 0; at < 1_000; at++) a.write('shop/hot/k', String(at))
    return a
  }

  it('other keys are recorded beside a hot key while a member is absent', () => {
    const a = floodedWithoutMember(['shop/'])
    a.write('shop/price/k', '1')
    expect(changes(a).at(-1)).toBe('shop/price/k >1')
    expect(causes(a, 'shop/price/')).toEqual(['unreceived'])
  })

  it('a node then still stores as much data as without a history', () => {
    const capacity = (historyPrefixes: string[]) => {
      const a = floodedWithoutMember(historyPrefixes)
      for (let at = 0; a.refusals.length === 0; at++) {
        a.write(`shop/${at}`, 'v'.repeat(1_000))
        if (at % 20 === 0) runHeartbeats(1, a)
      }
      return a.replica.values.keyCount.total
    }
    // The manifest takes the place of one key.
    expect(capacity(['shop/'])).toBeGreaterThanOrEqual(capacity([]) - 1)
  })
})

describe('a gap is reported', () => {
  it('for a delete on a full disk, also after a restart', () => {
    const a = recording()
    a.write('shop/k', '1')
    a.writeAll([{ kind: 'delete', key: 'shop/k' }], { usesDiskReserve: true })
    expect(changes(a)).toEqual(['shop/k >1'])
    expect(causes(ReplicaBench.ready('a', { log: a.records }))).toEqual(['disk'])
  })

  it('for an erasure, without the name of the key', () => {
    const a = recording()
    a.write('shop/zoe/address', '1')
    a.writeAll(revisions(a).map((revision) => ({ kind: 'delete', key: revisionKeyOf(revision) })))
    expect(gapReport(a.replica, 'shop/').gaps).toMatchObject([{ cause: 'erased', prefix: 'shop/' }])
  })

  it('for a node without the option, but not for one that has written only other keys', () => {
    const nodes = [recording('a'), recording('b'), ReplicaBench.ready('c')] as const
    linkAll(...nodes)
    for (const node of nodes) node.write('other', node.name)
    runHeartbeats(2, ...nodes)
    expect(gapReport(nodes[0].replica, '').gaps).toMatchObject([{ cause: 'unrecorded', node: 'c' }])
  })

  it('for the time whose revisions have expired', () => {
    const a = recording('a', { historyKeepMs: 5_000 })
    a.write('shop/k', '1')
    runHeartbeats(7, a)
    expect(causes(a)).toEqual(['expired'])
  })

  it('for every skipped write, in a manifest of bounded size', async () => {
    const { origin, options } = recording().replica
    const skips = fc.array(fc.tuple(fc.constantFrom('a/b/c', 'a/d', 'e'), fc.nat(10 ** 7)), {
      minLength: 1,
      size: 'medium',
    })
    await fc.assert(
      fc.property(skips, (all) => {
        const manifest = new OwnManifest(origin, options)
        for (const [key, atMs] of all) manifest.noteSkipped('memory', key, atMs)
        const [{ value }] = manifest.takeChanges() as unknown as [{ value: Uint8Array }]
        const gaps: { prefix: string; fromMs: number; toMs: number }[] = JSON.parse(String(Buffer.from(value))).gaps
        expect(gaps.length).toBeLessThanOrEqual(16)
        for (const [key, atMs] of all)
          expect(
            gaps.some(({ prefix, fromMs, toMs }) => key.startsWith(prefix) && fromMs <= atMs && atMs <= toMs),
          ).toBe(true)
      }),
    )
  })
})
