/**
 * The memory of the running command of a Redis client. A reply cannot be paged, and its size shows only while it is written.
 * If the budget has no room for it, a read is undone and repeated later. If it outgrows the budget, the command fails.
 */

import { SMALL_BYTES } from '../budget/budget-size.ts'
import type { ConnectionAccount } from '../budget/connection-account.ts'
import { BUFFER_BYTES, ReplyWriter } from './reply-writer.ts'
import { RespError } from './resp-error.ts'
import type { RespShared } from './resp-shared.ts'

/** A command that computes with all elements of a value needs about this much heap for each, bytes. */
const ELEMENT_HEAP_BYTES = 200
/** What a command leaves free of the budget, for the socket's own objects and for small requests of other clients. */
const MARGIN_BYTES = 512 * 1024
const READ_IN_PARTS = '. Read in parts, as with SCAN, HSCAN, SSCAN or ZSCAN'

/** Thrown through a command that must be repeated when the session is resumed. */
export const NO_ROOM: Error = new Error('the connection budget has no room for the reply yet')

export class CommandMemory {
  /** The running command has no effect beside its reply. */
  isRepeatable = false
  readonly #account: ConnectionAccount
  readonly #shared: Pick<RespShared, 'api' | 'budget'>
  #heapBytes = 0
  #allowedBytes = 0
  /** The items of a reply that is built in slices. */
  #items: ReplyWriter | undefined

  constructor(account: ConnectionAccount, shared: Pick<RespShared, 'api' | 'budget'>) {
    this.#account = account
    this.#shared = shared
  }

  get bytes(): number {
    return this.#heapBytes + (this.#items?.length ?? 0)
  }

  /** A writer for the items of a reply that is built in slices. It throws when there is no memory for more. */
  beginItems(): ReplyWriter {
    const items: ReplyWriter = new ReplyWriter((bytes) => {
      if (items.length > SMALL_BYTES) this.mustFit(bytes + BUFFER_BYTES, 'the reply needs', READ_IN_PARTS)
    })
    this.#items = items
    return items
  }

  /** Throws unless the running command has the memory to compute with this many further elements at once. */
  reserveElements(count: number): void {
    this.checkReply(this.#heapBytes, count * ELEMENT_HEAP_BYTES)
    this.#heapBytes += count * ELEMENT_HEAP_BYTES
  }

  /** Throws unless a reply of `writtenBytes` may grow by `bytes`. A single value may have to wait, but is never refused. */
  checkReply(writtenBytes: number, bytes: number): void {
    const account = this.#account
    const replyBytes = writtenBytes + bytes
    if (this.isRepeatable && replyBytes > this.#allowedBytes) {
      if (!account.hasRoomFor(replyBytes)) throw NO_ROOM
      // The next question comes when the reply has grown by half, and not for each buffer.
      this.#allowedBytes = 1.5 * replyBytes
    }
    if (replyBytes <= this.#shared.api.valueBytesMax + MARGIN_BYTES) return
    const mayWait = this.isRepeatable && replyBytes < this.#shared.budget.ledger.size.bytes / 4
    if (mayWait) return
    // From here on the reply is charged while it grows, so it would wait for its own memory.
    this.isRepeatable = false
    this.mustFit(bytes + BUFFER_BYTES, 'the reply needs', READ_IN_PARTS)
  }

  /** Whether the connection may hold this much more. */
  fits(bytes: number): boolean {
    return this.#account.mayHold(bytes + MARGIN_BYTES)
  }

  /** `subject` begins the error, and `advice` ends it. */
  mustFit(bytes: number, subject: string, advice = ''): void {
    if (bytes <= SMALL_BYTES || this.fits(bytes)) return
    const budget = `${Math.round(this.#shared.budget.ledger.size.bytes / 2 ** 20)} MiB`
    throw new RespError(`ERR ${subject} too much memory: all connections together may use ${budget}${advice}`)
  }

  /** The command has returned. If it `isBlocked`, it still builds its reply. */
  end(isBlocked: boolean): void {
    this.isRepeatable = false
    this.#heapBytes = 0
    this.#allowedBytes = 0
    if (!isBlocked) this.#items = undefined
  }
}
