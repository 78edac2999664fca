/**
 * Bounds the entries that a transaction will write, before its first command runs. They must fit into one log record,
 * so a transaction that might be larger is refused as a whole.
 */

import { toElement } from '../core/model/hidden-key.ts'
import type { Change } from '../core/model/write-request.ts'
import type { SizeEstimate } from '../core/values/size-estimate.ts'
import type { HostReads } from '../host/host-api.ts'
import { LONGEST_NUMBER, optionAt, toFloat, toInteger } from './arguments.ts'
import { MemberForecast, READS_MEMBERS } from './member-forecast.ts'
import { addedElementsOf, REMOVES_ELEMENTS } from './transaction-limits.ts'
import {
  CHANGES_EXPIRY,
  COPIES_VALUE,
  mayGrow,
  type PlannedWrite,
  sourceKeyOf,
  stringSizesOf,
} from './transaction-plan.ts'
import { elementWeight } from './write-parts.ts'

/** A time that is positive, and too short to overflow. */
const VALID_TIME = /^[1-9]\d{0,12}$/

const INCREMENTS = /^[hz]?(incr|decr)/
const NO_BYTES = new Uint8Array(0)

type Reads = Pick<HostReads, 'borrow' | 'collection' | 'estimateSize' | 'nowMs'>

interface EstimateOptions {
  readonly prefersMarkers: boolean
  /** The changes that a script may make, or `undefined` for another command. */
  changesOf(write: PlannedWrite): readonly Change[] | undefined
}

interface TransactionEstimate {
  readonly size: SizeEstimate
  /** The total weight of the elements that it may change without naming them, apart from copies. */
  readonly unnamedWeight: number
}

export function estimateSize(
  writes: readonly PlannedWrite[],
  reads: Reads,
  options: EstimateOptions,
): TransactionEstimate {
  const size = reads.estimateSize(options.prefersMarkers)
  const forecast = writes.some(({ name }) => READS_MEMBERS.test(name)) ? new MemberForecast(reads, size) : undefined
  const add = (changes: readonly Change[], isCertain: boolean): void => {
    size.addWrite(changes, isCertain)
    for (const change of changes) forecast?.note(change, isCertain)
  }
  const nowMs = reads.nowMs()
  let scriptWeight = 0
  for (const { write, writtenBytes } of stringSizesOf(writes, reads)) {
    if (size.isAlreadyTooLarge) break
    const { name } = write
    const ofScript = options.changesOf(write)
    if (ofScript !== undefined) {
      add(ofScript, false)
      scriptWeight += weightOfRemovals(ofScript)
    } else if (READS_MEMBERS.test(name)) forecast?.add(write)
    else if (CHANGES_EXPIRY.test(name)) addExpiry(write, nowMs, size, add)
    else {
      if (COPIES_VALUE.test(name)) addCopy(write, size, forecast, add)
      else add(withCanonicalBase(write, changesOf(write)), isUnconditional(write))
      size.addBytes(writtenBytes)
    }
  }
  return { size, unnamedWeight: scriptWeight + (forecast?.weight ?? 0) }
}

type AddWrite = (changes: readonly Change[], isCertain: boolean) => void

function addCopy(write: PlannedWrite, size: SizeEstimate, forecast: MemberForecast | undefined, add: AddWrite): void {
  const source = sourceKeyOf(write)
  const key = write.keys.at(-1)
  if (source === undefined || key === undefined) return
  add([{ kind: 'delete', key }], false)
  size.addCopy(source, key)
  if (!size.isAlreadyTooLarge) forecast?.noteCopy(source, key)
  add([{ kind: 'touch', key, ttlMs: 1 }], false)
  if (write.name !== 'copy') add([{ kind: 'delete', key: source }], write.name === 'rename' && source !== key)
}

function addExpiry(write: PlannedWrite, nowMs: number, size: SizeEstimate, add: AddWrite): void {
  const { name, args } = write
  const [key] = write.keys
  if (key === undefined) return
  const ttlMs = askedTtlMs(write, nowMs) ?? 0
  const isFirst = args.length === 4 && optionAt(args, 3) === 'nx'
  if (ttlMs > 0 && isFirst) size.addFirstExpiry(key)
  else if (ttlMs > 0) add([{ kind: 'touch', key, ttlMs }], args.length === 3)
  else if (name === 'persist') add([{ kind: 'touch', key }], false)
  // A time in the past deletes the value.
  else
    add(
      [
        { kind: 'touch', key, ttlMs: 1 },
        { kind: 'delete', key },
      ],
      false,
    )
}

/** The changes that a command may make, without the values of strings. */
function changesOf(write: PlannedWrite): readonly Change[] {
  const { name, keys } = write
  const [key] = keys
  if (key === undefined) return []
  if (REMOVES_ELEMENTS.test(name)) return removalsOf(write, key)
  if (name === 'smove') return movesOf(write, key)
  const additions = mayGrow(write) ? additionsOf(write, key) : undefined
  if (additions !== undefined) return additions
  if (INCREMENTS.test(name)) return [{ kind: 'add', key, element: '', by: 1 }]
  return keys.map((one) => (mayGrow(write) ? { kind: 'put', key: one, value: NO_BYTES } : { kind: 'delete', key: one }))
}

/** An increment by a float first rewrites a number such as +5 in its usual form. */
function withCanonicalBase({ name }: PlannedWrite, changes: readonly Change[]): readonly Change[] {
  const [change] = changes
  if (!name.endsWith('float') || change?.kind !== 'add') return changes
  return [{ kind: 'putElement', key: change.key, element: change.element, value: LONGEST_NUMBER }, change]
}

/** Whether the command makes all its changes, unless the key has a value of another type. */
function isUnconditional({ name, args }: PlannedWrite): boolean {
  const isNumber = (arg: Buffer): boolean => Math.abs(toFloat(arg) ?? Number.NaN) < 2 ** 52
  if (name === 'zadd') return args.length % 2 === 0 && args.slice(2).every((arg, at) => at % 2 === 1 || isNumber(arg))
  if (name === 'zincrby') return args.slice(2, 3).every(isNumber)
  if (name === 'hincrby') return args.slice(3).every((arg) => isNumber(arg) && toInteger(arg) !== undefined)
  if (name === 'hset' || name === 'hmset') return args.length % 2 === 0
  return /^(sadd|del|unlink|incr|decr)$/.test(name)
}

function movesOf({ args, keys }: PlannedWrite, key: string): readonly Change[] {
  const element = toElement('set', String(args[3]))
  return [
    { kind: 'removeElement', key, element },
    { kind: 'putElement', key: keys.at(-1) ?? key, element, value: NO_BYTES },
  ]
}

function weightOfRemovals(changes: readonly Change[]): number {
  let weight = 0
  for (const change of changes) if (change.kind === 'removeElement') weight += elementWeight(change.key, change.element)
  return weight
}

function removalsOf({ name, args }: PlannedWrite, key: string): readonly Change[] {
  const type = name === 'hdel' ? 'map' : name === 'srem' ? 'set' : 'ranking'
  return args.slice(2).map((arg) => ({ kind: 'removeElement', key, element: toElement(type, String(arg)) }))
}

/** Returns `undefined` unless the command adds or sets elements. */
function additionsOf(write: PlannedWrite, key: string): readonly Change[] | undefined {
  const added = addedElementsOf(write)
  const hasIncrOption = write.name === 'zadd' && write.args.slice(2, -2).some((arg) => /^incr$/i.test(String(arg)))
  const isIncrement = INCREMENTS.test(write.name) || hasIncrOption
  return added?.names.map((name, index) => {
    const element = toElement(added.type, String(name))
    if (isIncrement) return { kind: 'add', key, element, by: 1 }
    return { kind: 'putElement', key, element, value: contentOf(write, added.type, index) ?? NO_BYTES }
  })
}

/** A value follows its field. A score precedes its member, and `addedElementsOf` lists members from the last one. */
function contentOf({ args }: PlannedWrite, type: string, index: number): Uint8Array | undefined {
  if (type === 'map') return args[3 + 2 * index]
  return type === 'ranking' ? args.at(-2 - 2 * index) : undefined
}

/** The time to live that `EXPIRE` or a related command asks for, or `undefined` if the command is another one or may fail. */
function askedTtlMs({ name, args }: PlannedWrite, nowMs: number): number | undefined {
  const time = String(args[2])
  if (!name.includes('expire') || !VALID_TIME.test(time)) return undefined
  const givenMs = Number(time) * (name.startsWith('p') ? 1 : 1_000)
  return name.endsWith('at') ? givenMs - nowMs : givenMs
}
