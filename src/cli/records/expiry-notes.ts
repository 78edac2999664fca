/** Explains how an import reads an expiry whose unit is doubtful. Each kind of doubt is reported for its first record. */

import type { ImportRecord } from './import-record.ts'

/** As Unix ms, lower times are before 2001, and higher ones beyond the longest expiry. */
const PLAUSIBLE_MS_MIN = 1e12
const PLAUSIBLE_MS_MAX = 1e15
/** Programs write this time to mark a value as expired, as in `PEXPIREAT key 1`. */
const LONG_AGO_MS = 1

export class ExpiryNotes {
  #bareTtl: string | undefined
  #tooEarly: string | undefined
  #tooLate: string | undefined

  add({ ttl, hasBareTtl, expiresAt }: ImportRecord, line: number): void {
    if (hasBareTtl && ttl !== undefined)
      this.#bareTtl ??= `line ${line}: a "ttl" without a unit is read as milliseconds, so ${ttl} expires after ${ttl / 1_000} seconds; if you meant seconds, write "${ttl}s" and import again`
    if (expiresAt === undefined || expiresAt === LONG_AGO_MS) return
    const reading = `line ${line}: "expiresAt" is read as Unix milliseconds, so ${expiresAt}`
    if (expiresAt < PLAUSIBLE_MS_MIN)
      this.#tooEarly ??= `${reading} is before 2002 and the record has expired; use "ttl" for a duration, or -1 for no expiry`
    if (expiresAt >= PLAUSIBLE_MS_MAX) this.#tooLate ??= `${reading} never comes; convert microseconds to milliseconds`
  }

  notes(): readonly string[] {
    return [this.#bareTtl, this.#tooEarly, this.#tooLate].filter((note) => note !== undefined)
  }
}
