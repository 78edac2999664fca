/** A damaged log continues behind its valid prefix. The valid records behind the damage are passed on separately. */

import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { seededRng } from '../../../sim/seeded-rng.ts'
import type { LogRecord } from '../../../src/core/protocol/log-record.ts'
import { QUARANTINE_PREFIX } from '../../../src/storage/damage/quarantine.ts'
import { segmentName } from '../../../src/storage/format/segment.ts'
import { depth } from '../../support/depth.ts'
import { logRecord } from '../arbitraries.ts'
import { factsOfPrefixes, filesOf, stateAfter } from '../checkpoint/model-state.ts'
import {
  appendAll,
  bench,
  bytesOf,
  close,
  damaged,
  type Image,
  imageOf,
  openImage,
  openWell,
  write,
  writes,
} from '../log-fixture.ts'
import { justCheckpointed } from '../model-log.ts'

const FIRST = segmentName(1)

function openDamaged(image: Image, segmentBytesMax = 100_000) {
  const salvaged: LogRecord[] = []
  // Each start draws new random numbers, so no result depends on drawing the old salt again.
  const rng = seededRng(image.size + 123)
  const opened = openImage(image, { segmentBytesMax, rng, onSalvage: (record) => salvaged.push(record) })
  return { ...opened, salvaged }
}

describe('a damaged log', () => {
  it('passes on all quarantined records when no prefix is left, also if only a later start begins a new log', () => {
    const records = writes(1, 6)
    const image = imageOf(records, true, 250)
    const { on, log, ...opened } = openDamaged(damaged(image, FIRST, 60), 250)
    expect(opened.records).toEqual([])
    expect(opened.salvaged).toEqual(records.slice(1))
    // Only the file with the damage has unreadable bytes.
    expect(opened.report).toMatchObject({ setAside: { length: image.size }, unread: [expect.stringContaining(FIRST)] })
    if (log === undefined) throw new Error('no log')
    close(on, log)
    const after = [...on.disk.image()]
    const aside = after.filter(([name]) => name.startsWith(QUARANTINE_PREFIX))
    // As after the repair of a folder without a node, or a crash before the new log began.
    for (const folder of [after, aside]) {
      const again = openDamaged(new Map(folder), 250)
      expect(again.error).toBeUndefined()
      expect(again.records).toEqual([])
      expect(again.salvaged).toEqual(records.slice(1))
    }
  })

  it('can read a quarantined record of any kind', async () => {
    await fc.assert(
      fc.property(logRecord, (record) => {
        const intact = bytesOf(imageOf([record], true), FIRST)
        const { report } = openDamaged(new Map([[QUARANTINE_PREFIX + FIRST, intact]]))
        expect(report).toMatchObject({ unread: [] })
      }),
      { numRuns: depth(500, 5_000) },
    )
  })

  it('continues after its valid prefix, and passes on the quarantined records at each start', () => {
    const records = writes(1, 5)
    const at = (imageOf(writes(1, 2), true).get(FIRST)?.length ?? 0) + 30
    const opened = openDamaged(damaged(imageOf(records, true), FIRST, at))
    expect(opened.records).toStrictEqual(records.slice(0, 2))
    expect(opened.salvaged).toStrictEqual(records.slice(3))
    const { on, log } = opened
    if (log === undefined) throw new Error('no log')
    appendAll(on, log, [write(9)])
    close(on, log)
    const again = { ...openDamaged(on.disk.image()) }
    expect(again.records).toStrictEqual([...records.slice(0, 2), write(9)])
    expect(again.salvaged).toStrictEqual(records.slice(3))
    expect([...on.disk.image().keys()].filter((name) => name.startsWith(QUARANTINE_PREFIX))).toHaveLength(1)
  })

  it('does not mistake a frame of another log inside a value for a record', () => {
    const other = bench()
    const { log } = openWell(other, { rng: seededRng(99) })
    appendAll(other, log, [write(7)])
    close(other, log)
    const inner = other.disk.image().get(FIRST) ?? new Uint8Array()
    const carrier = write(2, inner.length)
    const [entry] = carrier.entries
    if (entry?.kind === 'live') entry.value.set(inner)
    const at = (imageOf([write(1)], true).get(FIRST)?.length ?? 0) + 30
    const opened = openDamaged(damaged(imageOf([write(1), carrier, write(3)], true), FIRST, at))
    expect(opened.records).toStrictEqual([write(1)])
    expect(opened.salvaged).toStrictEqual([write(3)])
  })

  it('never continues with files from two different chains', () => {
    let count = 0
    for (let seed = 1; seed <= depth(2, 5); seed++) {
      const { image, records } = justCheckpointed(seed)
      const facts = new Set(factsOfPrefixes(records))
      const { checkpoints } = filesOf(image.keys())
      const behind = segmentName(Number.parseInt(checkpoints.at(-1) ?? '', 10))
      const size = image.get(behind)?.length ?? 0
      // The checkpoint needs the damaged part. So the log continues from the files that the checkpoint replaces, which
      // still exist.
      for (let at = 60; at < size; at += 50) {
        let opened = openDamaged(damaged(image, behind, at), 4000)
        if (opened.error !== undefined) {
          count++
          const message = expect.stringContaining('start again to read the rest')
          expect(opened.error).toMatchObject({ code: 'ERR_LOG_DAMAGED', message })
          opened = openDamaged(opened.on.disk.image(), 4000)
        }
        expect(opened.error).toBeUndefined()
        expect(facts.has(stateAfter(opened.records).facts())).toBe(true)
      }
    }
    expect(count).toBeGreaterThan(2)
  })
})
