/**
 * The size of the entries of one batch. A batch is atomic because it has one log record and one push, so it must fit
 * into a frame, together with its revisions in the history.
 */

import type { Refusal } from '../errors.ts'
import { ENTRY_OVERHEAD_BYTES } from './entry.ts'
import type { EntryChange } from './entry-change.ts'
import { utf8Length } from './key.ts'

export const BATCH_ENTRIES_MAX = 200_000
/** The largest value has 16 MiB. The rest leaves room for its key, and for the elements that it replaces. */
const BATCH_MIB_MAX = 17
export const BATCH_ENTRY_BYTES_MAX: number = BATCH_MIB_MAX * 2 ** 20

export const BATCH_TOO_LARGE: Refusal = {
  code: 'ERR_BATCH_TOO_LARGE',
  reason: `one atomic write changes at most ${BATCH_ENTRIES_MAX} keys and elements, and ${BATCH_MIB_MAX} MiB: write them in parts`,
}

export class BatchSize {
  #entries = 0
  #bytes = 0

  get entries(): number {
    return this.#entries
  }

  get bytes(): number {
    return this.#bytes
  }

  get isTooLarge(): boolean {
    return this.#entries > BATCH_ENTRIES_MAX || this.#bytes > BATCH_ENTRY_BYTES_MAX
  }

  /** `bytes`: the total size of their keys and values. */
  add(entries: number, bytes: number): void {
    this.#entries += entries
    this.#bytes += bytes + entries * ENTRY_OVERHEAD_BYTES
  }

  /** A touch or a removal is logged and pushed without its value. */
  addChange(change: EntryChange): void {
    const valueBytes = change.kind === 'put' || change.kind === 'putUntil' ? change.value.length : 0
    this.add(1, utf8Length(change.key) + valueBytes)
  }

  copy(): BatchSize {
    const copy = new BatchSize()
    copy.#entries = this.#entries
    copy.#bytes = this.#bytes
    return copy
  }

  clear(): void {
    this.#entries = 0
    this.#bytes = 0
  }
}

/** Divides changes that need not be atomic into as few batches as the limits allow. */
export function inBatches(changes: readonly EntryChange[]): readonly (readonly EntryChange[])[] {
  const size = new BatchSize()
  const batches: EntryChange[][] = [[]]
  for (const change of changes) {
    size.addChange(change)
    if (size.isTooLarge) {
      batches.push([])
      size.clear()
      size.addChange(change)
    }
    batches.at(-1)?.push(change)
  }
  return batches
}
