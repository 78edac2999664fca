/** The outdated rows of a sketch against a map. */

import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { OutdatedRows } from '../../../src/core/store/outdated-rows.ts'

// Some of these rows share a place.
const aRow = fc.constantFrom(0, 1, 16_383, 16_384, 16_385, 49_152)
const aStep = fc.oneof(fc.record({ row: aRow, weight: fc.integer({ min: 0, max: 2 ** 31 - 2 }) }), fc.constant('take'))

it('keeps each row with its weight until it is removed, and refuses a row whose slot is occupied', async () => {
  await fc.assert(
    fc.property(fc.array(aStep), (steps) => {
      const rows = new OutdatedRows()
      const model = new Map<number, number>()
      for (const step of steps) {
        if (typeof step === 'object') {
          const isRefused = [...model.keys()].some((row) => row !== step.row && row % 16_384 === step.row % 16_384)
          expect(rows.set(step.row, step.weight)).toBe(!isRefused)
          if (!isRefused) model.set(step.row, step.weight)
        } else if (model.size > 0) {
          const row = rows.take()
          expect(rows.weightOf(row)).toBe(model.get(row))
          expect(model.delete(row)).toBe(true)
        }
        expect(rows.length).toBe(model.size)
        for (const row of [0, 1, 16_383, 16_384, 16_385, 49_152]) expect(rows.has(row)).toBe(model.has(row))
      }
    }),
  )
})

it('grows up to 262,144 slots, and keeps the weights of its rows', () => {
  const rows = new OutdatedRows()
  const weightOf = (row: number): number => 2 ** 31 - 2 - row
  const offered = Array.from({ length: 300_000 }, (_, row) => row)
  expect(offered.filter((row) => rows.set(row, weightOf(row))).length).toBe(262_144)
  const wrong = offered.slice(0, 262_144).filter((row) => !rows.has(row) || rows.weightOf(row) !== weightOf(row))
  expect(wrong).toEqual([])
})
