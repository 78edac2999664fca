/** Nodes converge on the correct value, whatever the order in which they receive each other's writes. */

import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { compareVersions, type Entry } from '../../../src/core/model/entry.ts'
import { add, deleteAll, put, set } from '../../../src/core/values/operations.ts'
import { readParts } from '../../../src/core/values/reading.ts'
import { removeElement } from '../../../src/core/values/removals.ts'
import { depth } from '../../support/depth.ts'
import { MemoryNode } from './memory-node.ts'

const RUNS = ['a', 'b', 'c'] as const
const place = fc.nat({ max: RUNS.length - 1 })
const bytes = (value: number): Uint8Array => new Uint8Array(Buffer.from(`${value}`))

/** An operation at a node, which then learns of all that another node knows. */
const step = fc.record({
  at: place,
  learnsFrom: place,
  kind: fc.constantFrom('add', 'add', 'add', 'put', 'remove', 'learn', 'learn'),
  number: fc.integer({ min: -3, max: 9 }),
})

interface Operation {
  readonly kind: 'add' | 'put' | 'remove'
  readonly number: number
  readonly entries: readonly Entry[]
  /** The operations that its node had seen. */
  readonly seen: ReadonlySet<Operation>
}

/** Runs the steps, and returns what each node knows in the end. */
function run(
  steps: readonly (typeof step extends fc.Arbitrary<infer Step> ? Step : never)[],
  make: (node: MemoryNode, kind: 'add' | 'put' | 'remove', number: number) => readonly Entry[],
): { readonly operations: readonly Operation[]; readonly nodes: readonly MemoryNode[] } {
  const nodes = RUNS.map((name) => new MemoryNode(name))
  const known = RUNS.map(() => new Set<Operation>())
  const operations: Operation[] = []
  for (const { at, learnsFrom, kind, number } of steps) {
    const [node, own] = [nodes[at]!, known[at]!]
    if (kind === 'learn') {
      for (const operation of known[learnsFrom]!) {
        node.take(operation.entries)
        own.add(operation)
      }
      continue
    }
    const seen = new Set(own)
    const operation = { kind, number, entries: make(node, kind, number), seen }
    operations.push(operation)
    own.add(operation)
  }
  return { operations, nodes }
}

/** All additions that no reset had seen, on top of the latest number. A delete of nothing replaces no number. */
function expected(operations: readonly Operation[]): number {
  const resets = operations.filter(({ kind }) => kind !== 'add')
  const added = operations.filter((one) => one.kind === 'add' && !resets.some(({ seen }) => seen.has(one)))
  const latest = resets
    .filter(({ entries }) => entries.some(({ key }) => key === 'n'))
    .sort(byVersion)
    .at(-1)
  return added.reduce((sum, { number }) => sum + number, latest?.kind === 'put' ? latest.number : 0)
}

/** Compares the writes of the plain entry, or else those of the field, which come first. */
function byVersion(one: Operation, other: Operation): number {
  const [a, b] = [one, other].map(({ entries }) => entries.find(({ key }) => key === 'n') ?? entries[0])
  return a === undefined || b === undefined ? 0 : compareVersions(a, b)
}

describe('a merged value', () => {
  it('has one total for any order of delivery: all additions that no reset had seen', async () => {
    await fc.assert(
      fc.property(
        fc.array(step, { maxLength: 25, size: 'max' }),
        fc.iterator(fc.nat(), { minLength: Infinity }),
        (steps, shuffle) => {
          const { operations, nodes } = run(steps, (node, kind, number) => {
            if (kind === 'add') return node.write(add, '', number)
            return kind === 'put' ? node.write(set, bytes(number)) : node.write(deleteAll)
          })
          const entries = operations.flatMap((one) => one.entries)
          const order = entries.map((entry) => ({ entry, rank: shuffle.next().value as number }))
          for (const [i, node] of nodes.entries())
            node.take(order.sort((a, b) => (i === 1 ? b.rank - a.rank : a.rank - b.rank)).map(({ entry }) => entry))
          const totals = nodes.map((node) => node.total)
          expect(totals).toEqual(nodes.map(() => expected(operations)))
        },
      ),
      { numRuns: depth(100, 500) },
    )
  })

  it('keeps each field that no removal had seen', async () => {
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 25, size: 'max' }), (steps) => {
        const { operations, nodes } = run(steps, (node, kind, number) => {
          const field = `f${number}`
          return kind === 'remove' ? node.write(removeElement, field) : node.write(put, field, bytes(number))
        })
        for (const node of nodes) node.take(operations.flatMap((one) => one.entries))
        const fields = new Set(operations.map(({ number }) => number))
        const left = [...fields].filter((field) => {
          const ofField = operations.filter(({ number }) => number === field)
          const latest = ofField
            .filter(({ kind }) => kind !== 'remove')
            .sort(byVersion)
            .at(-1)
          return latest !== undefined && !ofField.some(({ kind, seen }) => kind === 'remove' && seen.has(latest))
        })
        const found = nodes.map((node) => new Set(readParts(node.value, { limit: 99 }, 999).elements.keys()))
        expect(found).toEqual(nodes.map(() => new Set(left.map(String))))
      }),
      { numRuns: depth(100, 300) },
    )
  })
})
