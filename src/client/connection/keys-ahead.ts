/**
 * The versions that a client has seen on a detour (see `quorum-route.ts`), and that its home node may not have yet. The
 * client must not read older versions of these keys afterwards.
 */

import { CausalContext } from '../../core/model/causal-context.ts'
import { compareVersions, type Version } from '../../core/model/entry.ts'
import { inRange, type KeyRange } from '../../core/model/key-range.ts'
import { KeySpans } from './key-spans.ts'

/** Beyond this many keys, the least recently used one is only remembered roughly. */
const KEYS_MAX = 10_000

export class KeysAhead {
  readonly #versions = new Map<string, Version>()
  /** The keys that did not fit, and the newest of their versions. */
  #overflow: { readonly keys: KeySpans; readonly versions: CausalContext } | undefined

  get isEmpty(): boolean {
    return this.#versions.size === 0 && this.#overflow === undefined
  }

  versionOf(key: string): Version | undefined {
    return this.#versions.get(key)
  }

  /** The versions that the keys of this range may have. */
  versionsIn(range: KeyRange): Version[] {
    const exact = [...this.#versions].filter(([key]) => inRange(key, range))
    return [...exact.map(([, version]) => version), ...this.#overflowIn(range)]
  }

  /** The versions that these keys may have, where `versionOf` does not know them. */
  overflowOf(keys: readonly string[]): Version[] {
    const mayHaveOverflown = (key: string): boolean =>
      !this.#versions.has(key) && this.#overflow?.keys.overlaps({ gte: key, lte: key }) === true
    return keys.some(mayHaveOverflown) ? this.#overflowIn({}) : []
  }

  note(key: string, { time, origin }: Version): void {
    const known = this.#versions.get(key)
    if (known !== undefined && compareVersions(known, { time, origin }) > 0) return
    this.#versions.delete(key)
    this.#versions.set(key, { time, origin })
    if (this.#versions.size <= KEYS_MAX) return
    const [[oldest, version] = [key, { time, origin }]] = this.#versions
    this.#versions.delete(oldest)
    this.#overflow ??= { keys: new KeySpans(), versions: new CausalContext() }
    this.#overflow.keys.add(oldest)
    this.#overflow.versions.note(version)
  }

  /** The home node has this version of the key, or a newer one. */
  reached(key: string, version: Version): void {
    const known = this.#versions.get(key)
    if (known !== undefined && compareVersions(version, known) >= 0) this.#versions.delete(key)
  }

  /** The home node has all writes up to these. */
  covered(writes: CausalContext): void {
    for (const [key, version] of this.#versions) if (writes.includes(version)) this.#versions.delete(key)
    if (this.#overflowIn({}).every((version) => writes.includes(version))) this.#overflow = undefined
  }

  forget(key: string): void {
    this.#versions.delete(key)
  }

  #overflowIn(range: KeyRange): Version[] {
    if (this.#overflow?.keys.overlaps(range) !== true) return []
    return this.#overflow.versions.toEntries().map(([origin, time]) => ({ time, origin }))
  }
}
