/**
 * Nodes count, reset, restart, lose their disks and compact, and receive each other's writes one origin at a time. Each
 * node's total must always match the operations that it has received.
 */

import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { collectionUpTo } from '../../../src/core/model/collection.ts'
import { compareVersions, type Entry } from '../../../src/core/model/entry.ts'
import { add, deleteAll, set } from '../../../src/core/values/operations.ts'
import { compact } from '../../../src/core/values/upkeep/compaction.ts'
import { depth } from '../../support/depth.ts'
import { MemoryNode } from './memory-node.ts'

const NODES = 3
/** More than the slack of a stamp, HLC. */
const STEP_TIME = 40_000
const UNHELD = {
  isHeld: false,
  early: undefined,
  missed: collectionUpTo(0),
  isAwaited: () => false,
  aloneSince: () => Number.POSITIVE_INFINITY,
}

interface Operation {
  readonly kind: 'add' | 'set' | 'delete' | 'compact'
  readonly number: number
  readonly run: string
  readonly entries: readonly Entry[]
  /** The operations that its node had seen. */
  readonly seen: ReadonlySet<Operation>
}

interface Life {
  node: MemoryNode
  readonly known: Set<Operation>
}

const kind = fc.constantFrom(
  'add',
  'add',
  'learn',
  'learn',
  'learnAll',
  'set',
  'delete',
  'compact',
  'compact',
  'restart',
  'wipe',
)
const place = fc.nat({ max: NODES - 1 })
const step = fc.record({ kind, at: place, from: place, number: fc.integer({ min: 1, max: 9 }) })

/** Most amounts have no exact binary form. */
function amountOf(number: number): number {
  return number / 5
}

function isReset({ kind: what, entries }: Operation): boolean {
  return (what === 'set' || what === 'delete') && entries.length > 0
}

/** All additions that no reset had seen, on top of the latest number. */
function expected(known: ReadonlySet<Operation>): number {
  const resets = [...known].filter(isReset)
  const added = [...known].filter((one) => one.kind === 'add' && !resets.some(({ seen }) => seen.has(one)))
  const plain = resets.flatMap((one) => one.entries.flatMap((entry) => (entry.key === 'n' ? [{ one, entry }] : [])))
  const latest = plain.sort((a, b) => compareVersions(a.entry, b.entry)).at(-1)?.one
  return amountOf(added.reduce((sum, { number }) => sum + number, latest?.kind === 'set' ? latest.number : 0))
}

/** Whether each touch in these operations is of a value that the node knows, or gets with them. A node takes no others. */
function hasAllValues(push: readonly Operation[], known: ReadonlySet<Operation>): boolean {
  const entries = [...push, ...known].flatMap((one) => one.entries)
  const versions = new Set(entries.map(({ time, origin }) => `${time} ${origin}`))
  return push.every((one) =>
    one.entries.every(({ renews }) => renews === undefined || versions.has(`${renews.time} ${renews.origin}`)),
  )
}

it('every node computes the correct total after every step', async () => {
  await fc.assert(
    fc.property(fc.array(step, { minLength: 40, maxLength: 60 }), (steps) => {
      let runs = 0
      const lives = Array.from(
        { length: NODES },
        (): Life => ({ node: new MemoryNode(`r${runs++}`), known: new Set() }),
      )
      const learn = (life: Life, operations: Iterable<Operation>): void => {
        for (const operation of operations) {
          life.node.take(operation.entries)
          life.known.add(operation)
        }
      }
      const isKnownToAll = (one: Operation): boolean => lives.every(({ known }) => known.has(one))
      for (const [i, { kind: what, at, from, number }] of steps.entries()) {
        const [life, other] = [lives[at]!, lives[from]!]
        const { node, known } = life
        for (const one of lives) one.node.now = Math.max(one.node.now, (i + 1) * STEP_TIME)
        if (what === 'learn') {
          const authors = [...new Set([...other.known].map(({ run }) => run))]
          const push = [...other.known].filter(({ run }) => run === authors[number % authors.length])
          if (hasAllValues(push, known)) learn(life, push)
        } else if (what === 'learnAll') learn(life, other.known)
        else if (what === 'restart' || (what === 'wipe' && at !== from)) {
          const kept = what === 'restart' ? [...known] : [...other.known]
          life.node = new MemoryNode(`r${runs++}`)
          known.clear()
          learn(life, kept)
        } else if (what !== 'wipe') {
          const all = new Set(lives.flatMap((one) => [...one.known]))
          const unknown = [...all].filter((one) => !isKnownToAll(one)).flatMap(({ entries }) => entries)
          const stable = Math.min(...lives.map((one) => one.node.now), ...unknown.map(({ time }) => time - 1))
          const hasEnded = (run: string): boolean =>
            !lives.some((one) => one.node.run === run) && [...all].every((one) => one.run !== run || isKnownToAll(one))
          const entries =
            what === 'add'
              ? node.write(add, '', amountOf(number))
              : what === 'set'
                ? node.write(set, new Uint8Array(Buffer.from(`${amountOf(number)}`)))
                : what === 'delete'
                  ? node.write(deleteAll)
                  : node.write(
                      compact,
                      '',
                      {
                        ...UNHELD,
                        stable,
                        hasEnded: ({ run }) => hasEnded(run),
                        // No node can have seen a shard alone before the latest write that it knows.
                        aloneSince: () => Math.max(...[...known].flatMap((one) => one.entries.map(({ time }) => time))),
                      },
                      0,
                    )
          // The shards of a reset tell its node what the former ones had seen.
          const told = [...known].filter(isReset).flatMap((one) => [...one.seen])
          const seen = new Set([...known, ...told])
          known.add({ kind: what, number, run: node.run, entries, seen })
        }
        // `expect` would take a fifth of the time.
        for (const one of lives) assert.equal(one.node.total, expected(one.known))
      }
    }),
    { numRuns: depth(30, 5_000) },
  )
})

it('a compaction keeps every digit of a count that was reset', () => {
  const [adder, deleter] = [new MemoryNode('r0'), new MemoryNode('r1')]
  for (const by of [1 / 3, 1e9]) {
    deleter.take(adder.write(add, '', by))
    adder.take(deleter.write(deleteAll))
  }
  deleter.take(adder.write(add, '', 1e-9))
  deleter.now += 2 * STEP_TIME
  const horizon = { ...UNHELD, stable: deleter.now }
  expect(deleter.write(compact, '', { ...horizon, hasEnded: ({ run }) => run === 'r0' }, 0)).toHaveLength(1)
  // The run was forgotten by mistake.
  deleter.take(adder.write(add, '', 2e-9))
  expect(deleter.total).toBe(3e-9)
})

it('a count stays reset when a later compaction loses to a concurrent reset that had not seen it', () => {
  const [ended, first, other] = ['r0', 'r1', 'r2'].map((run) => new MemoryNode(run)) as [
    MemoryNode,
    MemoryNode,
    MemoryNode,
  ]
  const old = ended.write(add, '', 5)
  const former = [...first.write(add, '', 1), ...first.write(deleteAll)]
  const stable = first.now + STEP_TIME
  other.now = 2 * stable
  other.take(old)
  const latter = other.write(deleteAll)
  first.now = stable
  first.take(old)
  const compacted = first.write(compact, '', { ...UNHELD, stable, hasEnded: ({ run }) => run === 'r0' }, 0)
  expect(compacted).toHaveLength(1)
  for (const node of [first, other]) {
    node.take([...former, ...compacted, ...latter])
    expect(node.total).toBe(0)
  }
})
