/** `MULTI`, `EXEC` and `WATCH` of one client. */

import { type EntryHead, type LiveEntry, withoutValue } from '../core/model/entry.ts'
import { ValueSlab } from '../core/store/table/value-slab.ts'
import type { Batch } from '../host/batch.ts'
import type { Args } from './request-parser.ts'
import { RespError } from './resp-error.ts'
import { SizeRefusal } from './size-refusal.ts'

/** The maximum size of the commands between `MULTI` and `EXEC`. */
const QUEUED_BYTES_MAX = 64 * 1024 * 1024
/** The approximate memory overhead of a queued argument. */
const WORD_BYTES = 100
/** The heap that `EXEC` needs to plan, run and answer one command. */
const COMMAND_HEAP_BYTES = 1_536

interface Queue {
  readonly commands: Args[]
  bytes: number
  isBroken: boolean
}

/** Maps each watched key of the store to its version at the time of `WATCH`, or to `undefined` if it had no value. */
export type Watched = ReadonlyMap<string, EntryHead | undefined>

/** The writes of a running `EXEC`. */
export interface Execution {
  readonly batch: Batch
  /** The keys that it increments. */
  readonly incremented: ReadonlySet<string | undefined>
  /** Chosen once for all its commands. */
  readonly prefersMarkers: boolean
  /** The memory for the elements that it has rewritten so far. */
  rewriteBytes: number
}

export class Transaction {
  watched: Map<string, EntryHead | undefined> = new Map()
  /** The client relies on a `WATCH` that failed, so its next transaction must not run. */
  hasFailedWatch = false
  /** The memory of `watched`. */
  watchedBytes = 0
  #queue: Queue | undefined
  /** In the pool of `Buffer`, each queued argument could retain a whole block of other clients' garbage. */
  #slab: ValueSlab | undefined

  get queuedBytes(): number {
    return this.#queue?.bytes ?? 0
  }

  /** The estimated heap that `EXEC` will need. */
  get executionBytes(): number {
    return COMMAND_HEAP_BYTES * this.queued.length
  }

  get isOpen(): boolean {
    return this.#queue !== undefined
  }

  get queued(): readonly Args[] {
    return this.#queue?.commands ?? []
  }

  begin(): void {
    if (this.isOpen) throw new RespError('ERR MULTI calls can not be nested')
    this.#queue = { commands: [], bytes: 0, isBroken: false }
  }

  /** Makes `EXEC` fail, because a command was refused. */
  markFailed(): void {
    if (this.#queue !== undefined) this.#queue = { commands: [], bytes: 0, isBroken: true }
  }

  add(args: Args): void {
    if (this.#queue === undefined || this.#queue.isBroken) return
    // Copy the arguments, which are views of the socket's read buffer.
    const copies = args.map((arg) => this.#copy(arg))
    this.#queue.bytes += copies.reduce((sum, { length }) => sum + length + WORD_BYTES, 0)
    if (this.#queue.bytes > QUEUED_BYTES_MAX) {
      throw new SizeRefusal('ERR the transaction is too large: more than 64 MiB wait for EXEC')
    }
    this.#queue.commands.push(copies)
  }

  #copy(arg: Buffer): Buffer {
    this.#slab ??= new ValueSlab()
    const { buffer, byteOffset, length } = this.#slab.copy(arg)
    return Buffer.from(buffer, byteOffset, length)
  }

  /** Ends the transaction, and returns its commands with the watched keys. */
  end(): { readonly commands: readonly Args[]; readonly watched: Watched } {
    const queue = this.#queue
    if (queue === undefined) throw new RespError('ERR EXEC without MULTI')
    const { watched, hasFailedWatch } = this
    this.clear()
    if (queue.isBroken) throw new RespError('EXECABORT Transaction discarded because of previous errors.')
    if (hasFailedWatch) throw new RespError('EXECABORT Transaction discarded because its WATCH has failed.')
    return { commands: queue.commands, watched }
  }

  discard(): void {
    if (!this.isOpen) throw new RespError('ERR DISCARD without MULTI')
    this.clear()
  }

  /** Remembers only the version: the value would keep a chunk of the store alive. */
  watch(key: string, entry: LiveEntry | undefined): void {
    this.watchedBytes += 2 * (WORD_BYTES + key.length)
    this.watched.set(key, entry && withoutValue(entry))
  }

  unwatch(): void {
    this.watched = new Map()
    this.watchedBytes = 0
    this.hasFailedWatch = false
  }

  clear(): void {
    this.#queue = undefined
    this.unwatch()
  }
}

export function isSameValue(one: EntryHead | undefined, other: EntryHead | undefined): boolean {
  return one?.time === other?.time && one?.origin === other?.origin && one?.expiresAt === other?.expiresAt
}
