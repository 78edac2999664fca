/**
 * The events that a device's watch has delivered since its latest boundary. They may contain part of a batch, so the
 * application does not see them yet. They are nevertheless saved, so that a long download can resume after a reload.
 */

import { invariant } from '../core/errors.ts'
import type { Entry } from '../core/model/entry.ts'
import { sizeOf } from './entry-frames.ts'

export class StagedEvents {
  /** By how many bytes these events will grow the mirror. */
  growthBytes = 0
  readonly #entries = new Map<string, Entry>()
  readonly #unsaved = new Map<string, Entry>()
  /** Whether the storage contains staged events that are still valid. */
  #hasSaved = false

  get size(): number {
    return this.#entries.size
  }

  get hasUnsaved(): boolean {
    return this.#unsaved.size > 0
  }

  has(key: string): boolean {
    return this.#entries.has(key)
  }

  /** `shown` is the mirror's current entry for this key. */
  add(entry: Entry, shown: Entry | undefined): void {
    this.growthBytes += sizeOf(entry) - sizeOf(this.#entries.get(entry.key) ?? shown)
    this.#entries.set(entry.key, entry)
    this.#unsaved.set(entry.key, entry)
  }

  /** Removes all events, and returns the latest of each key. */
  drain(): readonly Entry[] {
    const entries = [...this.#entries.values()]
    this.#entries.clear()
    this.#unsaved.clear()
    this.#hasSaved = false
    this.growthBytes = 0
    return entries
  }

  /** Returns the events for the next record, and whether the staged events of earlier records remain valid. */
  takeUnsaved(isWhole: boolean): { readonly entries: readonly Entry[]; readonly keepsStaged: boolean } {
    invariant(this.#unsaved.size <= this.size, 'an applied event is not saved as staged')
    const entries = [...(isWhole ? this.#entries : this.#unsaved).values()]
    const keepsStaged = this.#hasSaved
    this.markSaved()
    return { entries, keepsStaged }
  }

  markSaved(): void {
    this.#unsaved.clear()
    this.#hasSaved = this.size > 0
  }
}
