/** Untrusted clients cannot flood the log. */

import { expect, it } from 'vitest'
import { RepeatedWarnings, SUBJECTS_MAX } from '../../src/access/repeated-warnings.ts'
import type { Logger } from '../../src/core/ports.ts'

function bench() {
  const lines: object[] = []
  const time = { ms: 0 }
  const logger: Logger = { debug() {}, info() {}, warn: (fields) => void lines.push(fields), error() {} }
  const warnings = new RepeatedWarnings(logger, { wallMs: () => 0, monoMs: () => time.ms })
  return { lines, time, warn: (subject: string, text = 'A warning') => warnings.warn(subject, { subject }, text) }
}

it('logs each subject once a minute, with the number of warnings between two lines', () => {
  const { lines, time, warn } = bench()
  for (const ms of [0, 1, 59_999, 60_000, 119_999]) {
    time.ms = ms
    warn('a')
  }
  warn('b')
  expect(lines).toEqual([{ subject: 'a' }, { subject: 'a', more: 2 }, { subject: 'b' }])
})

it('logs a recurring warning at most a dozen times a day, but a different one about the same subject promptly', () => {
  const { lines, time, warn } = bench()
  for (; time.ms < 86_400_000; time.ms += 10_000) warn('a')
  expect(lines).toHaveLength(11)
  warn('a', 'Another warning')
  expect(lines).toHaveLength(12)
})

it('logs a bounded number of subjects in any minute, and others in the next', () => {
  const { lines, time, warn } = bench()
  for (let i = 0; i < 10 * SUBJECTS_MAX; i++) warn(`${i}`)
  expect(lines).toHaveLength(SUBJECTS_MAX)
  time.ms = 60_000
  for (let i = 0; i < 10 * SUBJECTS_MAX; i++) warn(`other ${i}`)
  expect(lines).toHaveLength(2 * SUBJECTS_MAX)
})
