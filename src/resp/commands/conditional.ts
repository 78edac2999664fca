/** Read-modify-write commands on the string at one key. They are atomic across the cluster. */

import type { LiveEntry } from '../../core/model/entry.ts'
import type { Put } from '../../core/model/write-request.ts'
import { agreeOn } from '../agreed-steps.ts'
import { at, integerAt } from '../arguments.ts'
import { runAtomically } from '../atomic-commands.ts'
import type { Args } from '../request-parser.ts'
import { RespError, SYNTAX } from '../resp-error.ts'
import type { CommandDefinition, CommandTable, RespSession } from '../resp-session.ts'
import { valueTooLarge } from '../size-refusal.ts'
import { PAIRS, removing, writing } from './definition.ts'
import { sameExpiry } from './expiry.ts'
import { type Comparison, comparisonAt, matchesComparison, set } from './set.ts'
import { pairsOf, remove } from './strings.ts'

const EMPTY = Buffer.alloc(0)
const GET = Buffer.from('get')

export const CONDITIONAL: CommandTable = {
  msetnx: { ...writing(-3, createAll), keys: PAIRS },
  getset: writing(3, (session, args) => set(session, [...args, GET])),
  getdel: removing(2, atomically(getAndDelete)),
  append: writing(3, atomically(append)),
  setrange: writing(4, atomically(setRange)),
  delifeq: removing(
    3,
    atomically((session, args) => deleteIf(session, at(args, 1), { isEqual: true, value: at(args, 2) })),
  ),
  delex: removing(-2, (session, args) => {
    if (args.length === 2) remove(session, args)
    else runAtomically(session, args, deleteCompared)
  }),
}

function atomically(run: CommandDefinition['run']): CommandDefinition['run'] {
  return (session, args) => runAtomically(session, args, run)
}

function createAll(session: RespSession, args: Args): void {
  const changes = pairsOf(session, args, 'msetnx')
  const [change] = changes
  if (change !== undefined && changes.length === 1) {
    agreeOn(session, change.key, (held) =>
      held === undefined
        ? { change, reply: (writer) => writer.integer(1) }
        : { isRejected: true, reply: (writer) => writer.integer(0) },
    )
    return
  }
  session.mustAllowLocal('MSETNX of several keys')
  const isRejected = changes.some(({ key }) => session.keys.readKey(key) !== undefined)
  if (isRejected) session.writer.integer(0)
  else session.write(changes, (writer) => writer.integer(1))
}

function getAndDelete(session: RespSession, args: Args): void {
  const entry = session.keys.readText(at(args, 1))
  if (entry === undefined) session.writer.null()
  else session.writeAndReturn({ kind: 'delete', key: entry.key }, entry.value)
}

function deleteCompared(session: RespSession, args: Args): void {
  const comparison = args.length === 4 ? comparisonAt(args, 2) : undefined
  if (comparison === undefined) throw new RespError(SYNTAX)
  deleteIf(session, at(args, 1), comparison)
}

function deleteIf(session: RespSession, arg: Buffer, comparison: Comparison): void {
  const entry = session.keys.readText(arg)
  if (entry === undefined || !matchesComparison(comparison, entry.value)) session.writer.integer(0)
  else session.write([{ kind: 'delete', key: entry.key }], (writer) => writer.integer(1))
}

function append(session: RespSession, args: Args): void {
  const current = session.keys.readText(at(args, 1))
  const value = Buffer.concat([current?.value ?? EMPTY, at(args, 2)])
  const { valueBytesMax } = session.shared.api
  if (value.length > valueBytesMax) throw valueTooLarge(value.length, valueBytesMax)
  replace(session, at(args, 1), current, value)
}

function setRange(session: RespSession, args: Args): void {
  const from = integerAt(args, 2)
  const part = at(args, 3)
  const current = session.keys.readText(at(args, 1))
  const value = current?.value ?? EMPTY
  if (from < 0) throw new RespError('ERR offset is out of range')
  if (part.length === 0) {
    session.writer.integer(value.length)
    return
  }
  const { valueBytesMax } = session.shared.api
  if (from + part.length > valueBytesMax) throw valueTooLarge(from + part.length, valueBytesMax)
  const next = Buffer.alloc(Math.max(value.length, from + part.length))
  next.set(value)
  next.set(part, from)
  replace(session, at(args, 1), current, next)
}

/** Replaces the value but keeps its expiry, and replies with the new length. */
function replace(session: RespSession, arg: Buffer, current: LiveEntry | undefined, value: Uint8Array): void {
  const key = session.keys.keyOf(arg)
  const put: Put = { kind: 'put', key, value: new Uint8Array(value), ...sameExpiry(session, current) }
  // The reply captures only the length, so that the buffer can be freed.
  const { length } = value
  session.write([put], (writer) => writer.integer(length))
}
