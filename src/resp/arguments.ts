/** Parses the options and numbers among the arguments of a command. */

import type { Args } from './request-parser.ts'
import { NOT_A_FLOAT, NOT_AN_INTEGER, RespError } from './resp-error.ts'

const EMPTY = Buffer.alloc(0)
const ZERO = 0x30
const SMALL_DIGITS_MAX = 15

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
