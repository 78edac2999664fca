/** On the wire a change has no kind: its nil fields tell it. Released clients rely on each combination. */

import { expect, it } from 'vitest'
import { decodeClientFrame } from '../../src/wire/client/codec.ts'
import { packFrame } from '../../src/wire/encoding/frame-writer.ts'

const WRITE = 2
const value = Uint8Array.of(1)

it.each([
  [['k', value, 5, null], { kind: 'put', value, ttlMs: 5 }],
  [['k', null, null, []], { kind: 'delete', ifVersion: null }],
  [['k', null, 5, null], { kind: 'touch', ttlMs: 5 }],
  [['k', null, 0, null], { kind: 'touch', ttlMs: undefined }],
  [['k', value, 5, null, false], { kind: 'put', value, ttlMs: 5, protectsMergedValue: true }],
  [['k', null, null, null, true], { kind: 'delete', isRevert: true }],
  [['k', value, null, [], [7]], { kind: 'put', value, ifVersion: null, madeAt: 7 }],
  [['k', null, null, null, [7]], { kind: 'delete', madeAt: 7 }],
  [['k', null, null, [], null], { kind: 'check', ifVersion: null }],
  [['k', null, 5, null, '', 0], { kind: 'add', element: '', by: 0, ttlMs: 5 }],
  [['k', value, null, null, 'fa', null], { kind: 'putElement', element: 'fa', value }],
  [['k', null, null, null, 'fa', null], { kind: 'removeElement', element: 'fa' }],
])('reads the fields %j as %j', (fields, change) => {
  expect(decodeClientFrame(packFrame([WRITE, 1, [fields], 1, null, null]))).toMatchObject([{ changes: [change] }])
})

it.each([
  ['a value', ['k', value, null, [], null]],
  ['no condition', ['k', null, null, null, null]],
])('refuses a check with %s', (_, fields) => {
  expect(() => decodeClientFrame(packFrame([WRITE, 1, [fields], -2, null, null]))).toThrow(/check/)
})

it.each([
  ['a touch', ['k', null, 5, null, [7]], 1],
  ['an agreed write', ['k', value, null, null, [7]], -2],
])('refuses madeAt in %s', (_, fields, ack) => {
  expect(() => decodeClientFrame(packFrame([WRITE, 1, [fields], ack, null, null]))).toThrow(/late write|madeAt/)
})
