/** Each further rewrite of a value within one write is charged, for as long as the value has entries to rewrite. */

import { expect, it } from 'vitest'
import type { Change } from '../../../src/core/model/write-request.ts'
import { ELEMENT_WRITE_BYTES } from '../../../src/core/values/element-cost.ts'
import { ReplicaBench } from '../replica-bench.ts'

const key = 'k'
const ELEMENTS = Array.from({ length: 20 }, (_, at) => `f${at}`)
const FIELDS = ELEMENTS.map((element): Change => ({ kind: 'putElement', key, element, value: Buffer.from('1') }))
const COUNTED = ELEMENTS.map((element): Change => ({ kind: 'add', key, element, by: 1 }))
const TOUCH: Change = { kind: 'touch', key, ttlMs: 60_000 }
const DELETE: Change = { kind: 'delete', key }

const estimateOf = (changes: readonly Change[]): number =>
  ReplicaBench.ready('a').replica.values.rewriteCost.bytesOf(changes, false) / ELEMENT_WRITE_BYTES

it.each([
  ['fields', 'touched', FIELDS, TOUCH],
  ['counted fields', 'touched', COUNTED, TOUCH],
  ['counted fields', 'deleted', COUNTED, DELETE],
])('covers all entries if new %s are %s again and again', (_, __, creation, whole) => {
  const node = ReplicaBench.ready('a')
  const changes = [...creation, ...Array.from({ length: 10 }, () => whole)]
  const computed = node.replica.values.compute(changes, { wallMs: node.wallMs, monoMs: 0 }, false)
  // The request is charged for its own changes, which covers one rewrite of each.
  expect(computed.changes.length).toBeLessThanOrEqual(estimateOf(changes) + 2 * changes.length)
})

it('charges nothing for fields that the write has already deleted', () => {
  expect(estimateOf([...FIELDS, DELETE, TOUCH, DELETE])).toBe(0)
})
