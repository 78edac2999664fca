/**
 * Checks the writes of a transaction against the limits for keys, names and sizes, before the first one runs. Redis has
 * no such limits, so its clients do not expect them to fail a single command.
 */

import { type CollectionType, checkElement } from '../core/model/hidden-key.ts'
import type { Change } from '../core/model/write-request.ts'
import type { HostApi, HostReads } from '../host/host-api.ts'
import { elementOf } from './keyspace.ts'
import type { Args } from './request-parser.ts'
import { COPIES_VALUE, mayGrow, type PlannedWrite, writtenArgsOf } from './transaction-plan.ts'
import { checkChangeCount } from './write-parts.ts'

const REMOVES_ELEMENTS = /^(hdel|srem|zrem)$/

/** Throws the error with which a command that adds data would fail. */
export function checkLimits(write: PlannedWrite, api: Pick<HostApi, 'checkLimits'>): void {
  if (!mayGrow(write)) return
  const { name, args, target, keys } = write
  const keyArgs = writtenArgsOf(write)
  const hasInvalidKey = keys.length < keyArgs.length
  if (hasInvalidKey) for (const arg of keyArgs) target.keyOf(arg)
  if (name.startsWith('mset')) api.checkLimits(putsOf(write))
  const added = addedElementsOf(write)
  if (added === undefined) return
  checkChangeCount(added.names.length)
  const key = target.keyOf(args[1] as Buffer, true)
  for (const element of added.names) checkElement(key, elementOf(added.type, element))
}

/** Counts the elements in the arguments of the commands. */
export function countNamedElements(writes: readonly PlannedWrite[]): number {
  return writes.reduce((sum, write) => sum + countAdded(write) + countRemoved(write), 0)
}

function countAdded(write: PlannedWrite): number {
  return mayGrow(write) ? (addedElementsOf(write)?.names.length ?? 0) : 0
}

function countRemoved({ name, args }: PlannedWrite): number {
  return REMOVES_ELEMENTS.test(name) ? args.length - 2 : 0
}

/** Estimates the elements that `COPY` and `RENAME` will rewrite, including those that earlier commands add. */
export function countCopiedElements(writes: readonly PlannedWrite[], reads: Pick<HostReads, 'collection'>): number {
  if (!writes.some(({ name }) => COPIES_VALUE.test(name))) return 0
  const added = new Map<string, number>()
  const sizeAt = (key: string): number => (reads.collection(key)?.size ?? 0) + (added.get(key) ?? 0)
  let sum = 0
  for (const write of writes) {
    const source = COPIES_VALUE.test(write.name) ? write.source.find(write.args[1] as Buffer) : undefined
    if (source !== undefined) sum += sizeAt(source)
    const target = write.keys.at(-1)
    if (target !== undefined) added.set(target, (added.get(target) ?? 0) + countAdded(write))
  }
  return sum
}

/** If a key is repeated, its last value wins. */
function putsOf({ args, keys }: PlannedWrite): readonly Change[] {
  const values = new Map(keys.map((key, index) => [key, args[2 + 2 * index]]))
  return Array.from(values, ([key, value = Buffer.alloc(0)]) => ({ kind: 'put', key, value }))
}

function addedElementsOf({ name, args }: PlannedWrite): { type: CollectionType; names: Args } | undefined {
  const rest = args.slice(2)
  if (name === 'sadd') return { type: 'set', names: rest }
  if (name.startsWith('h')) return { type: 'map', names: rest.filter((_, index) => index % 2 === 0) }
  if (name !== 'zadd' && name !== 'zincrby') return undefined
  // Options may precede the pairs of score and member.
  return { type: 'ranking', names: rest.reverse().filter((_, index) => index % 2 === 0) }
}
