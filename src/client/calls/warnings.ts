/** Warnings about a program's input. Each is printed once in a process, so a call in a loop cannot flood a log. */

import { usableProcess } from './runtime-globals.ts'

const WARNINGS_MAX = 500

const printed = new Set<string>()
let isMuted = false

export function warnOnce(text: string): void {
  if (isMuted || printed.has(text)) return
  printed.add(text)
  warn(text)
  if (printed.size < WARNINGS_MAX) return
  isMuted = true
  warn(`further warnings are not shown, after ${WARNINGS_MAX} different ones`)
}

/** For the `hearsay` command, which warns in terms of its own flags and variables. */
export function muteWarnings(): void {
  isMuted = true
}

/** For tests. */
export function forgetWarnings(): void {
  printed.clear()
}

export function warn(text: string): void {
  const own = usableProcess()
  // biome-ignore lint/suspicious/noConsole: a browser has no other place for a warning.
  if (own?.emitWarning === undefined) console.warn(`hearsay: ${text}`)
  else own.emitWarning(`hearsay: ${text}`)
}

/** A key may contain a star, so a prefix that looks like a pattern cannot be refused. */
export function warnIfPattern(call: string, prefix: unknown): void {
  const isPattern = typeof prefix === 'string' && prefix.endsWith('*')
  if (isPattern) warnOnce(`${call} takes a prefix, not a pattern: remove the final *, which matches only a star`)
}
