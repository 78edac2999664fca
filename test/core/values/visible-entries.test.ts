/** Readers find each merged value as one entry among the plain ones, whatever becomes of its parts. */

import { isUtf8 } from 'node:buffer'
import fc from 'fast-check'
import { expect, it } from 'vitest'
import { type Entry, tombstone } from '../../../src/core/model/entry.ts'
import { elementKeyOf, shownKeyOf } from '../../../src/core/model/hidden-key.ts'
import { prefixRange } from '../../../src/core/model/key-range.ts'
import type { Change } from '../../../src/core/model/write-request.ts'
import { fieldJson } from '../../../src/core/values/value-json.ts'
import { ReplicaBench } from '../replica-bench.ts'

const add = (key: string, element = ''): Change => ({ kind: 'add', key, element, by: 1 })

function keysOf({ replica }: ReplicaBench, range = {}, reverse = false): string[] {
  const keys: string[] = []
  replica.visible.walk(range, reverse, ({ key }) => keys.push(key) > 0)
  return keys
}

it('stand in key order, beside keys of clients that begin as hidden ones do', () => {
  const node = ReplicaBench.ready('a')
  node.write('b', '1')
  node.write('\u{10ffff}x', '1')
  node.change(add('a'), add('c', 'fx'), add('c', 'fy'), add('b'))
  expect(keysOf(node)).toEqual(['a', 'b', 'c', '\u{10ffff}x'])
  expect(keysOf(node, {}, true)).toEqual(['\u{10ffff}x', 'c', 'b', 'a'])
  expect(keysOf(node, { gt: 'a', lte: 'c' })).toEqual(['b', 'c'])
  expect(keysOf(node, { lt: '\u{10ffff}\u{10ffff}' })).toHaveLength(4)
})

it('tell a sum from a field with the same bytes, in the range of their elements', () => {
  const node = ReplicaBench.ready('a')
  node.change(add('m', 'fa'), { kind: 'putElement', key: 'm', element: 'fb', value: Buffer.from('1') })
  const priors: number[] = []
  node.replica.visible.walk(prefixRange(elementKeyOf('m', 'f')), false, ({ prior }) => priors.push(prior) > 0)
  expect(priors).toEqual([1, 0])
})

it('tell watchers of elements that a removed element has not expired', () => {
  const node = ReplicaBench.ready('a')
  node.change(add('m', 'fa'))
  const { origin, events } = node.replica
  const key = elementKeyOf('m', 'fb')
  expect(events.ofStep([tombstone(key, 5, origin, 0, 0)], (wanted) => wanted !== 'm')).toEqual([
    tombstone(key, 5, origin),
  ])
})

it('stay in an open scan as they were, also a number to which somebody adds', () => {
  const node = ReplicaBench.ready('a')
  for (const key of ['a', 'b', 'c']) node.write(key, '7')
  const { store, visible } = node.replica
  const view = {
    range: {},
    reverse: false,
    tombstones: false,
    atMs: 0,
    view: { shownKeyOf, composedAt: visible.merged },
  }
  const scan = store.scanSnapshots.open((range, visit) => visible.walk(range, false, visit), view)
  const limits = { limit: 1, bytesMax: 1_000 }
  scan.next(limits, 0)
  node.change(add('b'), add('c'), add('d'))
  const rest: Entry[] = [...scan.next(limits, 0).entries, ...scan.next({ ...limits, limit: 9 }, 0).entries]
  expect(rest.map(({ key, value }) => [key, Buffer.from(value ?? []).toString()])).toEqual([
    ['b', '7'],
    ['c', '7'],
  ])
})

it('tell watchers of the end of a value whose last part has gone already', () => {
  const node = ReplicaBench.ready('a')
  node.change(add('c'))
  const { origin, events } = node.replica
  const isKey = (key: string): boolean => key.length === 1
  expect(events.ofStep([tombstone(elementKeyOf('m', 'fx'), 5, origin)], isKey)).toMatchObject([
    { kind: 'tombstone', key: 'm' },
  ])
})

it('do not change the events of plain keys, also if a later write has followed in the same step', () => {
  const node = ReplicaBench.ready('a')
  node.change(add('c'))
  node.write('k', 'later')
  const { origin, events } = node.replica
  const former = tombstone('k', 5, origin)
  expect(events.sinceCursor([former])).toEqual([former])
  expect(events.ofStep([tombstone(elementKeyOf('k', 'fx'), 5, origin)], (key) => key === 'k')).toMatchObject([
    { kind: 'live', key: 'k' },
  ])
})

it('show bytes that are no UTF-8 as U+FFFD, so that every reader of JSON takes them', () => {
  const node = ReplicaBench.ready('a')
  node.change({ kind: 'putElement', key: 'm', value: Buffer.from('M\xfcller \xac\xed', 'latin1'), element: 'fx' })
  const { value } = node.replica.visible.merged('m') ?? {}
  expect(Buffer.from(value ?? []).toString()).toBe('{"x":"M\ufffdller \ufffd\ufffd"}')
})

it('show each letter of UTF-8, and one U+FFFD for each other byte', () => {
  const edges = fc.constantFrom(
    0x41,
    0x80,
    0x8f,
    0x90,
    0x9f,
    0xa0,
    0xbf,
    0xc1,
    0xc2,
    0xe0,
    0xed,
    0xef,
    0xf0,
    0xf4,
    0xf5,
  )
  const expected = (bytes: Buffer): string => {
    if (bytes.length === 0) return ''
    const length = [1, 2, 3, 4].find((end) => isUtf8(bytes.subarray(0, end)))
    return (length === undefined ? '\ufffd' : bytes.toString('utf8', 0, length)) + expected(bytes.subarray(length ?? 1))
  }
  fc.assert(
    fc.property(fc.array(edges, { maxLength: 200, size: 'max' }), (bytes) => {
      expect(JSON.parse(fieldJson(Uint8Array.from(bytes)))).toBe(expected(Buffer.from(bytes)))
    }),
  )
})
