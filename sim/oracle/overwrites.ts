/**
 * The truth about lost updates. Each write replaces the newest one of its key that its node had received. A write is lost
 * if it has not won and no write has replaced it.
 */

import { compareVersions, type Entry, isExpired, isSameWrite } from '../../src/core/model/entry.ts'
import { hasNoContent, isHiddenKey, isShardKey, shownKeyOf } from '../../src/core/model/hidden-key.ts'
import { unixMsFromHlc } from '../../src/core/model/hybrid-clock.ts'
import { lettersOf } from '../../src/core/model/origin.ts'
import type { Effect } from '../../src/core/protocol/step.ts'
import type { Replica } from '../../src/core/replica.ts'
import type { Coverage } from '../../src/core/state/coverage.ts'
import type { Ledger } from './ledger.ts'

export interface Overwrite {
  readonly entry: Entry
  readonly replaced: Entry | undefined
  /** Its node had reported the key as gone. A reconciliation does that before the version vector covers the delete. */
  readonly wasShownAbsent: boolean
}

export interface TrueLoss {
  readonly lost: Entry
  /** The next write of the key, whose author had not seen the lost one. */
  readonly kept: Entry
}

export class Overwrites {
  readonly #ledger: Ledger
  /** Key → its puts and deletes, by rising version. */
  readonly #byKey = new Map<string, Overwrite[]>()
  /** Node → what its latest process has received. */
  readonly #coverages = new Map<string, Coverage>()
  /** Process → key → its latest event. A transfer shows entries before the version vector covers them. */
  readonly #shown = new WeakMap<Coverage, Map<string, Entry>>()

  constructor(ledger: Ledger) {
    this.#ledger = ledger
  }

  /** Returns the writes of this step. If one call has written a key several times, they appear as one. */
  stepped({ options, origin, coverage }: Replica, effects: readonly Effect[]): readonly Overwrite[] {
    this.#coverages.set(options.name, coverage)
    const shown = this.#shown.getOrInsertComputed(coverage, () => new Map<string, Entry>())
    const written: Overwrite[] = []
    for (const effect of effects) {
      if (effect.kind !== 'notify') continue
      const ofCall = new Map<string, Overwrite>()
      for (const entry of effect.entries) {
        const isOwn = lettersOf(entry.origin) === lettersOf(origin) && isUsersWrite(entry)
        const overwrite = isOwn ? this.#add(entry, coverage, shown.get(entry.key)) : undefined
        shown.set(entry.key, entry)
        if (overwrite !== undefined) ofCall.set(entry.key, { ...(ofCall.get(entry.key) ?? overwrite), entry })
      }
      written.push(...ofCall.values())
    }
    return written
  }

  /** Writes that have vanished in a crash neither lose nor win. */
  losses(): readonly TrueLoss[] {
    const vectors = Array.from(this.#coverages.values(), ({ versionVector }) => versionVector)
    return [...this.#byKey.values()].flatMap((all) => {
      const surviving = all.filter(({ entry }) => vectors.some((vector) => vector.covers(entry)))
      const replaced = new Set(surviving.map((one) => one.replaced))
      return surviving.flatMap(({ entry: lost }, at) => {
        const kept = surviving[at + 1]?.entry
        return kept === undefined || replaced.has(lost) || this.#isHarmless(lost, kept) ? [] : [{ lost, kept }]
      })
    })
  }

  /** Whether `later` has replaced `earlier`, directly or through other writes. */
  follows(later: Entry, earlier: Entry): boolean {
    const all = this.#byKey.get(later.key) ?? []
    const replaced = all.find(({ entry }) => isSameWrite(entry, later))?.replaced
    return replaced !== undefined && (isSameWrite(replaced, earlier) || this.follows(replaced, earlier))
  }

  /** Returns `undefined` for a known version, as in the event of an expiry. */
  #add(entry: Entry, { versionVector }: Coverage, shown: Entry | undefined): Overwrite | undefined {
    const all = this.#byKey.getOrInsert(entry.key, [])
    const at = all.findLastIndex((one) => compareVersions(one.entry, entry) <= 0)
    if (isSameWrite(all[at]?.entry, entry)) return undefined
    const isReceived = (one: Entry): boolean => versionVector.covers(one) || isSameWrite(shown, one)
    const replaced = all.findLast((one, index) => index <= at && isReceived(one.entry))?.entry
    const overwrite = { entry, replaced, wasShownAbsent: shown?.kind === 'tombstone' }
    all.splice(at + 1, 0, overwrite)
    return overwrite
  }

  #isHarmless(lost: Entry, kept: Entry): boolean {
    if (lost.kind === 'tombstone') return kept.kind === 'tombstone'
    const latest = this.#ledger.touchesOf(lost).toSorted(compareVersions).at(-1) ?? lost
    return isExpired(latest, unixMsFromHlc(kept.time)) || (hasNoContent(lost.key) && kept.kind === 'live')
  }
}

/** Touches and expiries replace nothing, and nodes write shards and the entries of the empty key for themselves. */
function isUsersWrite({ kind, key, renews, expiresAt }: Entry): boolean {
  if (renews !== undefined || (kind === 'tombstone' && expiresAt !== undefined)) return false
  return !isHiddenKey(key) || (!isShardKey(key) && shownKeyOf(key) !== '')
}
