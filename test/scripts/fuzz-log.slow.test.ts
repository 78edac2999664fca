/**
 * Runs each part of the log fuzzer at a tiny size: it must find no fault in the log, and must detect planted faults.
 */

import { describe, expect, it } from 'vitest'
import { cuts } from '../../scripts/fuzz/cuts.ts'
import { flips } from '../../scripts/fuzz/flips.ts'
import { mutations } from '../../scripts/fuzz/mutations.ts'
import { openAll } from '../../scripts/fuzz/opening.ts'
import { writeReferenceLog } from '../../scripts/fuzz/reference-log.ts'
import { type PartOptions, Tally } from '../../scripts/fuzz/tally.ts'
import { checkLosses, openJudged } from '../../scripts/fuzz/verdict.ts'
import { segmentName } from '../../src/storage/format/segment.ts'
import { depth } from '../support/depth.ts'

const TINY = { seed: 1, bytes: 1_400, every: 1, from: 0, count: Number.MAX_SAFE_INTEGER, job: 0, jobs: 1 }

/** Runs a part, which must find no fault. */
async function run(part: PartOptions['part'], options: Partial<PartOptions>): Promise<Tally> {
  const tally = new Tally({ ...TINY, part, ...options })
  await { flips, cuts, mutations }[part](tally)
  expect({ failures: tally.failures, told: tally.told }).toEqual({ failures: 0, told: [] })
  return tally
}

describe('the fuzz of the log', () => {
  it('finds no fault after a flipped bit', async () => {
    const { cases } = await run('flips', { every: depth(199, 17) })
    expect(cases).toBeGreaterThan(depth(700, 10_000))
  })

  it('finds no fault after a cut file', async () => {
    const { counts } = await run('cuts', { every: 29 })
    expect([...counts.keys()]).toEqual(expect.arrayContaining(['the newest segment: torn', 'other files: damaged']))
  })

  it('finds no fault after random mutations, in a start or in the log tools', async () => {
    const { counts } = await run('mutations', { count: depth(60, 200) })
    expect(counts.get('forged bodies that decode to records')).toBeGreaterThan(0)
    expect([...counts.keys()]).toContainEqual(expect.stringMatching(/^tools: /))
  })

  it('runs a single case when from and count select it', async () => {
    const one = { from: 777, count: 1 }
    expect((await run('flips', one)).cases).toBe(2)
    expect((await run('cuts', one)).cases).toBe(1)
    expect((await run('mutations', one)).cases).toBe(1)
  })

  it('writes a reference log whose checkpoint depends on later records', () => {
    const { files, list, needed, image } = writeReferenceLog(TINY)
    expect(files[0]).toMatch(/checkpoint$/)
    expect(files.length).toBeGreaterThan(2)
    expect(needed).toBeGreaterThan(list.filter(({ file }) => file === files[0]).length)
    expect(openAll(image, { segmentBytesMax: 1_000 }).records).toEqual(list.map(({ record }) => record))
  })

  it('detects a wrong value, and a record that is lost without a report', () => {
    const truth = writeReferenceLog(TINY)
    const last = truth.list.at(-1)
    if (last?.record.kind !== 'write') throw new Error('a log ends with a write')
    const record = { ...last.record, upTo: last.record.upTo + 1 }
    const other = { ...truth, list: [...truth.list.slice(0, -1), { ...last, record }] }
    expect(() => openJudged(truth.image, other)).toThrow('is not what was written')

    const { outcome } = openJudged(truth.image, truth)
    const less = { ...outcome, prefix: outcome.prefix - 1 }
    expect(() => checkLosses(truth.image, less, truth)).toThrow('is undamaged, but was lost')
    expect(truth.image.has(segmentName(1))).toBe(false)
  })
})
