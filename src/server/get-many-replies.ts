/**
 * The replies to one `getMany`, which all show the same instant. They are usually sent in one turn. If the link has no
 * room for all of them, a snapshot keeps the remaining keys as they were.
 */

import { invalidArgument } from '../core/errors.ts'
import type { Entry } from '../core/model/entry.ts'
import type { HostReads } from '../host/host-api.ts'
import type { KeySnapshot } from '../host/key-snapshot.ts'

export class GetManyReplies {
  readonly #reads: Pick<HostReads, 'borrow' | 'snapshot'>
  readonly #unsent: Set<string>
  #hasBegun = false
  #snapshot: KeySnapshot | undefined

  constructor(reads: Pick<HostReads, 'borrow' | 'snapshot'>, keys: readonly string[]) {
    this.#reads = reads
    this.#unsent = new Set(keys)
    if (keys.length === 0 || this.#unsent.size < keys.length)
      throw invalidArgument('getMany needs at least one key, and no key twice')
  }

  /** Passes entries to `trySend` until it returns false. Returns whether all are sent. Throws `ERR_VIEW_LOST`. */
  send(trySend: (entry: Entry | undefined) => boolean): boolean {
    const source = this.#snapshot ?? this.#reads
    for (const key of this.#unsent) {
      const isSent = trySend(source.borrow(key))
      if (!isSent) break
      this.#hasBegun = true
      this.#unsent.delete(key)
      this.#snapshot?.release(key)
    }
    if (this.#unsent.size === 0) return true
    if (this.#hasBegun) this.#snapshot ??= this.#reads.snapshot([...this.#unsent])
    return false
  }

  close(): void {
    this.#snapshot?.close()
  }
}
