/**
 * Checks the writes of a transaction against the limits for keys, names and sizes, before the first one runs. Redis has
 * no such limits, so its clients do not expect them to fail a single command.
 */

import { type CollectionType, checkElement } from '../core/model/hidden-key.ts'
import type { Change } from '../core/model/write-request.ts'
import type { HostApi, HostReads } from '../host/host-api.ts'
import { elementOf } from './keyspace.ts'
import type { Args } from './request-parser.ts'
import { CHANGES_EXPIRY, COPIES_VALUE, mayGrow, type PlannedWrite, writtenArgsOf } from './transaction-plan.ts'
import { checkChangeCount, elementWeight } from './write-parts.ts'

export const REMOVES_ELEMENTS: RegExp = /^(hdel|srem|zrem)$/
const REMOVES_VALUES = /^(del|unlink|m?set|p?setex|copy|rename(nx)?|.*store)$/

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

/** The total weight of the elements in the arguments of the commands. */
export function weighNamedElements(writes: readonly PlannedWrite[]): number {
  let weight = 0
  for (const write of writes) {
    const names = REMOVES_ELEMENTS.test(write.name) ? write.args.slice(2) : addedNamesOf(write)
    for (const name of names) weight += elementWeight(write.keys[0] ?? '', name)
  }
  return weight
}

/** The changes by which the commands rewrite stored elements, when they delete, replace or touch a value. */
export function rewritingChangesOf(writes: readonly PlannedWrite[]): readonly Change[] {
  return writes.flatMap(({ name, keys }): readonly Change[] => {
    if (CHANGES_EXPIRY.test(name)) return keys.map((key) => ({ kind: 'touch', key, ttlMs: undefined }))
    return REMOVES_VALUES.test(name) ? keys.map((key) => ({ kind: 'delete', key })) : []
  })
}

function addedNamesOf(write: PlannedWrite): Args {
  return mayGrow(write) ? (addedElementsOf(write)?.names ?? []) : []
}

/** The weight of each element that `COPY` and `RENAME` will rewrite, including those that earlier commands add. */
export function* weighCopiedElements(
  writes: readonly PlannedWrite[],
  reads: Pick<HostReads, 'collection'>,
): Iterable<number> {
  if (!writes.some(({ name }) => COPIES_VALUE.test(name))) return
  const added = new Map<string, Buffer[]>()
  for (const write of writes) {
    const target = write.keys.at(-1)
    if (target === undefined) continue
    const source = COPIES_VALUE.test(write.name) ? write.source.find(write.args[1] as Buffer) : undefined
    if (source === undefined) {
      const names = added.getOrInsert(target, [])
      for (const name of addedNamesOf(write)) names.push(name)
      continue
    }
    const stored = reads.collection(source)?.list() ?? []
    checkChangeCount(stored.length)
    for (const [name, content] of stored) yield elementWeight(target, name, content)
    for (const name of added.get(source) ?? []) yield elementWeight(target, name)
  }
}

/** If a key is repeated, its last value wins. */
function putsOf({ args, keys }: PlannedWrite): readonly Change[] {
  const values = new Map(keys.map((key, index) => [key, args[2 + 2 * index]]))
  return Array.from(values, ([key, value = Buffer.alloc(0)]) => ({ kind: 'put', key, value }))
}

export function addedElementsOf({ name, args }: PlannedWrite): { type: CollectionType; names: Args } | undefined {
  const rest = args.slice(2)
  if (name === 'sadd') return { type: 'set', names: rest }
  if (name.startsWith('h')) return { type: 'map', names: rest.filter((_, index) => index % 2 === 0) }
  if (name !== 'zadd' && name !== 'zincrby') return undefined
  // Options may precede the pairs of score and member.
  return { type: 'ranking', names: rest.reverse().filter((_, index) => index % 2 === 0) }
}
