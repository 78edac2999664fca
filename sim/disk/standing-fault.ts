/**
 * The faults of a simulated disk, and the list of those that are active. `sim-mount.ts` and `file-bytes.ts` decide how
 * a failure affects the data.
 */

import type { SystemError } from '../../src/core/ports.ts'

export type DiskVerb = 'list' | 'open' | 'remove' | 'rename' | 'syncFolder' | 'read' | 'write' | 'sync' | 'truncate'

export interface DiskFailure extends SystemError {
  /** For a write: the fraction of its bytes that are written before the error, 0 to 1. */
  readonly writtenShare?: number | undefined
  /** For a sync: the disk reports success. */
  readonly isSilent?: boolean
}

/**
 * Called just before an operation executes. A returned failure makes the operation fail without effect, with two
 * exceptions: a short write stores some bytes, and a failed sync loses its unsynced data permanently. `name` is the
 * name of the file, or empty for the folder.
 */
export type DiskFault = (verb: DiskVerb, name: string) => DiskFailure | undefined

/** Creates an error like those of the operating system. */
export function systemError(code: string, text: string, writtenShare?: number): DiskFailure {
  return Object.assign(new Error(`${code}: ${text}`), { code, writtenShare })
}

/**
 * Items that are active until they are removed, in any order. `items` is replaced on each change, so callers may
 * iterate over it meanwhile.
 */
export class StandingFault<T> {
  items: readonly T[] = []
  #held: readonly { readonly item: T }[] = []

  /** The returned function removes the item. Further calls have no effect. */
  add(item: T): () => void {
    const held = { item }
    this.#set([...this.#held, held])
    return () => this.#set(this.#held.filter((other) => other !== held))
  }

  #set(held: readonly { readonly item: T }[]): void {
    this.#held = held
    this.items = held.map(({ item }) => item)
  }
}
