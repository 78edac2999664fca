/**
 * Estimates the entries that a transaction will write, before its first command runs. They must fit into one log record,
 * so a larger transaction is refused as a whole.
 */

import { toElement } from '../core/model/hidden-key.ts'
import type { Change } from '../core/model/write-request.ts'
import type { SizeEstimate } from '../core/values/size-estimate.ts'
import type { HostReads } from '../host/host-api.ts'
import { addedElementsOf, REMOVES_ELEMENTS } from './transaction-limits.ts'
import {
  CHANGES_EXPIRY,
  COPIES_VALUE,
  mayGrow,
  type PlannedWrite,
  sourceKeyOf,
  stringSizesOf,
} from './transaction-plan.ts'

/** What these commands write depends on what they read. Each is checked when it runs, and then fails alone. */
const UNPREDICTABLE = /^(spop|smove|zm?pop|zremrange|eval|.*store$)/
const INCREMENTS = /^[hz]?(incr|decr)/
const NO_BYTES = new Uint8Array(0)

/** For each command, whether `estimateSize` includes all its writes. A copy may read what an unpredictable one has written. */
export function arePredicted(commands: readonly { readonly name: string }[]): readonly boolean[] {
  const firstUnknown = commands.findIndex(({ name }) => UNPREDICTABLE.test(name))
  return commands.map(({ name }, at) => {
    const mayCopyUnknown = firstUnknown >= 0 && at > firstUnknown && COPIES_VALUE.test(name)
    return !mayCopyUnknown && !UNPREDICTABLE.test(name)
  })
}

export function estimateSize(
  writes: readonly PlannedWrite[],
  reads: Pick<HostReads, 'borrow' | 'estimateSize' | 'nowMs'>,
  prefersMarkers: boolean,
): SizeEstimate {
  const size = reads.estimateSize(prefersMarkers)
  for (const { write, writtenBytes } of stringSizesOf(writes, reads)) {
    if (UNPREDICTABLE.test(write.name)) continue
    if (COPIES_VALUE.test(write.name)) addCopy(size, write)
    else size.addWrite(changesOf(write, reads.nowMs()))
    // A touch is logged without its value.
    if (!CHANGES_EXPIRY.test(write.name)) size.addBytes(writtenBytes)
  }
  return size
}

function addCopy(size: SizeEstimate, write: PlannedWrite): void {
  const source = sourceKeyOf(write)
  const key = write.keys.at(-1)
  if (source === undefined || key === undefined) return
  size.addWrite([{ kind: 'delete', key }])
  size.addCopy(source, key)
  size.addWrite([{ kind: 'touch', key }])
  if (write.name !== 'copy') size.addWrite([{ kind: 'delete', key: source }])
}

/** The changes that a command may make, without the values of strings. */
function changesOf(write: PlannedWrite, nowMs: number): readonly Change[] {
  const { name, keys } = write
  const [key] = keys
  if (key === undefined) return []
  if (REMOVES_ELEMENTS.test(name)) return removalsOf(write, key)
  const additions = mayGrow(write) ? additionsOf(write, key) : undefined
  if (additions !== undefined) return additions
  if (INCREMENTS.test(name)) return [{ kind: 'add', key, element: '', by: 1 }]
  if (CHANGES_EXPIRY.test(name)) return [expiryChangeOf(write, key, nowMs)]
  return keys.map((one) => ({ kind: 'delete', key: one }))
}

/** A touch without a time to live rewrites the most, so it also stands for the commands whose effect is unknown. */
function expiryChangeOf({ name, args }: PlannedWrite, key: string, nowMs: number): Change {
  if (!name.includes('expire')) return { kind: 'touch', key }
  const givenMs = Number(String(args[2])) * (name.startsWith('p') ? 1 : 1_000)
  const ttlMs = name.endsWith('at') ? givenMs - nowMs : givenMs
  if (ttlMs > 0) return { kind: 'touch', key, ttlMs }
  const surelyDeletes = ttlMs <= 0 && args.length === 3
  return { kind: surelyDeletes ? 'delete' : 'touch', key }
}

function removalsOf({ name, args }: PlannedWrite, key: string): readonly Change[] {
  const type = name === 'hdel' ? 'map' : name === 'srem' ? 'set' : 'ranking'
  return args.slice(2).map((arg) => ({ kind: 'removeElement', key, element: toElement(type, String(arg)) }))
}

/** Returns `undefined` unless the command adds or sets elements. */
function additionsOf(write: PlannedWrite, key: string): readonly Change[] | undefined {
  const added = addedElementsOf(write)
  return added?.names.map((name, index) => {
    const element = toElement(added.type, String(name))
    if (INCREMENTS.test(write.name)) return { kind: 'add', key, element, by: 1 }
    return { kind: 'putElement', key, element, value: contentOf(write, added.type, index) ?? NO_BYTES }
  })
}

/** A value follows its field. A score precedes its member, and `addedElementsOf` lists members from the last one. */
function contentOf({ args }: PlannedWrite, type: string, index: number): Uint8Array | undefined {
  if (type === 'map') return args[3 + 2 * index]
  return type === 'ranking' ? args.at(-2 - 2 * index) : undefined
}
