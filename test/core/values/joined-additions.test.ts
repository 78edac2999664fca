/** Additions to one counter in one turn each return their own total, and a single write applies all but the first. */

import { describe, expect, it } from 'vitest'
import type { Change, WriteRequestOptions } from '../../../src/core/model/write-request.ts'
import { readCounter } from '../../../src/core/values/counter.ts'
import { cluster } from '../clusters.ts'
import { deliverAll, type ReplicaBench } from '../replica-bench.ts'

const add = (by = 1, key = 'n'): Change => ({ kind: 'add', key, element: '', by })

/** Steps the writes in one turn, as calls 101, 102 and so on. Returns the results of each. */
function inOneTurn(node: ReplicaBench, ...writes: readonly (readonly [Change, WriteRequestOptions?])[]): unknown[] {
  for (const [i, [change, options]] of writes.entries())
    node.step({ kind: 'write', op: 101 + i, changes: [change], options })
  node.step({ kind: 'turn' })
  node.sync()
  return writes.map((_, i) => node.replies.findLast(({ op }) => op === 101 + i)?.results)
}

const total = (node: ReplicaBench, key = 'n'): number => readCounter(node.value(key).element('')).total

describe('additions of one turn', () => {
  it('each return their own total, and need only two writes', () => {
    const [a, b] = cluster(['a', 'b'] as const)
    const before = a.records.length
    expect(inOneTurn(a, [add()], [add(5)], [add(-2)], [add()])).toEqual([[1], [6], [4], [5]])
    expect(a.records.slice(before).flatMap((record) => (record.kind === 'write' ? record.entries : []))).toHaveLength(2)
    deliverAll(a, b)
    expect(total(a)).toBe(5)
    expect(total(b)).toBe(5)
  })

  it('are applied before any other write of the turn, and are coalesced again after it', () => {
    const [a] = cluster(['a', 'b'] as const)
    const reset = { kind: 'delete', key: 'n' } as const
    expect(inOneTurn(a, [add()], [add()], [reset], [add()], [add()])).toEqual([[1], [2], [true], [1], [2]])
    expect(total(a)).toBe(2)
  })

  it('count once if a client repeats one in the same turn or later', () => {
    const [a, b] = cluster(['a', 'b'] as const)
    const first = { idempotencyKey: { client: 'c', request: 1 } }
    const retry = { ...first, triedForMs: 5 }
    expect(inOneTurn(a, [add()], [add(), first], [add(), retry], [add()])).toEqual([[1], [2], [2], [3]])
    deliverAll(a, b)
    expect(inOneTurn(b, [add(), retry])).toEqual([[3]])
    expect(total(a)).toBe(3)
    expect(total(b)).toBe(3)
  })

  it('are not coalesced if they have idempotency keys', () => {
    const [a, b] = cluster(['a', 'b'] as const)
    const calls = [1, 2, 3].map((request) => [add(), { idempotencyKey: { client: 'c', request } }] as const)
    const before = a.records.length
    expect(inOneTurn(a, [add()], ...calls)).toEqual([[1], [2], [3], [4]])
    expect(a.records.slice(before).flatMap((record) => (record.kind === 'write' ? record.entries : []))).toHaveLength(4)
    deliverAll(a, b)
    expect(total(b)).toBe(4)
  })

  it('never overflow the safe integers', () => {
    const [a] = cluster(['a', 'b'] as const)
    const most = Number.MAX_SAFE_INTEGER
    expect(inOneTurn(a, [add(-most)], [add(most)], [add(most - 1)])).toEqual([[-most], [0], [most - 1]])
    expect(total(a)).toBe(most - 1)
  })

  it('are visible to readers in the same turn', () => {
    const [a] = cluster(['a', 'b'] as const)
    for (const op of [101, 102, 103]) a.step({ kind: 'write', op, changes: [add()] })
    const { values } = a.replica
    expect(values.sumOf('n', '')).toBe(3)
    expect(values.joinedAdditions.isWaiting).toBe(true)
    a.step({ kind: 'turn' })
    expect(total(a)).toBe(3)
    expect(values.joinedAdditions.isWaiting).toBe(false)
  })

  it('are refused together if a peer has made the key a set meanwhile', () => {
    const [a, b] = cluster(['a', 'b'] as const)
    b.change({ kind: 'putElement', key: 'n', element: 'mada', value: new Uint8Array(0) })
    for (const op of [101, 102]) a.step({ kind: 'write', op, changes: [add()] })
    b.advance(10)
    deliverAll(b, a)
    a.step({ kind: 'turn' })
    a.sync()
    const answered = [...a.replies, ...a.refusals].map(({ op }) => op).filter((op) => op > 100)
    expect(answered.toSorted()).toEqual([101, 102])
    expect(a.refusals).toEqual([{ op: 102, code: 'ERR_INVALID_ARGUMENT' }])
  })
})
