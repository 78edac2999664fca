/**
 * The versions that a client has seen on a detour (see `quorum-route.ts`), and that its home node may not have yet. The
 * client must not read older versions of these keys afterwards.
 */

import { compareVersions, type Entry, type Version } from '../../core/model/entry.ts'

/** Beyond this many keys, the least recently used one is forgotten. */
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

  /** Whether this entry from the home node is at least as new as the version seen on a detour. */
  isRecent(key: string, shown: Entry | undefined): boolean {
    const known = this.#versions.get(key)
    return known === undefined || (shown !== undefined && compareVersions(shown, known) >= 0)
  }

  forget(key: string): void {
    this.#versions.delete(key)
  }
}
