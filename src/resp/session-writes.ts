/**
 * The writes of one Redis client. Each is answered when the log holds it. Consecutive commands of one name wait in a
 * batch if each makes one change. The node takes the batch before it runs anything else for this client or another one.
 */

import { checkElement } from '../core/model/hidden-key.ts'
import { type Addition, type Change, changeSize } from '../core/model/write-request.ts'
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
const replySum: ChangeReply = (writer, sum) => writer.integer(Number(sum))

/** The node may refuse such an addition, since its own count would be no exact number. */
export function isHuge(change: Change): boolean {
  return change.kind === 'add' && Math.abs(change.by) >= HUGE_ADDITION
}

interface SessionWritesOptions {
  readonly notices: Pick<KeyNotices, 'areOn'>
  readonly timers: Pick<Timers, 'afterTurn'>
  readonly replies: OrderedReplies
  /** Those of the selected database. */
  readonly keys: () => Keyspace
  /** A write to a key that a clock far ahead has written takes such a time too, and with it all changes of the write. */
  readonly hasTimesAhead: () => boolean
  /** Fills the place with a reply, or for each command with the error that it throws. */
  readonly fill: (slot: ReplySlot, version: 2 | 3, reply: Reply, commands: number) => void
}

export class SessionWrites {
  /** Of the writes that wait for the log. */
  waitingBytes = 0
  /** Commands that wait for the log, without the first of each batch. */
  joinedCommands = 0
  /** The statistics of the running command. */
  runningCounts: CommandCounts | undefined
  readonly #options: SessionWritesOptions
  #batch: CommandBatch | undefined

  constructor(options: SessionWritesOptions) {
    this.#options = options
  }

  /** Writes at once. The reply is `OK` by default. */
  write(changes: readonly Change[], reply: WriteReply = replyOk): void {
    const { keys, replies } = this.#options
    const slot = new WriteSlot(replies.writer, reply)
    slot.counts = this.runningCounts
    for (const change of changes) slot.size += changeSize(change)
    // The node calls back after this turn, so the slot has its place by then. A refusal is thrown before.
    keys().write(changes, this.#written, undefined, slot)
    this.waitingBytes += slot.size
    replies.place(slot)
  }

  /** Makes the only change of a command, which may wait for the next command. */
  change(change: Change, reply: ChangeReply = replyOk): void {
    // A refusal of the node would hit all commands of the batch.
    if ('element' in change && change.element !== undefined) checkElement(change.key, change.element)
    const isAlone = this.#mustBeAlone(change)
    if (isAlone || this.#batch?.accepts(change) === false) this.end()
    this.#join(change, reply).push(change)
    if (isAlone) this.end()
  }

  /** The counter as the waiting additions leave it; `undefined`: the node has all additions to this one. */
  sumOf(key: string): number | undefined {
    const sum = this.#batch?.sumOf(key)
    if (sum === undefined && this.#batch?.changesWhole(key)) this.end()
    return sum
  }

  /** Adds to a counter, which is `sum` then. The write may wait for the next command. */
  add(addition: Addition, sum: number): void {
    checkElement(addition.key, addition.element)
    const isAlone = this.#mustBeAlone(addition)
    const isSameCounter = this.#batch?.sumOf(addition.key) !== undefined
    const mayJoin = isSameCounter || this.#batch?.accepts(addition) !== false
    if (isAlone || !mayJoin) this.end()
    this.#join(addition, replySum).add(addition, sum)
    if (isAlone) this.end()
  }

  /** Gives the waiting commands to the node. */
  end(): void {
    const batch = this.#batch
    if (batch === undefined) return
    this.#batch = undefined
    const { keys, timers } = this.#options
    try {
      keys().write(batch.changes, this.#written, undefined, batch.slot)
    } catch (error) {
      // The rights of the client have ended since. As from the node, the answer comes after this turn.
      timers.afterTurn(() => this.#answer(batch.slot, failure(error)))
    }
  }

  #mustBeAlone(change: Change): boolean {
    return this.#options.notices.areOn || isHuge(change)
  }

  /** The batch that takes the change, with the place of its reply. */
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

  /** An error in the writer, for example, belongs between this reply and the next one. */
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
