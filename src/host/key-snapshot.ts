/**
 * Keeps some keys readable as of one instant, for a `getMany` whose client reads the reply slowly. It copies an entry only
 * if the key changes before it is sent, and shares the memory limit and the idle timeout of scans.
 */

import { HearsayError } from '../core/errors.ts'
import { type Entry, entrySize, isExpired, removalEvent, shownEntry } from '../core/model/entry.ts'
import { shownKeyOf } from '../core/model/hidden-key.ts'
import type { KeyRange } from '../core/model/key-range.ts'
import type { Now } from '../core/protocol/step.ts'
import type { Replica } from '../core/replica.ts'
import type { OpenSnapshot } from '../core/store/scan-snapshots.ts'
import { detachedEntry } from '../core/store/table/detached-values.ts'
import { withValue } from '../core/values/visible-entries.ts'

interface SnapshotPorts {
  readonly replica: Replica
  now(): Now
  /** Applies to the store all pending changes of these keys that readers can already see. */
  complete(keys: readonly string[]): void
}

export class KeySnapshot implements OpenSnapshot {
  readonly range: KeyRange = {}
  bytesKept = 0
  askedMs: number
  readonly #ports: SnapshotPorts
  readonly #keys: Set<string>
  /** The original entries of the keys that have changed since the snapshot began. */
  readonly #former = new Map<string, Entry | undefined>()

  constructor(keys: readonly string[], ports: SnapshotPorts) {
    this.#ports = ports
    this.#keys = new Set(keys)
    this.askedMs = ports.now().monoMs
    ports.complete(keys)
    ports.replica.store.scanSnapshots.add(this)
  }

  get keysKept(): number {
    return this.#former.size
  }

  /** Throws `ERR_VIEW_LOST` if the store has dropped the snapshot. */
  borrow(key: string): Entry | undefined {
    const { replica, now, complete } = this.#ports
    // The changes of a later commit reach `noteChange` only when they are merged.
    if (replica.store.isApplying) complete([key])
    if (!this.#keys.has(key)) throw new HearsayError('ERR_VIEW_LOST', 'the snapshot of this getMany has expired')
    this.askedMs = now().monoMs
    if (!this.#former.has(key)) return replica.values.visible.read(key, now)
    const former = this.#former.get(key)
    const hasExpired = former?.kind === 'live' && isExpired(former, replica.advanceReadClock(now()))
    return hasExpired ? removalEvent(former, former.expiresAt) : former
  }

  /** The reader no longer needs this key. */
  release(key: string): void {
    const former = this.#former.get(key)
    if (former !== undefined) this.bytesKept -= entrySize(former)
    this.#former.delete(key)
    this.#keys.delete(key)
  }

  noteChange(storedKey: string): void {
    const key = shownKeyOf(storedKey)
    if (!this.#keys.has(key) || this.#former.has(key)) return
    const { values, store } = this.#ports.replica
    const entry = values.visible.merged(key) ?? store.stored(key)
    const former = entry && detachedEntry(withValue(shownEntry(entry)))
    this.#former.set(key, former)
    if (former !== undefined) this.bytesKept += entrySize(former)
  }

  close(): void {
    this.#ports.replica.store.scanSnapshots.delete(this)
    this.#keys.clear()
    this.#former.clear()
    this.bytesKept = 0
  }
}
