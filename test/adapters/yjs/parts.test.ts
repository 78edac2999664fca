/** The laws of those parts of the Yjs provider that need no node: sets of ids, the encoder, and the policy of compaction. */

import * as fc from 'fast-check'
import { describe, expect, it, vi } from 'vitest'
import * as Y from 'yjs'
import { Backoff } from '../../../src/adapters/yjs/backoff.ts'
import { selectBySize, waitMsOf } from '../../../src/adapters/yjs/compaction-plan.ts'
import { EditSet } from '../../../src/adapters/yjs/edit-set.ts'
import { IdRanges } from '../../../src/adapters/yjs/id-ranges.ts'
import { PieceKeys } from '../../../src/adapters/yjs/piece-keys.ts'
import { StoredUpdates } from '../../../src/adapters/yjs/stored-updates.ts'
import { applyUpdate, encodeEdits } from '../../../src/adapters/yjs/update-encoding.ts'
import { depth } from '../../support/depth.ts'
import { anEdit, applyEdit, contentOf } from './random-edits.ts'

describe('sets of ids', () => {
  const someRanges = fc.array(fc.tuple(fc.nat(2), fc.nat(30), fc.nat(8)))
  const setOf = (ranges: readonly [number, number, number][]): IdRanges => {
    const set = new IdRanges()
    for (const [client, from, length] of ranges) set.add(client, from, from + length)
    return set
  }
  const idsOf = (client: number, from: number, length: number): string[] =>
    Array.from({ length }, (_, at) => `${client}:${from + at}`)
  const listed = (set: IdRanges): string[] =>
    set.clients().flatMap(([client, ranges]) => ranges.flatMap(({ from, to }) => idsOf(client, from, to - from)))

  it('subtract like sets of single ids', async () => {
    const law = fc.property(someRanges, someRanges, (left, right) => {
      const removed = new Set(right.flatMap((range) => idsOf(...range)))
      const expected = new Set(left.flatMap((range) => idsOf(...range)).filter((id) => !removed.has(id)))
      expect(listed(setOf(left).without(setOf(right))).sort()).toEqual([...expected].sort())
    })
    await fc.assert(law, { numRuns: depth(100, 20_000) })
  })
})

describe('encoded edits', () => {
  const aStep = fc.record({ author: fc.nat(2), edit: anEdit, syncs: fc.boolean(), part: fc.nat(3) })

  /** Three authors edit and exchange at random. Each transaction goes into one of four parts. */
  function history(steps: readonly (typeof aStep extends fc.Arbitrary<infer T> ? T : never)[], gc: boolean) {
    const authors = [1, 2, 3].map((clientID) => Object.assign(new Y.Doc({ gc }), { clientID }))
    const compactor = new Y.Doc({ gc })
    // With an undo manager, the document keeps deleted content that the encoder drops.
    new Y.UndoManager([compactor.getText(), compactor.getMap('cards')])
    const parts = [0, 1, 2, 3].map(() => new EditSet())
    for (const { author, edit, syncs, part } of steps) {
      const doc = authors[author]!
      if (syncs) Y.applyUpdate(doc, Y.encodeStateAsUpdate(compactor))
      const collect = (update: Uint8Array): void => {
        parts[part]!.addAll(EditSet.ofUpdate(update))
        Y.applyUpdate(compactor, update)
      }
      doc.on('update', collect)
      applyEdit(doc, edit)
      doc.off('update', collect)
    }
    // Yjs removes redundant formats by itself, in transactions of the compactor.
    parts.push(EditSet.ofDocument(compactor).without(EditSet.union(parts)))
    return { compactor, parts }
  }

  it('give the whole document, however they are divided and in whichever order they arrive', async () => {
    const law = fc.property(fc.array(aStep, { size: 'medium' }), fc.boolean(), (steps, gc) => {
      const { compactor, parts } = history(steps, gc)
      const reader = new Y.Doc({ gc })
      Y.transact(reader, () => {
        for (const part of parts) applyUpdate(reader, encodeEdits(compactor, part))
      })
      expect(contentOf(reader)).toEqual(contentOf(compactor))
    })
    await fc.assert(law, { numRuns: depth(5, 2_000) })
  })

  it('are applied if two updates need parts of each other', () => {
    const edit = { kind: 'type', place: 0, length: 1 } as const
    const turns = [
      [0, 1],
      [1, 0],
      [1, 1],
      [0, 1],
      [0, 0],
    ] as const
    const { compactor, parts } = history(
      turns.map(([author, part]) => ({ author, part, edit, syncs: true })),
      true,
    )
    const reader = new Y.Doc()
    for (const part of parts.slice(0, 2)) applyUpdate(reader, encodeEdits(compactor, part))
    expect(reader.getText().length).toBe(5)
  })

  it('contain exactly the requested ids', async () => {
    const law = fc.property(fc.array(aStep, { size: 'medium' }), (steps) => {
      const { compactor, parts } = history(steps, true)
      for (const part of parts) {
        const found = EditSet.ofUpdate(encodeEdits(compactor, part))
        expect(found.inserted.clients()).toEqual(part.inserted.clients())
        expect(found.deleted.clients()).toEqual(part.deleted.clients())
      }
    })
    await fc.assert(law, { numRuns: depth(10, 500) })
  })

  it('keep the deleted content that a gcFilter protects', () => {
    const doc = new Y.Doc({ gcFilter: () => false })
    doc.getText().insert(0, 'protected')
    doc.getText().delete(0, 9)
    expect(new TextDecoder().decode(encodeEdits(doc, EditSet.ofDocument(doc)))).toContain('protected')
  })
})

describe('compaction by size', () => {
  it('rewrites each byte at most once for each fourfold growth, and keeps few updates', async () => {
    const aSize = fc.oneof(
      { weight: 30, arbitrary: fc.integer({ min: 16, max: 300 }) },
      { weight: 1, arbitrary: fc.integer({ min: 16, max: 1e6 }) },
    )
    const law = fc.property(fc.array(aSize, { minLength: 500, maxLength: 2_000 }), (sizes) => {
      let stored: { firstKey: string; bytes: number }[] = []
      let rewrittenBytes = 0
      let countMax = 0
      for (const [at, bytes] of sizes.entries()) {
        stored.push({ firstKey: `${at}`, bytes })
        countMax = Math.max(countMax, stored.length)
        const inputs = selectBySize(stored)
        if (inputs.length === 0) continue
        const merged = { firstKey: `merged ${at}`, bytes: inputs.reduce((sum, input) => sum + input.bytes, 0) }
        stored = [...stored.filter((update) => !inputs.includes(update)), merged]
        rewrittenBytes += merged.bytes
      }
      const totalBytes = sizes.reduce((sum, bytes) => sum + bytes)
      const allowedBytes = sizes.reduce((sum, bytes) => sum + (bytes * Math.log(totalBytes / bytes)) / Math.log(4), 0)
      expect(rewrittenBytes).toBeLessThanOrEqual(allowedBytes)
      expect(countMax).toBeLessThanOrEqual(32 + Math.log(totalBytes / 16) / Math.log(4 / 3))
    })
    await fc.assert(law, { numRuns: depth(5, 300) })
  })

  it('lets exactly one of the writers start immediately', () => {
    const writers = new Set(['m', 'a', 'z'])
    expect([...writers, 'unknown'].filter((author) => waitMsOf(author, writers, 100) === 0)).toEqual(['a'])
  })
})

it('counts pieces as abandoned when the store has a piece that is a month newer', () => {
  const stored = new StoredUpdates(() => {})
  const atDay = (day: number) => ({
    value: Uint8Array.of(0, 0),
    version: { time: day * 86_400_000 * 4_096, origin: 'a' },
  })
  stored.set('#abandoned.0.2', atDay(1))
  stored.set('#complete.0.1', atDay(1))
  stored.set('#uploading.0.2', atDay(20))
  stored.set('#newest.0.1', atDay(40))
  expect(stored.abandonedKeys()).toEqual(['#abandoned.0.2'])
})

it('gives keys that sort by time among those of a released provider, and never the same key twice', () => {
  const nowMs = 1_800_000_000_000
  const releasedKeyAt = (ms: number): string => `#${ms.toString(36)}_a_b_c.0.1`
  const clock = vi.spyOn(Date, 'now').mockReturnValue(nowMs)
  const keys = new PieceKeys()
  const own = [1, 2].map(() => keys.split(Uint8Array.of(0, 0))[0]!.key)
  clock.mockRestore()
  const inOrder = [releasedKeyAt(nowMs - 1), ...own, releasedKeyAt(nowMs + 2)]
  expect([...new Set(inOrder)].sort()).toEqual(inOrder)
})

it('lengthens the pause after each failure up to 10 s, and starts again after a success', () => {
  const backoff = new Backoff()
  const pausesMs = Array.from({ length: 2_000 }, () => backoff.failed())
  expect(pausesMs.slice(0, 6)).toEqual(pausesMs.slice(0, 6).sort((a, b) => a - b))
  expect(Math.max(...pausesMs)).toBeLessThanOrEqual(10_000)
  backoff.succeeded()
  expect(backoff.failed()).toBeLessThanOrEqual(250)
})
