/** The estimate of what a write rewrites is compared with the entries that it really computes. */

import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import type { Change } from '../../../src/core/model/write-request.ts'
import { ELEMENT_WRITE_BYTES } from '../../../src/core/values/element-cost.ts'
import { depth } from '../../support/depth.ts'
import { cluster } from '../clusters.ts'

const key = 'k'
const value = Buffer.from('1')
/** A change may write this many entries without an estimate, such as its element, a shard, and one rewrite of both. */
const OWN_ENTRIES_MAX = 4

const fields = fc.tuple(fc.boolean(), fc.constantFrom(1, 20, 100)).map(([areCounted, length]) =>
  Array.from({ length }, (_, at): Change => {
    const element = `f${at}`
    return areCounted ? { kind: 'add', key, element, by: 1 } : { kind: 'putElement', key, element, value }
  }),
)
const whole = fc.constantFrom<Change>({ kind: 'touch', key, ttlMs: 60_000 }, { kind: 'delete', key })
const repeated = fc.tuple(whole, fc.constantFrom(1, 20)).map(([change, length]) => Array.from({ length }, () => change))
const write = fc.array(fc.oneof(fields, repeated), { minLength: 1, maxLength: 6 }).map((parts) => parts.flat())

it('covers the elements that the write itself has added', async () => {
  const law = fc.property(fields, write, fc.boolean(), (stored, changes, prefersMarkers) => {
    const [node] = cluster(['a'] as const)
    node.change(...stored)
    const { values } = node.replica
    const estimate = values.rewriteCost.bytesOf(changes, prefersMarkers) / ELEMENT_WRITE_BYTES
    const computed = values.compute(changes, { wallMs: node.wallMs, monoMs: 0 }, prefersMarkers)
    // An addition after a delete rewrites the shards that the delete has reset once more.
    expect(computed.changes.length).toBeLessThanOrEqual(2 * estimate + OWN_ENTRIES_MAX * changes.length)
  })
  await fc.assert(law, { numRuns: depth(30, 1_000) })
})

it('counts only the visible elements of a value whose former ones await the sweep', () => {
  const [node] = cluster(['a'] as const)
  const fill = (name: string, length: number) =>
    node.change(
      ...Array.from({ length }, (_, at): Change => ({ kind: 'putElement', key, element: `f${name}${at}`, value })),
    )
  fill('old', 250)
  node.writeAll([{ kind: 'delete', key }], { prefersMarkers: true })
  fill('new', 200)
  expect(node.value(key).markers.entries).toHaveLength(1)
  expect(node.replica.values.rewriteCost.bytesOf([{ kind: 'delete', key }], false)).toBe(200 * ELEMENT_WRITE_BYTES)
})
