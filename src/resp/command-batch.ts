/**
 * Combines consecutive commands of one Redis client into a single write. The fixed cost of a write is several times
 * that of a change, so batching makes pipelines much faster. Each command still gets its own reply.
 */

import type { Change, ChangeResult, Written } from '../core/model/write-request.ts'
import type { ReplySlot } from './ordered-replies.ts'
import type { CommandCounts } from './port-counts.ts'
import type { ReplyWriter } from './reply-writer.ts'

export const BATCH_COMMANDS_MAX = 256
/** The maximum total size of the keys and values in a batch. */
const BATCH_BYTES_MAX = 64 * 1024

export type WriteReply = (writer: ReplyWriter, written: Written) => void
/** The reply to a command with one change. */
export type ChangeReply = (writer: ReplyWriter, result: ChangeResult | undefined) => void

/** Reserves the position of a write's replies in the output, and stores what is needed to encode them. */
export class WriteSlot implements ReplySlot {
  bytes: readonly Buffer[] | undefined = undefined
  readonly isMuted: boolean
  readonly version: 2 | 3
  /** Writes the reply to one command, or those to all commands of a batch. */
  readonly reply: WriteReply
  commands = 1
  /** The statistics in which a failure of the write is counted. */
  counts: CommandCounts | undefined = undefined
  /** The total size of the keys and values, in bytes. */
  size = 0

  constructor({ isMuted, version }: ReplyWriter, reply: WriteReply) {
    this.isMuted = isMuted
    this.version = version
    this.reply = reply
  }
}

/** The slot outlives its batch until the log is synced, so it must not refer to the batch. */
function slotFor(writer: ReplyWriter, reply: ChangeReply): WriteSlot {
  const slot: WriteSlot = new WriteSlot(writer, (replies, { results = [] }) => {
    for (let at = 0; at < slot.commands; at++) reply(replies, results[at])
  })
  return slot
}

export class CommandBatch {
  readonly slot: WriteSlot
  readonly reply: ChangeReply
  /** One change for each command. */
  readonly changes: Change[] = []
  readonly #commandsMax: number
  /** The plain values and counters that the batch changes. */
  readonly #wholeKeys = new Set<string>()

  constructor(writer: ReplyWriter, commandsMax: number, reply: ChangeReply) {
    this.slot = slotFor(writer, reply)
    this.reply = reply
    this.#commandsMax = commandsMax
  }

  hasRoomFor(size: number): boolean {
    return this.slot.commands < this.#commandsMax && this.slot.size + size <= BATCH_BYTES_MAX
  }

  /** Whether the batch changes the plain value or the counter of this key. */
  changesWhole(key: string): boolean {
    return this.#wholeKeys.has(key)
  }

  /** A batch changes a key only once: watchers must see each plain value, and each increment is checked for overflow. */
  accepts(change: Change): boolean {
    return !(isOfWholeKey(change) && this.changesWhole(change.key))
  }

  push(change: Change): void {
    this.changes.push(change)
    if (isOfWholeKey(change)) this.#wholeKeys.add(change.key)
  }
}

/** Whether the change affects a plain value or a counter, which is stored as the element with the empty name. */
function isOfWholeKey(change: Change): boolean {
  return !('element' in change && change.element)
}
