/** Compares the classes of rows with a simple map. */

import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { NO_CLASS, RowClasses } from '../../../src/core/store/indexes/row-classes.ts'
import { depth } from '../../support/depth.ts'

const CLASSES = [1, 2, 255]
/** Rows at both ends of several pages, with an unused page between them. */
const ROWS = [0, 1, 4_095, 4_096, 4_097, 8_191, 12_288, 16_383]

it('lists the rows of each class in order, however often they have changed their class', async () => {
  const change = fc.tuple(fc.constantFrom(...ROWS), fc.constantFrom(NO_CLASS, ...CLASSES))
  const law = fc.property(fc.array(change, { maxLength: 40, size: 'max' }), (changes) => {
    const classes = new RowClasses(255)
    for (const [row, rowClass] of changes) classes.set(row, rowClass)
    const model = new Map(changes)
    for (const rowClass of CLASSES) {
      const listed = Array.from({ length: classes.countOf(rowClass) }, (_, rank) => classes.rowAt(rowClass, rank))
      expect(listed).toEqual(ROWS.filter((row) => model.get(row) === rowClass))
    }
  })
  await fc.assert(law, { numRuns: depth(100, 5_000) })
})
