/**
 * The rule `manifest`: a run that records says so in one replicated entry, together with the gaps that it has caused.
 * That entry outlives all revisions that it describes.
 */

import type { ComputedChange } from '../model/entry-change.ts'
import { MANIFESTS } from '../model/history-key.ts'
import type { OriginId } from '../model/origin.ts'
import type { ReplicaOptions } from '../protocol/options.ts'
import {
  encodeJson,
  folderOf,
  type Gap,
  joinGaps,
  type Manifest,
  overlaps,
  type RemovalCause,
  type SkipCause,
} from './manifest.ts'

/** Beyond this number, a gap widens the latest one of its cause, however far apart they are. */
const GAPS_MAX = 16
/** Gaps of one cause that are closer than this become one. */
const JOINED_MS = 60_000
/** A gap extends this far beyond a skipped write, so that the following ones need not rewrite the manifest. */
const LEAD_MS = 1_000

export class OwnManifest {
  readonly #key: string
  readonly #options: ReplicaOptions
  readonly #gaps: Gap[] = []
  #hasNews = false
  /** The latest expiry of a revision that the manifest describes, in Unix ms. */
  #neededUntilMs = 0
  #expiresAt = 0

  constructor(origin: OriginId, options: ReplicaOptions) {
    this.#key = MANIFESTS + origin
    this.#options = options
  }

  get isWritten(): boolean {
    return this.#expiresAt > 0
  }

  get isDue(): boolean {
    return this.#hasNews || this.#neededUntilMs > this.#expiresAt
  }

  noteWrite(atMs: number): void {
    this.#keepUntil(atMs + this.#options.historyKeepMs)
  }

  noteSkipped(cause: SkipCause, key: string, atMs: number): void {
    this.#cover(cause, key, atMs, LEAD_MS)
  }

  noteRemoved(cause: RemovalCause, key: string, atMs: number, expiresAt: number): void {
    // The rule `nameless`.
    const configured = this.#options.historyPrefixes.find((prefix) => key.startsWith(prefix)) ?? ''
    this.#cover(cause, cause === 'erased' ? configured : key, atMs, 0)
    this.#keepUntil(expiresAt)
  }

  /** The caller must write the returned changes. */
  takeChanges(): readonly ComputedChange[] {
    if (!this.isDue) return []
    this.#hasNews = false
    return [this.#put()]
  }

  #put(): ComputedChange {
    const { historyPrefixes: prefixes, historyKeepMs: keepMs } = this.#options
    const manifest: Manifest = { prefixes, keepMs, gaps: this.#gaps }
    this.#expiresAt = this.#neededUntilMs + keepMs
    return { kind: 'putUntil', key: this.#key, value: encodeJson(manifest), expiresAt: this.#expiresAt }
  }

  #keepUntil(unixMs: number): void {
    this.#neededUntilMs = Math.max(this.#neededUntilMs, unixMs)
  }

  #cover(cause: Gap['cause'], key: string, atMs: number, leadMs: number): void {
    const reachMs = this.#gaps.length < GAPS_MAX ? JOINED_MS : Number.POSITIVE_INFINITY
    const at = this.#gaps.findLastIndex((gap) => gap.cause === cause && overlaps(gap, atMs - reachMs, atMs + reachMs))
    const near = this.#gaps[at]
    if (near !== undefined && overlaps(near, atMs, atMs) && key.startsWith(near.prefix)) return
    const gap = { cause, prefix: folderOf(key), fromMs: atMs, toMs: atMs + leadMs }
    if (near === undefined) this.#gaps.push(gap)
    else this.#gaps[at] = joinGaps(near, gap)
    this.#hasNews = true
  }
}
