/** The verdicts that need an old history, or sums of fractions. */

import { expect, it } from 'vitest'
import type { ListedRevision } from '../../src/client/revision-list.ts'
import type { KeyState } from '../../src/core/history/revision.ts'
import { liveEntry } from '../../src/core/model/entry.ts'
import { HLC_PER_MS, unixMsFromHlc } from '../../src/core/model/hybrid-clock.ts'
import { undosOf } from '../../src/undo/undo.ts'
import { verdictOn } from '../../src/undo/verdict.ts'

const version = { time: 9_000 * HLC_PER_MS, origin: 'a/1/1/abcdefghij' }
const nowMs = unixMsFromHlc(version.time)
const state = (kind: KeyState['kind'], text: string): KeyState => ({
  kind,
  value: Buffer.from(text),
  expiresAt: undefined,
})
const MISTAKE = state('plain', '5')

/** The mistake has replaced a value that was 8 s old, and revisions are kept for 5 s. */
async function verdictOf(before: KeyState, current: KeyState, agoMs: number, after = MISTAKE) {
  async function* revisions(): AsyncIterable<ListedRevision> {
    const flags = { isAgreed: false, isRevert: false, isMovedIn: false, isLost: false }
    const replacedTime = 1_000 * HLC_PER_MS
    yield { ...flags, key: 'k', storedKey: '', version, atMs: nowMs, by: 'ada', before, after, replacedTime }
  }
  const selection = { fromMs: nowMs - agoMs, toMs: nowMs, by: undefined, isSliding: true }
  const report = { nowMs, keepMs: 5_000, prefixes: [''], gaps: [], revertRoomBytes: 0 }
  const { value: undo } = await undosOf(revisions(), selection, report).next()
  const entry = liveEntry('k', version.time + Number(current !== after), version.origin, current.value)
  return verdictOn(undo, {
    entry,
    current,
    nowMs,
    includeTouched: false,
    isNeededUpdate: false,
  })
}

it.each([
  [7_000, 'restored'],
  [8_500, 'skipped'],
])('a period of %i ms restores no intermediate value from beyond the retention: %s', async (agoMs, kind) => {
  expect(await verdictOf(state('plain', '1'), MISTAKE, agoMs)).toMatchObject({ kind })
})

it.each([
  ['19.99', '1999', '1999', '19.99'],
  ['19.99', '1999', '1999.1', '20.09'],
  ['19.99', '1000000000000000', '1000000000000000', '19.99'],
  ['0.3333333333333333', '1999', '1999', '0.3333333333333333'],
])('a counter of %s that was set to %s and now has %s returns to %s', async (before, mistake, now, expected) => {
  const after = state('plain', mistake)
  const current = now === mistake ? after : state('counter', now)
  const verdict = await verdictOf(state('counter', before), current, 7_000, after)
  expect(verdict).toMatchObject({ to: { value: Buffer.from(expected) } })
})
