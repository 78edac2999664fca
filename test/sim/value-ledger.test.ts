/** A node at its memory limit shows entries of a reconciliation before its version vector covers them, and may remove them. */

import { expect, it } from 'vitest'
import { type MadeOperation, placeOf, ValueLedger } from '../../sim/oracle/value-ledger.ts'
import { liveEntry, tombstone, type Version } from '../../src/core/model/entry.ts'

const ADDER = 'n1/1/7mz4fuhbsw/qnmdkkebr3'
const REMOVER = 'n2/1/7mz4fuhbsw/abcdefghij'
/** A hybrid timestamp later than the start of both runs. */
const TIME = 2 ** 52

function operation(step: number, origin: string, fields: Partial<MadeOperation>): MadeOperation {
  return {
    how: 'add',
    isPlain: false,
    key: 'h',
    element: 'fa',
    number: 0,
    time: 0,
    role: 'change',
    madeMs: 0,
    request: step,
    ttlMs: undefined,
    version: { origin, time: TIME + step },
    writes: new Map(),
    plain: undefined,
    seen: new Map(),
    seenAhead: new Map(),
    marker: undefined,
    begins: false,
    followsEnd: false,
    slowestClockMs: 0,
    slowestWallMs: 0,
    clockMs: 0,
    found: [],
    ...fields,
  }
}

/** One node adds 4 and then 9. Another one shows only the 4, ahead of its version vector, and removes it. */
function totalAfter(removal: Partial<MadeOperation>): number | undefined {
  const ledger = new ValueLedger()
  const shown = operation(1, ADDER, { number: 4 })
  ledger.made([shown])
  ledger.made([operation(2, ADDER, { number: 9 })])
  ledger.made([operation(3, REMOVER, { seenAhead: new Map([[placeOf(shown), shown.version]]), ...removal })])
  return ledger.expected('h', 'fa', () => true)
}

it('expects a removal to cover exactly the additions that were visible ahead of the version vector', () => {
  expect(totalAfter({ how: 'remove' })).toBe(9)
})

it('expects the same of a delete that writes a marker', () => {
  expect(totalAfter({ how: 'delete', element: '', marker: tombstone('marker', TIME + 3, REMOVER) })).toBe(9)
})

const CONTENT = liveEntry('h', TIME + 1, ADDER, Buffer.from('46'))

/** One node sets a counter to 46, and another one deletes it. */
function totalAfterDelete(knowledge: Partial<MadeOperation>, outlived?: Version): number | undefined {
  const ledger = new ValueLedger()
  const plain = tombstone('h', TIME + 2, REMOVER)
  ledger.made([operation(1, ADDER, { how: 'set', element: '', number: 46, plain: CONTENT })])
  ledger.made([operation(2, REMOVER, { how: 'delete', element: '', plain, ...knowledge })])
  return ledger.expected('h', '', () => true, outlived)
}

it('lets content that was deleted ahead of the version vector return only under a documented exception', () => {
  const seenAhead = new Map([['h', CONTENT]])
  expect(totalAfterDelete({ seenAhead })).toBeUndefined()
  expect(totalAfterDelete({ seenAhead }, CONTENT)).toBe(46)
})

it('never lets content return that the version vector of its delete covered', () => {
  expect(totalAfterDelete({ seen: new Map([[ADDER, CONTENT.time]]) }, CONTENT)).toBeUndefined()
})
