/**
 * Warns on the console where the program has passed no callback. Warnings are limited, so that a server that repeats a
 * call on every request does not flood its log.
 */

/** This many distinct warnings are logged. After that, the gaps between warnings double. */
const WARNINGS_MAX = 100

const warned = new Set<string>()
let unwarned = 0

export function warn(message: string): void {
  if (warned.has(message)) return
  if (warned.size < WARNINGS_MAX) warned.add(message)
  else if (!Number.isInteger(Math.log2(++unwarned))) return
  // biome-ignore lint/suspicious/noConsole: a client has no log, and the program has named no other place.
  console.warn(`hearsay: ${message}`)
}
