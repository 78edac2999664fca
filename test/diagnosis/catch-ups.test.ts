/** The line `catching up` of `hearsay status`. */

import { expect, it } from 'vitest'
import type { CatchUpReport, StatusReport } from '../../src/core/protocol/report.ts'
import { catchUpWords } from '../../src/diagnosis/catch-ups.ts'

const MIB = 2 ** 20
const RECEIVING: CatchUpReport = { from: 'n1', state: 'receiving', receivedBytes: MIB, elapsedMs: 20_000 }

const wordsOf = (...catchUps: CatchUpReport[]) => catchUpWords({ catchUps } as unknown as StatusReport)

it('is missing without a long transfer', () => {
  expect(wordsOf()).toBeUndefined()
})

it.each([
  [{}, /^from n1: 1 MiB in 20.0 s$/],
  [{ expectedBytes: 4 * MIB }, /of about 4 MiB \(25 %\)/],
  [{ expectedBytes: MIB }, /\(99 %\)/],
  [{ state: 'interrupted' }, /when the link returns$/],
  [{ state: 'waiting' }, /waits for its turn$/],
] as const)('describes %j', (more, words) => {
  expect(wordsOf({ ...RECEIVING, ...more })).toMatch(words)
})

it('counts the transfers that do not fit', () => {
  expect(wordsOf(...Array(5).fill(RECEIVING))).toMatch(/2 more transfers, which --json lists$/)
})
