/** The hash table finds the same rows as a simple map, and its memory depends only on the number of rows. */

import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { RowHashTable } from '../../../src/core/store/table/row-hash-table.ts'
import { depth } from '../../support/depth.ts'
import { instancesCreatedBy } from '../../support/instances.ts'

/** Few hashes, at both ends of a segment, so that rows collide and their probes wrap around. */
const HASHES = [0, 1, 2 ** 27, 2 ** 30, 2 ** 31 - 2 ** 27, 2 ** 31 - 2, 2 ** 31 - 1]

const hashOf = (row: number): number => Math.imul(row, 0x9e3779b1) >>> 1

function rowsWith(table: RowHashTable, k: number): number[] {
  const rows: number[] = []
  while (table.rowAt(k, rows.length) >= 0) rows.push(table.rowAt(k, rows.length))
  return rows.sort((one, other) => one - other)
}

function tableOf(rowCount: number): RowHashTable {
  const table = new RowHashTable()
  for (let row = 0; row < rowCount; row++) table.add(hashOf(row), row)
  return table
}

it('finds exactly the rows of each hash after any changes', async () => {
  const step = fc.tuple(fc.constantFrom('add', 'add', 'remove', 'replace'), fc.constantFrom(...HASHES), fc.nat())
  const law = fc.property(fc.array(step, { maxLength: 150, size: 'max' }), (steps) => {
    const table = new RowHashTable()
    const model = new Map(HASHES.map((k) => [k, [] as number[]]))
    for (const [newRow, [kind, k, choice]] of steps.entries()) {
      const rows = model.get(k) ?? []
      const [oldRow] = kind === 'add' ? [] : rows.splice(choice % rows.length, 1)
      if (oldRow === undefined) table.add(k, newRow)
      else if (kind === 'replace') table.replace(k, oldRow, newRow)
      else table.remove(k, oldRow)
      if (oldRow === undefined || kind === 'replace') rows.push(newRow)
    }
    for (const [k, rows] of model) expect(rowsWith(table, k)).toEqual(rows)
  })
  await fc.assert(law, { numRuns: depth(50, 5_000) })
})

it('finds the remaining rows after its segments have split and shrunk', () => {
  const rows = Array.from({ length: 30_000 }, (_, row) => row)
  const table = tableOf(rows.length)
  for (const row of rows) if (row % 100 !== 0) table.remove(hashOf(row), row)
  const found = rows.filter((row) => rowsWith(table, hashOf(row)).includes(row))
  expect(found).toEqual(rows.filter((row) => row % 100 === 0))
})

it('allocates nothing while new rows only replace removed ones', () => {
  const table = tableOf(100)
  const allocated = instancesCreatedBy(Int32Array, () => {
    for (let row = 0; row < 5_000; row++) {
      table.remove(hashOf(row), row)
      table.add(hashOf(row + 100), row + 100)
    }
  })
  expect(allocated.map(({ length }) => length)).toEqual([])
})

it('returns to its initial size when all rows are removed', () => {
  const [initial] = instancesCreatedBy(Int32Array, () => tableOf(0))
  const table = tableOf(1_000)
  const allocated = instancesCreatedBy(Int32Array, () => {
    for (let row = 0; row < 1_000; row++) table.remove(hashOf(row), row)
  })
  expect(allocated.at(-1)?.length).toBe(initial?.length)
})
