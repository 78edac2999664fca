/** The rule `whole`: a call has one log record, or is refused. */

import { expect, it } from 'vitest'
import { inBatches } from '../../../src/core/model/batch-size.ts'
import type { Change } from '../../../src/core/model/write-request.ts'
import { ReplicaBench } from '../replica-bench.ts'

const MIB = 2 ** 20
const put = (key: string, bytes: number): Change => ({ kind: 'put', key, value: new Uint8Array(bytes) })
const puts = (count: number): Change[] => Array.from({ length: count }, (_, at) => put(`k${at}`, MIB))

function recordSizes({ records }: ReplicaBench): readonly number[] {
  return records.flatMap((record) => (record.kind === 'write' ? [record.entries.length] : []))
}

function writeParts(node: ReplicaBench, parts: readonly Change[]): void {
  for (const [at, part] of parts.entries())
    node.step({ kind: 'write', op: 100 + at, changes: [part], options: { isLaterPart: at > 0 } })
}

it('refuses a batch that exceeds one record, and writes nothing', () => {
  const a = ReplicaBench.ready('a')
  a.writeAll(puts(18))
  expect(a.refusals).toMatchObject([{ code: 'ERR_BATCH_TOO_LARGE' }])
  expect(recordSizes(a)).toEqual([])
})

it('measures keys in bytes, not in characters', () => {
  const a = ReplicaBench.ready('a')
  const deletes = Array.from({ length: 2_000 }, (_, at): Change => ({ kind: 'delete', key: '語'.repeat(300) + at }))
  a.writeAll([...puts(16), ...deletes])
  expect(a.refusals).toMatchObject([{ code: 'ERR_BATCH_TOO_LARGE' }])
})

it('accepts the largest value', () => {
  const a = ReplicaBench.ready('a')
  a.writeAll([put('k'.repeat(1_024), 16 * MIB)])
  expect(recordSizes(a)).toEqual([1])
})

it.each<Change>([
  { kind: 'delete', key: 'map' },
  { kind: 'touch', key: 'map', ttlMs: 60_000 },
])('accepts the $kind of one value that is larger than a record', (change) => {
  const a = ReplicaBench.ready('a')
  for (let at = 0; at < 20; at++)
    a.change({ kind: 'putElement', key: 'map', element: `f${at}`, value: new Uint8Array(MIB) })
  a.change(change)
  expect(a.refusals).toEqual([])
})

it('does not split a transaction because of an earlier call in its turn', () => {
  const a = ReplicaBench.ready('a')
  a.step({ kind: 'write', op: 1, changes: [put('earlier', 200_000)] })
  writeParts(a, [...puts(16), put('almost full', MIB - 1_000), put('last', 1)])
  a.endTurn()
  expect(recordSizes(a)).toEqual([1, 18])
})

it('refuses all parts after the one that exceeds the record', () => {
  const a = ReplicaBench.ready('a')
  writeParts(a, [...puts(17), { kind: 'delete', key: 'source' }])
  a.endTurn()
  expect(a.refusals.map(({ op }) => op)).toEqual([116, 117])
})

it("divides the node's own changes, which need not be atomic", () => {
  const changes = puts(18).filter((change) => change.kind === 'put')
  expect(inBatches(changes).map(({ length }) => length)).toEqual([16, 2])
})
