/**
 * The values of a log record, for a start that needs no object for each: `move` points to one of them at a time. All are
 * plain, so they do not expire, and no touch has renewed them. Keys and values stay in the slice of the log, and the store
 * copies them from there. Most keys need no string either.
 */

import { type LiveEntry, liveEntry } from '../model/entry.ts'
import { shortText } from '../model/key.ts'
import type { OriginId } from '../model/origin.ts'

export class LoggedValues {
  /** The run whose version vector the record raises to `upTo`; `undefined` in a checkpoint. */
  author: OriginId | undefined
  upTo = 0
  bytes: Uint8Array = new Uint8Array(0)
  view: DataView = new DataView(this.bytes.buffer)
  length = 0

  readonly kind = 'live'
  readonly expiresAt: undefined
  readonly renews: undefined
  /** `undefined` if `shortText` can read the key from `bytes`. */
  keyText: string | undefined
  time = 0
  origin: OriginId = ''
  prior = 0
  /** The places of key and value in `bytes`. */
  keyFrom = 0
  keyTo = 0
  from = 0
  to = 0

  /** Of each value: key and origin; time and prior; the four places. */
  readonly #texts: (string | undefined)[] = []
  readonly #times: number[] = []
  readonly #places: number[] = []

  /** Begins with the values of another record. */
  begin(author: OriginId | undefined, upTo: number, bytes: Uint8Array): void {
    if (bytes !== this.bytes) this.view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length)
    this.author = author
    this.upTo = upTo
    this.bytes = bytes
    this.length = 0
  }

  add(key: string | undefined, time: number, origin: OriginId, prior: number): void {
    const at = 2 * this.length++
    this.#texts[at] = key
    this.#texts[at + 1] = origin
    this.#times[at] = time
    this.#times[at + 1] = prior
  }

  /** Tells where the latest key and value lie in `bytes`. */
  locate(keyFrom: number, keyTo: number, from: number, to: number): void {
    const at = 4 * (this.length - 1)
    this.#places[at] = keyFrom
    this.#places[at + 1] = keyTo
    this.#places[at + 2] = from
    this.#places[at + 3] = to
  }

  /** From now on the fields are those of this value. */
  move(at: number): void {
    this.keyText = this.#texts[2 * at]
    this.origin = this.#texts[2 * at + 1] ?? ''
    this.time = this.#times[2 * at] ?? 0
    this.prior = this.#times[2 * at + 1] ?? 0
    this.keyFrom = this.#places[4 * at] ?? 0
    this.keyTo = this.#places[4 * at + 1] ?? 0
    this.from = this.#places[4 * at + 2] ?? 0
    this.to = this.#places[4 * at + 3] ?? 0
  }

  /** The value as an entry, for all that needs an object. It is a view of `bytes`. */
  get entry(): LiveEntry {
    const key = this.keyText ?? shortText(this.bytes, this.keyFrom, this.keyTo - this.keyFrom) ?? ''
    return liveEntry(key, this.time, this.origin, this.bytes.subarray(this.from, this.to), this.prior)
  }
}
