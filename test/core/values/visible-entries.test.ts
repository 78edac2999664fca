/** Readers see each merged value as one entry among the plain ones, however its internal entries change. */

import { isUtf8 } from 'node:buffer'
import * as fc from 'fast-check'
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
  replica.values.visible.walk(range, reverse, ({ key }) => keys.push(key) > 0)
  return keys
}

it('merged values are listed in key order, even next to client keys that start with U+10FFFF', () => {
  const node = ReplicaBench.ready('a')
  node.write('b', '1')
  node.write('\u{10ffff}x', '1')
  node.change(add('a'), add('c', 'fx'), add('c', 'fy'), add('b'))
  expect(keysOf(node)).toEqual(['a', 'b', 'c', '\u{10ffff}x'])
  expect(keysOf(node, {}, true)).toEqual(['\u{10ffff}x', 'c', 'b', 'a'])
  expect(keysOf(node, { gt: 'a', lte: 'c' })).toEqual(['b', 'c'])
  expect(keysOf(node, { lt: '\u{10ffff}\u{10ffff}' })).toHaveLength(4)
})

it('a scan of elements distinguishes a sum from a field with the same bytes', () => {
  const node = ReplicaBench.ready('a')
  node.change(add('m', 'fa'), { kind: 'putElement', key: 'm', element: 'fb', value: Buffer.from('1') })
  const priors: number[] = []
  node.replica.values.visible.walk(prefixRange(elementKeyOf('m', 'f')), false, ({ prior }) => priors.push(prior) > 0)
  expect(priors).toEqual([1, 0])
})

it('watchers of elements see a removal as a delete, not as an expiry', () => {
  const node = ReplicaBench.ready('a')
  node.change(add('m', 'fa'))
  const { origin, values } = node.replica
  const key = elementKeyOf('m', 'fb')
  expect(values.events.ofStep([tombstone(key, 5, origin, 0, 0)], (wanted) => wanted !== 'm')).toEqual([
    tombstone(key, 5, origin),
  ])
})

it('an open scan does not see later changes of merged values, including additions to a plain number', () => {
  const node = ReplicaBench.ready('a')
  for (const key of ['a', 'b', 'c']) node.write(key, '7')
  const { store, values } = node.replica
  const view = {
    range: {},
    reverse: false,
    tombstones: false,
    atMs: 0,
    view: { shownKeyOf, composedAt: values.visible.merged },
  }
  const scan = store.scanSnapshots.open((range, visit, skip) => values.visible.walk(range, false, visit, skip), view)
  const limits = { limit: 1, bytesMax: 1_000 }
  scan.next(limits, 0)
  node.change(add('b'), add('c'), add('d'))
  const rest: Entry[] = [...scan.next(limits, 0).entries, ...scan.next({ ...limits, limit: 9 }, 0).entries]
  expect(rest.map(({ key, value }) => [key, Buffer.from(value ?? []).toString()])).toEqual([
    ['b', '7'],
    ['c', '7'],
  ])
})

it('watchers see the delete of a value whose last entry is already gone', () => {
  const node = ReplicaBench.ready('a')
  node.change(add('c'))
  const { origin, values } = node.replica
  const isKey = (key: string): boolean => key.length === 1
  expect(values.events.ofStep([tombstone(elementKeyOf('m', 'fx'), 5, origin)], isKey)).toMatchObject([
    { kind: 'tombstone', key: 'm' },
  ])
})

it('the event of a plain key is unchanged, even if a later write follows in the same step', () => {
  const node = ReplicaBench.ready('a')
  node.change(add('c'))
  node.write('k', 'later')
  const { origin, values } = node.replica
  const former = tombstone('k', 5, origin)
  expect(values.events.sinceCursor([former])).toEqual([former])
  expect(values.events.ofStep([tombstone(elementKeyOf('k', 'fx'), 5, origin)], (key) => key === 'k')).toMatchObject([
    { kind: 'live', key: 'k' },
  ])
})

it('invalid UTF-8 is rendered as U+FFFD, so that any JSON parser accepts it', () => {
  const node = ReplicaBench.ready('a')
  node.change({ kind: 'putElement', key: 'm', value: Buffer.from('M\xfcller \xac\xed', 'latin1'), element: 'fx' })
  const { value } = node.replica.values.visible.merged('m') ?? {}
  expect(Buffer.from(value ?? []).toString()).toBe('{"x":"M\ufffdller \ufffd\ufffd"}')
})

it('valid UTF-8 is preserved, and each invalid byte becomes one U+FFFD', async () => {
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
  await fc.assert(
    fc.property(fc.array(edges, { maxLength: 200, size: 'max' }), (bytes) => {
      expect(JSON.parse(fieldJson(Uint8Array.from(bytes)))).toBe(expected(Buffer.from(bytes)))
    }),
  )
})
