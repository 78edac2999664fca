/**
 * Keeps the writes of a store and its sub-stores in the order of their calls, although a few must first read to check a
 * condition. Usually no write is waiting, and each goes to the byte store at once.
 */

import type { Change } from '../../core/model/write-request.ts'
import { failedCall } from '../calls/call-promise.ts'
import type { ByteStore, WriteDone } from './byte-store.ts'
import type { BatchOptions } from './store.ts'

export type Settle<T> = (result: T | Promise<never>) => void

/** The changes of a write, or a function that reads, and then returns them or fails. */
export type PlannedChanges = readonly Change[] | (() => Promise<readonly Change[]>)

export class OrderedWrites {
  readonly #bytes: ByteStore
  /** Resolves when the last waiting write has been passed on. */
  #last: Promise<void> | undefined

  constructor(bytes: ByteStore) {
    this.#bytes = bytes
  }

  write<T>(
    planned: PlannedChanges,
    options: BatchOptions | undefined,
    done: WriteDone<Settle<T>>,
    settle: Settle<T>,
  ): void {
    if (this.#last === undefined && typeof planned !== 'function') this.#bytes.write(planned, options, done, settle)
    else this.#enqueue(planned, options, done, settle)
  }

  #enqueue<T>(
    planned: PlannedChanges,
    options: BatchOptions | undefined,
    done: WriteDone<Settle<T>>,
    settle: Settle<T>,
  ): void {
    const passOn = async (): Promise<void> => {
      const changes = await changesOf(planned)
      this.#bytes.check()
      this.#bytes.write(changes, options, done, settle)
    }
    const turn: Promise<void> = Promise.resolve(this.#last)
      .then(passOn)
      .catch((error) => settle(failedCall(error)))
      .then(() => {
        if (this.#last === turn) this.#last = undefined
      })
    this.#last = turn
  }
}

async function changesOf(planned: PlannedChanges): Promise<readonly Change[]> {
  return typeof planned === 'function' ? planned() : planned
}
