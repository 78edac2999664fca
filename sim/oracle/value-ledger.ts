/**
 * The truth about merged values: each operation that a node has made, and what the node had seen before. The number of an
 * element is the latest content that no removal has ended, plus all additions that no reset had seen.
 */

import { compareVersions, type Entry, type Version } from '../../src/core/model/entry.ts'
import { elementKeyOf, shardPrefixOf } from '../../src/core/model/hidden-key.ts'
import { birthOf, lettersOf, type OriginId } from '../../src/core/model/origin.ts'
import { getOrInsert } from '../get-or-insert.ts'
import type { ValueOperation } from '../history/operation.ts'

export interface MadeOperation extends Pick<ValueOperation, 'how' | 'key' | 'element' | 'number'> {
  /** The number of the call, which a repeated one keeps. */
  readonly request: number
  /** The last write of the operation. */
  readonly version: Version
  /** All writes of its call, by their keys. A call that exceeds a push travels in several, so a node may have only some. */
  readonly writes: ReadonlyMap<string, Version>
  /** The plain entry that it wrote. */
  readonly plain: Version | undefined
  /** The version vector of the node before. */
  readonly seen: ReadonlyMap<OriginId, number>
  /** The marker that it wrote: an expiry marker for `expire`, otherwise a delete marker. */
  readonly marker: Entry | undefined
  /** Whether readers found no value before, and whether an expiry marker had ended a value of this key. */
  readonly begins: boolean
  readonly followsEnd: boolean
  /** For `expire`, the entries of the elements that readers found before. */
  readonly found: readonly Entry[]
}

export class ValueLedger {
  /** Key → element → its operations. Those on the whole value have the empty element. */
  readonly #operations = new Map<string, Map<string, MadeOperation[]>>()
  /** Number of a call → the last operation of each attempt that a node has made. */
  readonly #attempts = new Map<number, MadeOperation[]>()
  /** The values that clients have told to end. */
  readonly ending: Set<string> = new Set()
  /** The keys of all merged values. */
  readonly keys: Set<string> = new Set()

  /** Operations that a node has made again, although it had seen the first attempt. */
  readonly repeated: MadeOperation[] = []

  /** The errors with which nodes have refused calls because one of their own invariants failed. */
  readonly internalErrors: string[] = []

  /** A node has made the operations of one call. */
  made(operations: readonly MadeOperation[]): void {
    const last = operations.at(-1)
    if (last === undefined) return
    const attempts = getOrInsert(this.#attempts, last.request, () => [])
    if (attempts.some(({ version }) => isSeen(last.seen, version))) this.repeated.push(last)
    attempts.push(last)
    this.keys.add(last.key)
    if (last.how === 'expire') this.ending.add(last.key)
    const elements = getOrInsert(this.#operations, last.key, () => new Map())
    for (const one of operations) getOrInsert(elements, one.element, () => []).push(one)
  }

  /** An addition that is among these writes twice, because two nodes have each made an attempt of its call. */
  addedTwice(covers: (version: Version) => boolean): MadeOperation | undefined {
    for (const attempts of this.#attempts.values()) {
      const [, second] = attempts.filter(({ how, version }) => how === 'add' && covers(version))
      if (second !== undefined) return second
    }
    return undefined
  }

  elementsOf(key: string): Iterable<string> {
    return this.#operations.get(key)?.keys() ?? []
  }

  /** The operations on one element. */
  of(key: string, element: string): readonly MadeOperation[] {
    return this.#operations.get(key)?.get(element) ?? []
  }

  /** The operations that may end an element, or its counts. */
  resetsOf(key: string, element: string): readonly MadeOperation[] {
    const deletes = element === '' ? [] : this.of(key, '').filter(({ how }) => how === 'delete')
    return [...this.of(key, element).filter(({ how }) => how !== 'add'), ...deletes]
  }

  /**
   * The number that a node must find if it covers these writes; `undefined` if it must find none. `outlived`: the version
   * of a content that may have outlived a newer delete, because that delete had not seen it.
   */
  expected(
    key: string,
    element: string,
    covers: (version: Version) => boolean,
    outlived?: Version,
  ): number | undefined {
    const own = this.of(key, element)
    const resets = this.resetsOf(key, element)
    const countResets = resets.filter((one) => covers(countWriteOf(one, element)))
    const added = own.filter((one) => {
      const write = countWriteOf(one, element)
      return one.how === 'add' && covers(write) && !countResets.some(({ seen }) => isSeen(seen, write))
    })
    const contents = own
      .flatMap(({ how, number, plain }) => (plain !== undefined && covers(plain) ? { how, number, plain } : []))
      .sort((a, b) => compareVersions(a.plain, b.plain))
    const latest = contents.find(({ plain }) => outlived && compareVersions(plain, outlived) === 0) ?? contents.at(-1)
    const removals = resets.filter(({ how }) => how === 'remove' || how === 'delete')
    const isEnded =
      latest === undefined ||
      latest.how === 'delete' ||
      removals.some((one) => covers(contentWriteOf(one, element)) && isSeen(one.seen, latest.plain))
    if (isEnded && added.length === 0) return undefined
    return added.reduce((sum, { number }) => sum + number, isEnded ? 0 : latest.number)
  }
}

/** The write by which an operation adds to the counts of an element, or resets them. */
function countWriteOf({ key, writes, marker, version }: MadeOperation, element: string): Version {
  return writes.get(shardPrefixOf(key, element) + lettersOf(version.origin)) ?? marker ?? version
}

/** The write by which an operation ends the content of an element. */
function contentWriteOf({ key, writes, marker, version }: MadeOperation, element: string): Version {
  return writes.get(elementKeyOf(key, element)) ?? marker ?? version
}

export function isSeen(seen: ReadonlyMap<OriginId, number>, { origin, time }: Version): boolean {
  return (seen.get(origin) ?? birthOf(origin)) >= time
}
