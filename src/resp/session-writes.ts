/**
 * The writes of one Redis client. Each is answered when the log holds it. Commands of one name in a row become one write
 * of the node if each makes one change: a write costs several times as much as its changes. Additions to one counter
 * become one change.
 * Each command still has a reply of its own. The node takes the row before it runs anything else for this client or
 * another one.
 */

import { checkElement } from '../core/model/hidden-key.ts'
import { type Addition, type Change, type ChangeResult, changeSize, type Written } from '../core/model/write-request.ts'
import type { Timers } from '../core/ports.ts'
import type { WriteDone } from '../host/host-api.ts'
import type { Keyspace } from './keyspace.ts'
import type { OrderedReplies, ReplySlot } from './ordered-replies.ts'
import type { CommandCounts } from './port-counts.ts'
import type { KeyNotices } from './pubsub/key-notices.ts'
import { failure, type Reply, type ReplyWriter } from './reply-writer.ts'

const ROW_COMMANDS_MAX = 256
/** Keys and values of one row, bytes. */
const ROW_BYTES_MAX = 64 * 1024
const HUGE_ADDITION: number = 2 ** 40

export type WriteReply = (writer: ReplyWriter, written: Written) => void
/** The reply to a command with one change. */
export type ChangeReply = (writer: ReplyWriter, result: ChangeResult | undefined) => void

/** The place of the replies to one write, with all that its answer needs. */
class WriteSlot implements ReplySlot {
  bytes: readonly Buffer[] | undefined = undefined
  readonly isMuted: boolean
  readonly version: 2 | 3
  /** Writes the reply to one command, or those to all commands of a row. */
  readonly reply: WriteReply
  commands = 1
  /** The statistics of the command, which count a refusal. */
  counts: CommandCounts | undefined = undefined
  /** Of the keys and values, bytes. */
  size = 0

  constructor({ isMuted, version }: ReplyWriter, reply: WriteReply) {
    this.isMuted = isMuted
    this.version = version
    this.reply = reply
  }
}

/** Commands that wait for the next ones. */
class Row {
  readonly changes: Change[] = []
  readonly commandsMax: number
  /** Those of plain values and counters. A watch gets each value of such a key, so a row has one change of each. */
  readonly keys = new Set<string>()
  readonly reply: ChangeReply
  readonly slot: WriteSlot
  /** If all commands add to one counter: for each, the total of the additions up to it. */
  readonly steps: number[] = []
  /** That counter behind all additions, as its client finds it. */
  sum = 0

  constructor(writer: ReplyWriter, commandsMax: number, reply: ChangeReply) {
    this.slot = new WriteSlot(writer, (replies, { results = [] }) => this.#reply(replies, results))
    this.reply = reply
    this.commandsMax = commandsMax
  }

  #reply(writer: ReplyWriter, results: readonly ChangeResult[]): void {
    const { changes, steps, reply } = this
    if (steps.length <= 1) for (let at = 0; at < changes.length; at++) reply(writer, results[at])
    else for (const step of steps) reply(writer, Number(results[0]) - (steps.at(-1) ?? 0) + step)
  }
}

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
  /** Commands that wait for the log, without the first of each row. */
  joinedCommands = 0
  /** The statistics of the running command. */
  runningCounts: CommandCounts | undefined
  readonly #options: SessionWritesOptions
  #row: Row | undefined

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
    const element = 'element' in change ? change.element : undefined
    // A refusal of the node would hit all commands of the row.
    if (element !== undefined) checkElement(change.key, element)
    if (!element && this.#row?.keys.has(change.key) === true) this.end()
    const isAlone = this.#options.notices.areOn || isHuge(change)
    if (isAlone) this.end()
    const { changes, keys } = this.#join(change, reply)
    changes.push(change)
    if (!element) keys.add(change.key)
    if (isAlone) this.end()
  }

  /** The counter as the waiting additions leave it; `undefined`: the node has all additions to this one. */
  sumOf(key: string): number | undefined {
    if (this.#row?.keys.has(key) !== true) return undefined
    if (this.#row.changes.length > 1) this.end()
    return this.#row?.sum
  }

  /** Adds to a counter, which is `sum` then. The write may wait for the next command. */
  add(change: Addition, sum: number): void {
    const row = this.sumOf(change.key) === undefined ? undefined : this.#row
    const by = (row?.steps.at(-1) ?? 0) + change.by
    if (row !== undefined && !isHuge(change) && this.#hasRoom(changeSize(change))) {
      this.#join(change, replySum).steps.push(by)
      row.changes[0] = { kind: 'add', key: change.key, element: change.element, by }
    } else {
      if ((this.#row?.steps.length ?? 0) > 1) this.end()
      this.change(change, replySum)
      if (this.#row?.changes.length === 1) this.#row.steps.push(change.by)
    }
    if (this.#row !== undefined) this.#row.sum = sum
  }

  /** Gives the waiting commands to the node. */
  end(): void {
    const row = this.#row
    if (row === undefined) return
    this.#row = undefined
    const { keys, timers } = this.#options
    try {
      keys().write(row.changes, this.#written, undefined, row.slot)
    } catch (error) {
      // The rights of the client have ended since. As from the node, the answer comes after this turn.
      timers.afterTurn(() => this.#answer(row.slot, failure(error)))
    }
  }

  /** Whether the waiting row can take a change of this size. */
  #hasRoom(size: number): boolean {
    if (this.#row === undefined) return false
    const { slot, commandsMax } = this.#row
    const { writer } = this.#options.replies
    // An error in the writer stands behind the row.
    const isNext = writer.length === 0 && slot.isMuted === writer.isMuted
    return isNext && slot.commands < commandsMax && slot.size + size <= ROW_BYTES_MAX
  }

  /** The row that takes the change, with the place of its reply. */
  #join(change: Change, reply: ChangeReply): Row {
    const { keys, replies, hasTimesAhead } = this.#options
    keys().mustWrite(change.key)
    const size = changeSize(change)
    const isOpen = this.#row?.reply === reply && this.#hasRoom(size)
    if (!isOpen) this.end()
    const row = this.#row ?? new Row(replies.writer, hasTimesAhead() ? 1 : ROW_COMMANDS_MAX, reply)
    if (isOpen) {
      row.slot.commands++
      this.joinedCommands++
    } else replies.place(row.slot)
    row.slot.counts = this.runningCounts
    row.slot.size += size
    this.waitingBytes += size
    this.#row = row
    return row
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
