/**
 * The keys whose newest versions a client has seen on a detour, and its own node may lack. The client must not read an
 * older version of them afterwards.
 */

import { compareVersions, type Entry, type Version } from '../../core/model/entry.ts'

/** Above it, the client forgets the key that it has used least recently. */
const KEYS_MAX = 10_000

export class KeysAhead {
  readonly #versions = new Map<string, Version>()

  has(key: string): boolean {
    return this.#versions.size > 0 && this.#versions.has(key)
  }

  note(key: string, { time, origin }: Version): void {
    const known = this.#versions.get(key)
    if (known !== undefined && compareVersions(known, { time, origin }) > 0) return
    this.#versions.delete(key)
    this.#versions.set(key, { time, origin })
    const [oldest = key] = this.#versions.keys()
    if (this.#versions.size > KEYS_MAX) this.#versions.delete(oldest)
  }

  /** Whether the client may return this entry of its own node. */
  isRecent(key: string, shown: Entry | undefined): boolean {
    const known = this.#versions.get(key)
    return known === undefined || (shown !== undefined && compareVersions(shown, known) >= 0)
  }

  forget(key: string): void {
    this.#versions.delete(key)
  }
}
