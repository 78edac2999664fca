/**
 * The input and output of a running verb. Results are printed as text or JSON, and are never mixed with the progress
 * line. Resources that the verb registers are released when it ends, even if it fails.
 */

import { count } from '../../diagnosis/words.ts'
import { EXIT } from '../io/exit-codes.ts'
import type { Io } from '../io/io.ts'
import { type Paint, painter, plain } from '../terminal/style.ts'
import { reportFailure } from './failure.ts'

/** Minimum time between two updates of the progress, in ms. */
const PROGRESS_MS = 100
const ERASE_LINE = '\r\u001b[K'

export interface VerbIo extends Io {
  /** The colours of standard output. */
  readonly paint: Paint
  /**
   * Prints lines of text, and objects as JSON. If the reader has gone, the verb continues, so `| head` changes neither its
   * work nor its exit code. A listing that should end with its reader writes to `stdout` instead.
   */
  print(...lines: readonly (string | object)[]): Promise<void>
  /** Prints `json` with --json, and otherwise the lines. */
  result(json: object, ...lines: readonly string[]): Promise<void>
  /** Prints a line to standard error. */
  tell(line: string): void
  /** Prints a warning to standard error. The command continues. */
  warn(message: string): void
  /** `hint` replaces the hint of the error code. Resolves with the exit code. */
  fail(error: unknown, hint?: string): Promise<number>
  /** Reports that a key does not exist, and returns the exit code. */
  missing(key: string): number
  /** Shows one line on a terminal, which the next one overwrites. `text` is called only if an update is due. */
  progress(text: () => string): void
  /** Calls `end` when the verb ends. Callbacks run in reverse order of registration. */
  defer(end: () => unknown): void
}

export async function withVerbIo<R>(io: Io, isJson: boolean, work: (io: VerbIo) => Promise<R>): Promise<R> {
  const { stdout, stderr } = io
  const ends: (() => unknown)[] = []
  let shownMs = Number.NEGATIVE_INFINITY
  let isShown = false
  const clearProgress = (): void => {
    if (isShown) stderr.say(ERASE_LINE)
    isShown = false
  }
  const own: VerbIo = {
    ...io,
    paint: painter(stdout, io.env),
    async print(...lines) {
      clearProgress()
      for (const line of lines) await stdout.report(line)
    },
    result: (json, ...lines) => own.print(...(isJson ? [json] : lines)),
    tell(line) {
      clearProgress()
      stderr.say(`${line}\n`)
    },
    warn: (message) => own.tell(isJson ? JSON.stringify({ warning: { message } }) : `hearsay: ${plain(message)}`),
    fail(error, hint) {
      clearProgress()
      return reportFailure(error, io, isJson, hint)
    },
    missing(key) {
      const error = { code: 'ERR_NO_SUCH_KEY', message: 'no such key', retryable: false, maybeApplied: false, key }
      own.tell(isJson ? JSON.stringify({ error }) : `hearsay: no such key: ${JSON.stringify(key)}`)
      return EXIT.no
    },
    progress(text) {
      if (!stderr.isTerminal || performance.now() - shownMs < PROGRESS_MS) return
      shownMs = performance.now()
      isShown = true
      stderr.say(ERASE_LINE + text())
    },
    defer: (end) => void ends.push(end),
    onStop(listener, hears) {
      const end = io.onStop(listener, hears)
      ends.push(end)
      return end
    },
  }
  const done = work(own).finally(clearProgress)
  await Promise.allSettled([done])
  return ends.reduceRight((before: Promise<R>, end) => before.finally(end), done)
}

/** Shows `read 35 % of 1,234 bytes`. */
export function readProgress(io: VerbIo): (bytes: number, bytesAll: number) => void {
  return (bytes, all) =>
    io.progress(() => `read ${Math.floor((bytes / Math.max(1, all)) * 100)} % of ${count(all, 'byte')}`)
}
