/**
 * The writes of one Redis client. Each is acknowledged once it is in the log. Consecutive commands of the same name are
 * batched if each makes a single change. The batch is submitted before any other command of any client runs.
 */

import { checkElement } from '../core/model/hidden-key.ts'
import { type Change, changeSize } from '../core/model/write-request.ts'
import type { Timers } from '../core/ports.ts'
import type { WriteDone } from '../host/host-api.ts'
import { BATCH_COMMANDS_MAX, type ChangeReply, CommandBatch, type WriteReply, WriteSlot } from './command-batch.ts'
import type { Keyspace } from './keyspace.ts'
import type { OrderedReplies, ReplySlot } from './ordered-replies.ts'
import type { CommandCounts } from './port-counts.ts'
import type { KeyNotices } from './pubsub/key-notices.ts'
import { failure, type Reply, type ReplyWriter } from './reply-writer.ts'

const HUGE_ADDITION: number = 2 ** 40

const replyOk = (writer: ReplyWriter): void => writer.simple('OK')

/**
 * Whether an increment is so large that the node may refuse it, because its share of the counter would lose precision.
 */
export function isHuge(change: Change): boolean {
  return change.kind === 'add' && Math.abs(change.by) >= HUGE_ADDITION
}

interface SessionWritesOptions {
  readonly notices: Pick<KeyNotices, 'areOn'>
  readonly timers: Pick<Timers, 'afterTurn'>
  readonly replies: OrderedReplies
  /** Returns the keys of the selected database. */
  readonly keys: () => Keyspace
  /**
   * Whether some entries have timestamps far in the future. Overwriting one gives the whole write such a timestamp, so
   * commands are not batched then.
   */
  readonly hasTimesAhead: () => boolean
  /** Whether the key holds a merged value. Replacing one may be refused for its size, so that is not batched. */
  readonly isMerged: (key: string) => boolean
  /** Fills a slot with a reply. If the reply throws, each of the slot's commands gets the error. */
  readonly fill: (slot: ReplySlot, version: 2 | 3, reply: Reply, commands: number) => void
}

export class SessionWrites {
  /** The size of the writes that are waiting for the log. */
  waitingBytes = 0
  /** The number of commands that are waiting for the log, not counting the first of each batch. */
  joinedCommands = 0
  /** The statistics of the running command. */
  runningCounts: CommandCounts | undefined
  readonly #options: SessionWritesOptions
  #batch: CommandBatch | undefined

  constructor(options: SessionWritesOptions) {
    this.#options = options
  }

  /** Writes immediately, without batching. The default reply is `OK`. */
  write(changes: readonly Change[], reply: WriteReply = replyOk, heldBytes = 0): void {
    const { keys, replies } = this.#options
    const slot = new WriteSlot(replies.writer, reply)
    slot.counts = this.runningCounts
    slot.size += heldBytes
    for (const change of changes) slot.size += changeSize(change)
    // The callback runs after this turn, when the slot has been placed. A synchronous refusal throws before it is
    // placed.
    keys().write(changes, this.#written, undefined, slot)
    this.waitingBytes += slot.size
    replies.place(slot)
  }

  /** Writes the only change of a command, which may be batched with the following commands. */
  change(change: Change, reply: ChangeReply = replyOk): void {
    // Validate now, because a later refusal would fail every command of the batch.
    if ('element' in change && change.element !== undefined) checkElement(change.key, change.element)
    const isAlone = this.#mustBeAlone(change)
    if (isAlone || this.#batch?.accepts(change) === false) this.end()
    this.#join(change, reply).push(change)
    if (isAlone) this.end()
  }

  /** Submits the open batch if it changes the plain value or the counter of this key, so that reads see the change. */
  endIfChanging(key: string): void {
    if (this.#batch?.changesWhole(key) === true) this.end()
  }

  /** Submits the open batch. */
  end(): void {
    const batch = this.#batch
    if (batch === undefined) return
    this.#batch = undefined
    const { keys, timers } = this.#options
    try {
      keys().write(batch.changes, this.#written, undefined, batch.slot)
    } catch (error) {
      // The client has lost its rights meanwhile, or the batch needs too much memory. Like any result of a write, the
      // error is delivered after this turn.
      timers.afterTurn(() => this.#answer(batch.slot, failure(error)))
    }
  }

  #mustBeAlone(change: Change): boolean {
    if (change.kind === 'put' && this.#options.isMerged(change.key)) return true
    return this.#options.notices.areOn || isHuge(change)
  }

  /** Accounts for a command in the open batch, or in a new one, and returns that batch. */
  #join(change: Change, reply: ChangeReply): CommandBatch {
    this.#options.keys().mustWrite(change.key)
    const size = changeSize(change)
    let batch = this.#batch
    if (batch?.reply === reply && batch.hasRoomFor(size) && this.#isLastReply(batch.slot)) {
      batch.slot.commands++
      this.joinedCommands++
    } else {
      batch = this.#beginBatch(reply)
    }
    batch.slot.counts = this.runningCounts
    batch.slot.size += size
    this.waitingBytes += size
    return batch
  }

  /**
   * Whether the next reply would directly follow this slot. An error in the writer, for example, must come between
   * them.
   */
  #isLastReply(slot: WriteSlot): boolean {
    const { writer } = this.#options.replies
    return writer.length === 0 && slot.isMuted === writer.isMuted
  }

  #beginBatch(reply: ChangeReply): CommandBatch {
    const { replies, hasTimesAhead } = this.#options
    this.end()
    this.#batch = new CommandBatch(replies.writer, hasTimesAhead() ? 1 : BATCH_COMMANDS_MAX, reply)
    replies.place(this.#batch.slot)
    return this.#batch
  }

  readonly #written: WriteDone<WriteSlot> = (error, written, slot) =>
    this.#answer(slot, (writer) => {
      if (error !== undefined && slot.counts !== undefined) slot.counts.failed += slot.commands
      if (error !== undefined) throw error
      if (written !== undefined) slot.reply(writer, written)
    })

  #answer(slot: WriteSlot, reply: Reply): void {
    this.waitingBytes -= slot.size
    this.joinedCommands -= slot.commands - 1
    this.#options.fill(slot, slot.version, reply, slot.commands)
  }
}
