/**
 * The arithmetic of merged values. Counters and fields add as decimals, like `INCRBYFLOAT` in Redis, so 0.1 + 0.2 is
 * 0.3. Scores add as binary floats, like `ZINCRBY`.
 */

import { invalidArgument } from '../errors.ts'
import { elementOf, typeOf } from '../model/hidden-key.ts'

const MILLION = 1e6
/** Different decimals of up to 15 digits never parse as the same number. */
const FIFTEEN_DIGITS = 1e15

/** The number `digits` × 10 ** `power`. */
interface Decimal {
  readonly digits: bigint
  readonly power: number
}

/** A sum of additions. The rule `digits`: after a reset by another run, it may need more digits than a double has. */
export interface Count {
  /** The nearest double. */
  readonly count: number
  /** All digits, such as `12345678960000015E-8`. Missing if `count` prints as that number. */
  readonly exact?: string | undefined
}

/**
 * The rule `decimal`: adds the numbers as they print, and rounds only the result, so their order does not matter. A sum
 * of up to 15 significant digits is exact. As with `+`, a term that is not finite gives a sum that is not finite.
 */
export function decimalSum(terms: readonly number[]): number {
  const quick = integerSum(terms) ?? shortSum(terms)
  if (quick !== undefined) return quick
  return terms.every(Number.isFinite) ? roundedSum(terms.filter((term) => term !== 0).map(decimalOf)) : binarySum(terms)
}

/** Adds parts of the element that the shard at `shardKey` belongs to. */
export function elementSum(shardKey: string, terms: readonly number[]): number {
  return integerSum(terms) ?? (isScore(elementOf(shardKey)) ? binarySum(terms) : decimalSum(terms))
}

/** Adds without rounding, so that `countSince` returns exactly this amount. */
export function extendedCount(start: Count, amount: number): Count {
  const quick = shortCountSum(start, amount)
  if (quick !== undefined) return { count: quick }
  const sum = exactSum([digitsOf(start), decimalOf(amount)])
  const exact = textOf(sum)
  const count = Number(exact)
  const isPrinted = Number.isFinite(count) && exactSum([sum, decimalOf(-count)]).digits === 0n
  return isPrinted ? { count } : { count, exact }
}

/** What was added between two points of a count. Only the result is rounded. */
export function countSince(start: Count, end: Count): number {
  const isLong = start.exact !== undefined || end.exact !== undefined
  if (!isLong || !Number.isFinite(end.count - start.count)) return decimalSum([end.count, -start.count])
  const { digits, power } = digitsOf(start)
  return roundedSum([digitsOf(end), { digits: -digits, power }])
}

/** Returns `undefined` unless a double certainly has all digits of the sum. */
function shortCountSum({ count, exact }: Count, amount: number): number | undefined {
  if (exact !== undefined) return undefined
  const isShort = Math.abs(count + amount) * MILLION < FIFTEEN_DIGITS
  return integerSum([count, amount]) ?? (isShort ? shortSum([count, amount]) : undefined)
}

/** Returns `undefined` unless all terms and partial sums are safe integers. */
function integerSum(terms: readonly number[]): number | undefined {
  let sum = 0
  for (const term of terms) {
    sum += term
    if (!Number.isSafeInteger(term) || !Number.isSafeInteger(sum)) return undefined
  }
  return sum
}

/**
 * Adds terms with up to six decimal places as whole millionths, and returns `undefined` for others. With bigints, a
 * read of 1,000 shards takes 0.4 ms.
 */
function shortSum(terms: readonly number[]): number | undefined {
  let sum = 0
  for (const term of terms) {
    const millionths = Math.round(term * MILLION)
    sum += millionths
    const isShort = Math.abs(millionths) < FIFTEEN_DIGITS && millionths / MILLION === term
    if (!isShort || !Number.isSafeInteger(sum)) return undefined
  }
  return sum / MILLION
}

function binarySum(terms: readonly number[]): number {
  return terms.reduce((sum, term) => sum + term, 0)
}

function roundedSum(decimals: readonly Decimal[]): number {
  return Number(textOf(exactSum(decimals)))
}

function exactSum(decimals: readonly Decimal[]): Decimal {
  const least = decimals.reduce((lowest, { power }) => Math.min(lowest, power), 0)
  let sum = 0n
  for (const { digits, power } of decimals) sum += power === least ? digits : digits * 10n ** BigInt(power - least)
  return { digits: sum, power: least }
}

function textOf({ digits, power }: Decimal): string {
  return `${digits}E${power}`
}

function digitsOf({ count, exact }: Count): Decimal {
  if (exact === undefined) return decimalOf(count)
  const [digits = '', power] = exact.split('E')
  return { digits: BigInt(digits), power: Number(power) }
}

/** The shortest decimal that parses as this finite number. */
export function decimalOf(number: number): Decimal {
  const text = String(number)
  const exponentAt = text.indexOf('e')
  const mantissa = exponentAt < 0 ? text : text.slice(0, exponentAt)
  const exponent = exponentAt < 0 ? 0 : Number(text.slice(exponentAt + 1))
  const pointAt = mantissa.indexOf('.')
  const places = pointAt < 0 ? 0 : mantissa.length - pointAt - 1
  return { digits: BigInt(mantissa.replace('.', '')), power: exponent - places }
}

export function isScore(element: string): boolean {
  return typeOf(element) === 'ranking'
}

/** Whether the number is so large that adding 1 may change nothing. */
export function isBeyondLimit(number: number): boolean {
  return Math.abs(number) > Number.MAX_SAFE_INTEGER
}

/**
 * The rule `limit`: the sum for a counter or field, or `undefined` if the addition must be refused. Adding 0 only marks
 * a number as a counter. An amount that is itself beyond the limit, such as 1e22, is meant as a float.
 */
export function limitedSum(before: number, by: number): number | undefined {
  const sum = decimalSum([before, by])
  if (!Number.isFinite(sum)) return undefined
  if (by === 0) return sum
  if (isBeyondLimit(by)) return decimalSum([before, by, -sum]) === 0 ? sum : undefined
  return isBeyondLimit(before) || isBeyondLimit(sum) ? undefined : sum
}

function limitedScore(before: number, by: number): number | undefined {
  const sum = before + by
  const areIntegers = Number.isSafeInteger(before) && Number.isSafeInteger(by)
  const fits = areIntegers ? Number.isSafeInteger(sum) : Number.isFinite(sum)
  return fits ? sum : undefined
}

/** Adds to a part of an element of `key`. Throws `ERR_INVALID_ARGUMENT` if the sum is too large. */
export function addUp(key: string, element: string, before: number, by: number): number {
  const sum = isScore(element) ? limitedScore(before, by) : limitedSum(before, by)
  if (sum === undefined) throw tooLarge(key)
  return sum
}

export function tooLarge(key: string): Error {
  return invalidArgument(`the sum in ${key} would be too large: increments are exact only up to 2^53 - 1`)
}
