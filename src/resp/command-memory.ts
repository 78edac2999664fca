/**
 * Accounts for the memory of a Redis client's running command. A reply cannot be paged, and its size becomes known only
 * as it is written. If the budget currently lacks the capacity, the command is abandoned and retried. If the reply is
 * too large for the budget, the command fails.
 */

import { SMALL_BYTES } from '../budget/budget-size.ts'
import type { ConnectionAccount } from '../budget/connection-account.ts'
import { BUFFER_BYTES, ReplyWriter } from './reply-writer.ts'
import { RespError } from './resp-error.ts'
import type { RespShared } from './resp-shared.ts'

/** The approximate heap usage per element when a command loads a whole value. */
const ELEMENT_HEAP_BYTES = 200
/**
 * The part of the budget that a command leaves free, for the socket's own objects and for small requests of other
 * clients.
 */
const MARGIN_BYTES = 512 * 1024
const READ_IN_PARTS = '. Read in parts, as with SCAN, HSCAN, SSCAN or ZSCAN'

/** Thrown to abandon a command, which is retried when the session resumes. */
export const RETRY_LATER: Error = new Error('the command cannot run yet')

export class CommandMemory {
  /** Whether the running command has no side effects, and is therefore safe to retry. */
  isRepeatable = false
  readonly #account: ConnectionAccount
  readonly #shared: Pick<RespShared, 'api' | 'budget'>
  #heapBytes = 0
  #allowedBytes = 0
  /** The arguments of the commands that have returned, but not replied yet. */
  #keptBytes = 0
  /** The items of a reply that is built in slices. */
  #items: ReplyWriter | undefined

  constructor(account: ConnectionAccount, shared: Pick<RespShared, 'api' | 'budget'>) {
    this.#account = account
    this.#shared = shared
  }

  get bytes(): number {
    return this.#heapBytes + this.#keptBytes + (this.#items?.length ?? 0)
  }

  /** Charges the arguments of a command that must wait, or throws. Returns the function that ends the charge. */
  keep(bytes: number): () => void {
    // The items are charged already.
    const isSmall = bytes + (this.#items?.length ?? 0) <= SMALL_BYTES
    if (!isSmall && !this.fits(bytes)) throw this.#refusal('the waiting commands need', '')
    this.#keptBytes += bytes
    return () => {
      this.#keptBytes -= bytes
    }
  }

  /** Frees a reply that will not be sent. */
  dropItems(): void {
    this.#items = undefined
  }

  /** A writer for the items of a reply that is built in slices. It throws when there is no memory for more. */
  beginItems(): ReplyWriter {
    const items: ReplyWriter = new ReplyWriter((bytes) => {
      if (items.length > SMALL_BYTES) this.mustFit(bytes + BUFFER_BYTES, 'the reply needs', READ_IN_PARTS)
    })
    this.#items = items
    return items
  }

  /** Reserves memory for loading `count` more elements, or throws. */
  reserveElements(count: number): void {
    this.reserveHeap(count * ELEMENT_HEAP_BYTES)
  }

  /** Reserves memory until the command returns, or throws. */
  reserveHeap(bytes: number): void {
    this.checkReply(this.#heapBytes, bytes)
    this.#heapBytes += bytes
  }

  /** Throws unless a reply of `writtenBytes` may grow by `bytes`. A single value may have to wait, but is never refused. */
  checkReply(writtenBytes: number, bytes: number): void {
    const account = this.#account
    const replyBytes = writtenBytes + bytes
    if (this.isRepeatable && replyBytes > this.#allowedBytes) {
      if (!account.hasRoomFor(replyBytes)) throw RETRY_LATER
      // Check again when the reply has grown by half, instead of for every buffer.
      this.#allowedBytes = 1.5 * replyBytes
    }
    if (replyBytes <= this.#shared.api.valueBytesMax + MARGIN_BYTES) return
    const mayWait = this.isRepeatable && replyBytes < this.#shared.budget.ledger.size.bytes / 4
    if (mayWait) return
    // From here on the reply is charged as it grows, so a retry would wait for memory that the reply itself occupies.
    this.isRepeatable = false
    this.mustFit(bytes + BUFFER_BYTES, 'the reply needs', READ_IN_PARTS)
  }

  /** Whether the connection may use this much more memory. */
  fits(bytes: number): boolean {
    return this.#account.mayHold(bytes + MARGIN_BYTES)
  }

  /** Throws unless `bytes` fit. The error message begins with `subject` and ends with `advice`. */
  mustFit(bytes: number, subject: string, advice = ''): void {
    if (bytes > SMALL_BYTES && !this.fits(bytes)) throw this.#refusal(subject, advice)
  }

  #refusal(subject: string, advice: string): RespError {
    const budget = `${Math.round(this.#shared.budget.ledger.size.bytes / 2 ** 20)} MiB`
    return new RespError(`ERR ${subject} too much memory: all connections together may use ${budget}${advice}`)
  }

  /** Called when the command returns. A blocked command keeps its items, because it is still building its reply. */
  end(isBlocked: boolean): void {
    this.isRepeatable = false
    this.#heapBytes = 0
    this.#allowedBytes = 0
    if (!isBlocked) this.dropItems()
  }
}
