/**
 * Combines consecutive commands of one Redis client into a single write. The fixed cost of a write is several times
 * that of a change, so batching makes pipelines much faster. Each command still gets its own reply.
 */

import type { Addition, Change, ChangeResult, Written } from '../core/model/write-request.ts'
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

/** Each command has a change of its own. */
interface SeparateChanges {
  readonly kind: 'separate'
  readonly changes: Change[]
  /**
   * The plain values and counters that the batch changes. Watchers must see every value of such a key, so a batch
   * changes it only once.
   */
  readonly wholeKeys: Set<string>
}

/** All commands add to one counter, and share one change. */
interface OneCounter {
  readonly kind: 'counter'
  /** The sum of all increments. */
  total: Addition
  /** The running total of the increments after each command. */
  readonly steps: number[]
  /** The value of the counter after all increments, as this client sees it. */
  sum: number
}

export class CommandBatch {
  readonly slot: WriteSlot
  readonly reply: ChangeReply
  readonly #commandsMax: number
  #content: SeparateChanges | OneCounter | undefined

  constructor(writer: ReplyWriter, commandsMax: number, reply: ChangeReply) {
    this.slot = new WriteSlot(writer, (replies, { results = [] }) => this.#replyToAll(replies, results))
    this.reply = reply
    this.#commandsMax = commandsMax
  }

  get changes(): readonly Change[] {
    if (this.#content === undefined) return []
    return this.#content.kind === 'counter' ? [this.#content.total] : this.#content.changes
  }

  hasRoomFor(size: number): boolean {
    return this.slot.commands < this.#commandsMax && this.slot.size + size <= BATCH_BYTES_MAX
  }

  /** Whether the batch changes the plain value or the counter of this key. */
  changesWhole(key: string): boolean {
    if (this.#content === undefined) return false
    return this.#content.kind === 'counter' ? this.#content.total.key === key : this.#content.wholeKeys.has(key)
  }

  /** The value after the batch, if all its commands add to this counter. */
  sumOf(key: string): number | undefined {
    return this.#content?.kind === 'counter' && this.#content.total.key === key ? this.#content.sum : undefined
  }

  /** Whether this change may be added with `push`. */
  accepts(change: Change): boolean {
    if (this.#content?.kind === 'counter' && this.#content.steps.length > 1) return false
    return !(isOfWholeKey(change) && this.changesWhole(change.key))
  }

  push(change: Change): void {
    const separate = this.#asSeparate()
    separate.changes.push(change)
    if (isOfWholeKey(change)) separate.wholeKeys.add(change.key)
  }

  /** Adds an increment, after which its counter has the value `sum`. */
  add(addition: Addition, sum: number): void {
    const content = this.#content
    if (content === undefined) {
      this.#content = { kind: 'counter', total: addition, steps: [addition.by], sum }
    } else if (content.kind === 'counter' && content.total.key === addition.key) {
      const by = content.total.by + addition.by
      content.total = { kind: 'add', key: addition.key, element: addition.element, by }
      content.steps.push(by)
      content.sum = sum
    } else {
      this.push(addition)
    }
  }

  #asSeparate(): SeparateChanges {
    if (this.#content?.kind === 'separate') return this.#content
    const changes = [...this.changes]
    this.#content = { kind: 'separate', changes, wholeKeys: new Set(changes.map(({ key }) => key)) }
    return this.#content
  }

  #replyToAll(writer: ReplyWriter, results: readonly ChangeResult[]): void {
    if (this.#content?.kind === 'counter') {
      const { total, steps } = this.#content
      for (const step of steps) this.reply(writer, Number(results[0]) - (total.by - step))
    } else {
      for (let at = 0; at < this.slot.commands; at++) this.reply(writer, results[at])
    }
  }
}

/** Whether the change affects a plain value or a counter, which is stored as the element with the empty name. */
function isOfWholeKey(change: Change): boolean {
  return !('element' in change && change.element)
}
