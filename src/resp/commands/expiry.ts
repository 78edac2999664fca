/** Commands that read and change the expiry of a value. A change is a touch, which never undoes a delete. */

import type { LiveEntry } from '../../core/model/entry.ts'
import type { Change, Put } from '../../core/model/write-request.ts'
import { TTL_MS_MAX } from '../../wire/encoding/limits.ts'
import { at, integerAt, optionAt } from '../arguments.ts'
import type { Args } from '../request-parser.ts'
import { RespError, SYNTAX } from '../resp-error.ts'
import type { CommandDefinition, CommandTable, RespSession } from '../resp-session.ts'
import { reading, removing } from './definition.ts'

export const NO_KEY = -2
export const NO_EXPIRY = -1

type ToCount = (expiresAt: number, nowMs: number) => number
const msLeft: ToCount = (expiresAt, nowMs) => Math.ceil(expiresAt - nowMs)

export const EXPIRY: CommandTable = {
  ttl: timeOf((expiresAt, nowMs) => Math.round((expiresAt - nowMs) / 1_000)),
  pttl: timeOf(msLeft),
  expiretime: timeOf((expiresAt) => Math.round(expiresAt / 1_000)),
  pexpiretime: timeOf((expiresAt) => expiresAt),
  expire: expiring('ex', 'expire'),
  pexpire: expiring('px', 'pexpire'),
  expireat: expiring('exat', 'expireat'),
  pexpireat: expiring('pxat', 'pexpireat'),
  persist: removing(2, (session, args) => {
    const entry = session.keys.read(at(args, 1))
    if (entry?.expiresAt === undefined) session.writer.integer(0)
    else touch(session, { kind: 'touch', key: entry.key, ttlMs: undefined })
  }),
  getex: removing(-2, getWithExpiry),
}

function timeOf(toCount: ToCount): CommandDefinition {
  return reading(2, (session, args) =>
    session.writer.integer(expiryOf(session, session.keys.read(at(args, 1)), toCount)),
  )
}

/** Converts the expiry of a value into a reply, by default that of `PTTL`. */
export function expiryOf({ shared }: RespSession, entry: LiveEntry | undefined, toCount: ToCount = msLeft): number {
  if (entry === undefined) return NO_KEY
  return entry.expiresAt === undefined ? NO_EXPIRY : toCount(entry.expiresAt, shared.api.reads.nowMs())
}

/** The remaining time to live in ms, or `undefined` if the value does not expire. */
export function ttlLeft({ shared }: RespSession, { expiresAt }: LiveEntry): number | undefined {
  return expiresAt === undefined ? undefined : Math.max(1, msLeft(expiresAt, shared.api.reads.nowMs()))
}

/** The options with which a put keeps the expiry of the current value. A plain value gets the time that is left. */
export function sameExpiry(session: RespSession, current: LiveEntry | undefined): Pick<Put, 'ttlMs' | 'keepsExpiry'> {
  if (session.draft !== undefined) return { keepsExpiry: true }
  return current === undefined ? {} : { ttlMs: ttlLeft(session, current), keepsExpiry: true }
}

function expiring(unit: string, name: string): CommandDefinition {
  return removing(-3, (session, args) => {
    const nowMs = session.shared.api.reads.nowMs()
    const ttlMs = ttlOf(unit, integerAt(args, 2), name, nowMs)
    const isWanted = readCondition(args)
    const entry = session.keys.read(at(args, 1))
    if (entry === undefined || !isWanted(entry, nowMs + ttlMs)) session.writer.integer(0)
    else touch(session, renewal(entry.key, ttlMs))
  })
}

/**
 * Parses the options `NX`, `XX`, `GT` and `LT`. A value without an expiry is treated as having an infinite time to
 * live.
 */
function readCondition(args: Args): (entry: LiveEntry, next: number) => boolean {
  if (args.length === 3) return () => true
  const given = args.slice(3).map((arg) => arg.toString())
  const options = new Set(given.map((option) => option.toLowerCase()))
  const unknown = given.find((option) => !/^(nx|xx|gt|lt)$/i.test(option))
  if (unknown !== undefined) throw new RespError(`ERR Unsupported option ${unknown}`)
  if (options.has('nx') && options.size > 1)
    throw new RespError('ERR NX and XX, GT or LT options at the same time are not compatible')
  if (options.has('gt') && options.has('lt'))
    throw new RespError('ERR GT and LT options at the same time are not compatible')
  return ({ expiresAt }, next) => {
    const current = expiresAt ?? Number.POSITIVE_INFINITY
    if (options.has('nx')) return expiresAt === undefined
    if (options.has('xx') && expiresAt === undefined) return false
    if (options.has('gt')) return next > current
    return !options.has('lt') || next < current
  }
}

/** The change that sets a time to live. An expiry in the past deletes the value. */
function renewal(key: string, ttlMs: number | undefined): Change {
  return ttlMs !== undefined && ttlMs <= 0 ? { kind: 'delete', key } : { kind: 'touch', key, ttlMs }
}

function touch(session: RespSession, change: Change): void {
  const copiedBytes = change.kind === 'touch' ? session.shared.api.reads.valueBytes(change.key) : 0
  // The version has time 0 if there was no value to touch.
  session.writeHolding(copiedBytes, change, (writer, { version }) => writer.integer(version.time > 0 ? 1 : 0))
}

function getWithExpiry(session: RespSession, args: Args): void {
  const option = optionAt(args, 2)
  const isTimed = isExpiryOption(option) && args.length === 4
  const isPersist = option === 'persist' && args.length === 3
  if (args.length > 2 && !isTimed && !isPersist) throw new RespError(SYNTAX)
  const ttlMs = isTimed ? ttlAt(args, 3, option, 'getex', session.shared.api.reads.nowMs()) : undefined
  const entry = session.keys.readText(at(args, 1))
  if (entry === undefined) session.writer.null()
  else if (ttlMs === undefined && (!isPersist || entry.expiresAt === undefined)) session.writer.bulk(entry.value)
  else session.writeAndReturn(renewal(entry.key, ttlMs), entry.value)
}

/** For each option, its unit in ms, and whether its number is an absolute time. */
const UNITS: Readonly<Record<string, readonly [unitMs: number, isMoment: boolean]>> = {
  ex: [1_000, false],
  px: [1, false],
  exat: [1_000, true],
  pxat: [1, true],
}

/** Redis stores times in ms as signed 64-bit integers. */
const TIME_END = 2 ** 63

export function isExpiryOption(option: string): boolean {
  return Object.hasOwn(UNITS, option)
}

/**
 * Converts an expiry argument into a time to live in whole ms, capped at `TTL_MS_MAX`. The result is 0 or less for a
 * time in the past. Throws if the time would overflow in Redis.
 */
function ttlOf(unit: string, count: number, name: string, nowMs: number): number {
  const [unitMs, isMoment] = UNITS[unit] ?? [1, false]
  const ttlMs = count * unitMs - (isMoment ? Math.floor(nowMs) : 0)
  if (Math.abs(count * unitMs) >= TIME_END || nowMs + ttlMs >= TIME_END) throw invalidExpiry(name)
  return Math.min(ttlMs, TTL_MS_MAX)
}

/** Like `ttlOf` for the argument at `index`, which must be positive. */
export function ttlAt(args: Args, index: number, unit: string, name: string, nowMs: number): number {
  const count = integerAt(args, index)
  if (count <= 0) throw invalidExpiry(name)
  return ttlOf(unit, count, name, nowMs)
}

function invalidExpiry(name: string): RespError {
  return new RespError(`ERR invalid expire time in '${name}' command`)
}
