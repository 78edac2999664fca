/**
 * The truth about merged values: each operation that a node has made, and what the node had seen before. The number of an
 * element is the latest content that no removal has ended, plus all additions that no reset had seen.
 */

import { compareVersions, type Entry, type Version } from '../../src/core/model/entry.ts'
import { elementKeyOf, shardPrefixOf } from '../../src/core/model/hidden-key.ts'
import { birthOf, lettersOf, type OriginId } from '../../src/core/model/origin.ts'
import { getOrInsert } from '../get-or-insert.ts'
import type { ValueOperation } from '../history/operation.ts'
import { versionKey } from './wiped-writes.ts'

export interface MadeOperation extends Pick<ValueOperation, 'how' | 'key' | 'element' | 'number'> {
  /** The number of the call, which a repeated one keeps. */
  readonly request: number
  readonly ttlMs: number | undefined
  /** The last write of the operation. */
  readonly version: Version
  /** All writes of its call, by their keys. A call that exceeds a push travels in several, so a node may have only some. */
  readonly writes: ReadonlyMap<string, Version>
  /** The plain entry that it wrote. */
  readonly plain: Version | undefined
  /** The version vector of the node before. */
  readonly seen: ReadonlyMap<OriginId, number>
  /** Key → version of the entries that the node showed ahead of that vector, by the rule `room`. A marker does not hide them. */
  readonly seenAhead: ReadonlyMap<string, Version>
  /** The marker that it wrote: an expiry marker for `expire`, otherwise a delete marker. */
  readonly marker: Entry | undefined
  /** Whether readers found no value before, and whether an expiry marker had ended a value of this key. */
  readonly begins: boolean
  readonly followsEnd: boolean
  /** The slowest clock of a running node at that moment, Unix ms. */
  readonly slowestClockMs: number
  /** The same for the clocks of their machines, which do not follow the timestamps of peers. */
  readonly slowestWallMs: number
  /** The clock of its own node, Unix ms. The timestamp is later if it replaces an entry that is far ahead. */
  readonly clockMs: number
  /** For `expire`, the entries of the elements that readers found before. */
  readonly found: readonly Entry[]
}

/** An operation that has written the content of an element. */
type ContentOperation = MadeOperation & { readonly plain: Version }

type Covers = (version: Version) => boolean

export class ValueLedger {
  /** Key → element → its operations. Those on the whole value have the empty element. */
  readonly #operations = new Map<string, Map<string, MadeOperation[]>>()
  /** Number of a call → the last operation of each attempt that a node has made. */
  readonly #attempts = new Map<number, MadeOperation[]>()
  /** By `versionKey` of their last write. */
  readonly #byVersion = new Map<string, MadeOperation>()
  /** The values that clients have given an expiry. */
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
    this.#byVersion.set(versionKey(last.version), last)
    if (Number.isFinite(endOf(last))) this.ending.add(last.key)
    const elements = getOrInsert(this.#operations, last.key, () => new Map())
    for (const one of operations) getOrInsert(elements, one.element, () => []).push(one)
  }

  /** An addition that is among these writes twice, because two nodes have each made an attempt of its call. */
  addedTwice(covers: Covers): MadeOperation | undefined {
    for (const attempts of this.#attempts.values()) {
      const [, second] = attempts.filter(({ how, version }) => how === 'add' && covers(version))
      if (second !== undefined) return second
    }
    return undefined
  }

  elementsOf(key: string): Iterable<string> {
    return this.#operations.get(key)?.keys() ?? []
  }

  /** The operation whose caller was told this version. */
  operationAt(version: Version): MadeOperation | undefined {
    return this.#byVersion.get(versionKey(version))
  }

  /** The operations on all elements of a value. */
  allOf(key: string): readonly MadeOperation[] {
    return [...(this.#operations.get(key)?.values() ?? [])].flat()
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
  expected(key: string, element: string, covers: Covers, outlived?: Version): number | undefined {
    const added = this.countedAdditions(key, element, covers)
    const content = this.contentOf(key, element, covers, outlived)
    if (content === undefined && added.length === 0) return undefined
    return added.reduce((sum, { number }) => sum + number, content?.number ?? 0)
  }

  /** The additions among these writes that no reset among them had seen. */
  countedAdditions(key: string, element: string, covers: Covers): readonly MadeOperation[] {
    const resets = this.resetsOf(key, element).filter((one) => covers(countWriteOf(one, element)))
    return this.of(key, element).filter((one) => {
      const write = countWriteOf(one, element)
      return one.how === 'add' && covers(write) && !resets.some((reset) => hasSeen(reset, one, write))
    })
  }

  /** The operation whose content an element shows; `undefined` if a removal among these writes has ended it. */
  contentOf(key: string, element: string, covers: Covers, outlived?: Version): ContentOperation | undefined {
    const latest = this.latestContentOf(key, element, covers, outlived)
    if (latest === undefined) return undefined
    const removals = this.resetsOf(key, element).filter(({ how }) => how === 'remove' || how === 'delete')
    const isEnded = removals.some((one) => covers(contentWriteOf(one, element)) && hasSeen(one, latest, latest.plain))
    return isEnded ? undefined : latest
  }

  /** The same without regard to removals; `undefined` if there is none, or if a plain delete has replaced it. */
  latestContentOf(key: string, element: string, covers: Covers, outlived?: Version): ContentOperation | undefined {
    const contents = this.of(key, element)
      .filter((one): one is ContentOperation => one.plain !== undefined && covers(one.plain))
      .sort((a, b) => compareVersions(a.plain, b.plain))
    const latest = contents.find(({ plain }) => outlived && compareVersions(plain, outlived) === 0) ?? contents.at(-1)
    return latest?.how === 'delete' ? undefined : latest
  }
}

/** The expiry that an operation asks for, Unix ms; infinite if it asks for none. */
export function endOf({ how, clockMs, number, ttlMs = Number.POSITIVE_INFINITY }: MadeOperation): number {
  return clockMs + (how === 'expire' ? 1_000 * number : ttlMs)
}

/** The key of the entry that holds an addition or an inserted element. */
export function placeOf({ how, key, element, version }: MadeOperation): string {
  return how === 'add' ? shardPrefixOf(key, element) + lettersOf(version.origin) : elementKeyOf(key, element)
}

/** Whether a removal has written anything for this element. It writes nothing for one that is gone already. */
export function writesRemovalOf({ key, writes, marker, version }: MadeOperation, element: string): boolean {
  const hasReset = element !== '' && writes.has(shardPrefixOf(key, element) + lettersOf(version.origin))
  return marker !== undefined || hasReset || writes.has(elementKeyOf(key, element))
}

/** All sums of these additions in which each run contributes its last ones: none, some or all of them. */
export function suffixSumsByRun(additions: readonly MadeOperation[]): ReadonlySet<number> {
  const byRun = new Map<string, number[]>()
  for (const { version, number } of additions) getOrInsert(byRun, lettersOf(version.origin), () => []).push(number)
  let sums = new Set([0])
  for (const numbers of byRun.values()) {
    const rests = numbers.map((_, from) => numbers.slice(from).reduce((a, b) => a + b))
    sums = new Set([...sums].flatMap((sum) => [sum, ...rests.map((rest) => sum + rest)]))
  }
  return sums
}

/** The write by which an operation adds to the counts of an element, or resets them. */
function countWriteOf({ key, writes, marker, version }: MadeOperation, element: string): Version {
  return writes.get(shardPrefixOf(key, element) + lettersOf(version.origin)) ?? marker ?? version
}

/** The write by which an operation ends the content of an element. */
function contentWriteOf({ key, writes, marker, version }: MadeOperation, element: string): Version {
  return writes.get(elementKeyOf(key, element)) ?? marker ?? version
}

/** Whether the node of `reset` had the write by which `change` has added to an element, or has given it its content. */
export function hasSeen(reset: MadeOperation, change: MadeOperation, write: Version): boolean {
  if (isSeen(reset.seen, write)) return true
  const isMarked = reset.element === '' && reset.marker !== undefined
  const shown = isMarked ? undefined : reset.seenAhead.get(placeOf(change))
  return shown !== undefined && compareVersions(shown, write) >= 0
}

export function isSeen(seen: ReadonlyMap<OriginId, number>, { origin, time }: Version): boolean {
  return (seen.get(origin) ?? birthOf(origin)) >= time
}
