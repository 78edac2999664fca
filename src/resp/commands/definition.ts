/** Helpers for defining commands, parsing their arguments, and running them in slices. */

import type { Change } from '../../core/model/write-request.ts'
import type { ReadScope } from '../../core/protocol/step.ts'
import { TRANSIENT_SLAB_BYTES, ValueSlab } from '../../core/store/table/value-slab.ts'
import { DATABASES } from '../databases.ts'
import { type Glob, parseGlob } from '../glob.ts'
import { patternOf } from '../keyspace.ts'
import { failure, type Reply } from '../reply-writer.ts'
import type { Args } from '../request-parser.ts'
import { NOT_A_FLOAT, NOT_AN_INTEGER, RespError, SYNTAX } from '../resp-error.ts'
import type { CommandDefinition, RespSession } from '../resp-session.ts'

/** A known script. `key` is the first of `keys`, and usually the only one. `args` are the arguments after the keys. */
export type Script = (session: RespSession, key: Buffer, args: Args, keys: Args) => void

export const ONE_KEY = [1, 1, 1] as const
export const ALL_KEYS = [1, -1, 1] as const
export const PAIRS = [1, -1, 2] as const

const EMPTY = Buffer.alloc(0)
const SCAN_COUNT_DEFAULT = 10
const ZERO = 0x30
const SMALL_DIGITS_MAX = 15

/** A command that reads the value of one key. */
export function reading(arity: number, run: CommandDefinition['run']): CommandDefinition {
  return { arity, flags: ['readonly', 'fast'], keys: ONE_KEY, run }
}

/** A command that writes to the value of one key. */
export function writing(arity: number, run: CommandDefinition['run']): CommandDefinition {
  return { arity, flags: ['write', 'denyoom', 'fast'], keys: ONE_KEY, run }
}

/** Like `writing`, for a command that may be batched with adjacent commands of the same name. */
export function joining(arity: number, run: CommandDefinition['run']): CommandDefinition {
  return { ...writing(arity, run), joins: true }
}

/** A command whose write depends on what it has read. It is atomic only among the clients of one node. */
export function local(arity: number, run: CommandDefinition['run']): CommandDefinition {
  return { ...writing(arity, run), needs: 'local' }
}

/** A command that removes data or changes an expiry, and is therefore allowed at the memory limit. */
export function removing(arity: number, run: CommandDefinition['run']): CommandDefinition {
  return { arity, flags: ['write', 'fast'], keys: ONE_KEY, run }
}

/** Stands for a number that is not known yet. No other has a longer text. */
export const LONGEST_NUMBER: Buffer = Buffer.from('-0.0000012345678901234567')

/** The argument at `index`, or an empty buffer if there is none. */
export function at(args: Args, index: number): Buffer {
  return args[index] ?? EMPTY
}

/** Returns the keys of a command whose first argument is the key count. */
export function numberedKeys(args: Args): Args {
  const count = toInteger(at(args, 1)) ?? 0
  if (count < 1) throw new RespError('ERR numkeys should be greater than 0')
  if (count > args.length - 2) throw new RespError("ERR Number of keys can't be greater than number of args")
  return args.slice(2, 2 + count)
}

/** An option of a command, in lower case. */
export function optionAt(args: Args, index: number): string {
  return at(args, index).toString('latin1').toLowerCase()
}

export function isDigit(byte = 0): boolean {
  return byte >= ZERO && byte <= ZERO + 9
}

/** The fast path for short non-negative integers, which avoids a string and a regular expression. */
function smallInteger(arg: Buffer): number | undefined {
  if (arg.length === 0 || arg.length > SMALL_DIGITS_MAX || (arg[0] === ZERO && arg.length > 1)) return undefined
  let value = 0
  for (const byte of arg) {
    if (!isDigit(byte)) return undefined
    value = 10 * value + byte - ZERO
  }
  return value
}

/** Parses an integer as Redis does, or returns `undefined`. */
export function toInteger(arg: Buffer): number | undefined {
  const small = smallInteger(arg)
  if (small !== undefined) return small
  const text = arg.toString('latin1')
  const value = Number(text)
  return /^-?(0|[1-9]\d{0,18})$/.test(text) && Math.abs(value) <= 2 ** 63 ? value : undefined
}

export function integerAt(args: Args, index: number): number {
  const value = toInteger(at(args, index))
  if (value === undefined) throw new RespError(NOT_AN_INTEGER)
  return value
}

/** Parses an optional element count, which defaults to 1. */
export function countAt(args: Args, index: number): number {
  const count = args.length > index ? toInteger(at(args, index)) : 1
  if (count === undefined || count < 0) throw new RespError('ERR value is out of range, must be positive')
  return count
}

/** Parses a floating-point number as Redis does, including infinities, or returns `undefined`. */
export function toFloat(arg: Buffer): number | undefined {
  const small = smallInteger(arg)
  if (small !== undefined) return small
  const text = arg.toString('latin1')
  const value = /^[+-]?inf(inity)?$/i.test(text) ? Number(`${text[0] === '-' ? '-' : ''}Infinity`) : Number(text)
  return text === '' || /\s/.test(text) || Number.isNaN(value) ? undefined : value
}

export function floatAt(args: Args, index: number): number {
  const value = toFloat(at(args, index))
  if (value === undefined) throw new RespError(NOT_A_FLOAT)
  return value
}

/** Parses a database index. Throws if it is out of range. */
export function databaseAt(args: Args, index: number): number {
  const database = integerAt(args, index)
  if (database < 0 || database >= DATABASES) throw new RespError('ERR DB index is out of range')
  return database
}

/**
 * Parses the scan cursor at `from` and the options after it. `others` lists the options allowed besides `MATCH` and
 * `COUNT`.
 */
export function scanAt(
  args: Args,
  from: number,
  ...others: readonly 'type'[]
): { readonly cursor: number; readonly count: number; readonly glob: Glob; readonly type: string | undefined } {
  const cursor = toInteger(at(args, from))
  if (cursor === undefined) throw new RespError('ERR invalid cursor')
  let [count, pattern] = [SCAN_COUNT_DEFAULT, '*']
  let type: string | undefined
  for (let index = from + 1; index < args.length; index += 2) {
    const option = optionAt(args, index)
    if (index + 1 === args.length || !['match', 'count', ...others].includes(option)) throw new RespError(SYNTAX)
    if (option === 'match') pattern = patternOf(at(args, index + 1))
    else if (option === 'type') type = optionAt(args, index + 1)
    else count = integerAt(args, index + 1)
    if (count < 1) throw new RespError(SYNTAX)
  }
  return { cursor, count, glob: parseGlob(pattern), type }
}

const slab = new ValueSlab(TRANSIENT_SLAB_BYTES)

export function copyOf(arg: Uint8Array): Uint8Array {
  return slab.copy(arg)
}

/** Calls `visitSlice` until it returns false, and then replies. `scope` describes what the slices read. */
export function inSlices(session: RespSession, scope: ReadScope, visitSlice: () => boolean, reply: Reply): void {
  const { reads } = session.shared.api
  if (session.isExecuting) {
    while (visitSlice());
    reply(session.writer)
    return
  }
  // Later commands of the client must not change what this one still reads.
  const end = session.block()
  const slice = (): void => {
    try {
      if (session.isDisconnected) end(() => {})
      else if (visitSlice()) reads.whenReadable(scope, slice)
      else end(reply)
    } catch (error) {
      end(failure(error))
    }
  }
  reads.whenReadable(scope, slice)
}

/** Replies as soon as the key counts are exact, which is immediately unless many merged values have changed. */
export function whenCounted(session: RespSession, reply: Reply): void {
  const slices = session.shared.sizes.census.catchUp()
  const isBehind = (): boolean => slices.next().done !== true
  if (!session.shared.api.reads.isReadable('values') || isBehind()) inSlices(session, 'values', isBehind, reply)
  else reply(session.writer)
}

/**
 * Repeatedly writes the changes that `next` returns, waiting for the log each time, and replies when it returns
 * `undefined`. Other clients are served in between, while this client is blocked.
 */
export function inWrites(
  session: RespSession,
  scope: ReadScope,
  next: () => readonly Change[] | undefined,
  reply: Reply,
): void {
  const { reads } = session.shared.api
  if (session.isExecuting) throw new RespError('ERR this command inside MULTI is not allowed')
  const end = session.block()
  const step = (): void => {
    const { rewrites } = session.shared.budget
    if (rewrites.isPaused) {
      rewrites.wait(() => (reads.isReadable(scope) ? step() : reads.whenReadable(scope, step)))
      return
    }
    try {
      const changes = next()
      if (changes === undefined) end(reply)
      else if (changes.length === 0) reads.whenReadable(scope, step)
      else
        session.keys.write(changes, (error) =>
          error === undefined ? reads.whenReadable(scope, step) : end(failure(error)),
        )
    } catch (error) {
      end(failure(error))
    }
  }
  reads.whenReadable(scope, step)
}
