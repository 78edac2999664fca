/**
 * The reference model of merged values. It records each operation that a node applied, and which writes the node had
 * seen at the time. An element's content is the number that a client has set. Its expected total is the latest content
 * (unless removed), plus all additions that no reset had seen.
 */

import { compareVersions, type Entry, type Version } from '../../src/core/model/entry.ts'
import { elementKeyOf, shardPrefixOf } from '../../src/core/model/hidden-key.ts'
import { birthOf, lettersOf, type OriginId } from '../../src/core/model/origin.ts'
import type { ValueOperation } from '../history/operation.ts'
import type { ExpiryCall } from './latest-request.ts'
import { versionKey } from './wiped-writes.ts'

export interface MadeOperation extends ExpiryCall, Pick<ValueOperation, 'how' | 'key' | 'element' | 'number'> {
  /** Identifies the call. A retry has the same number. */
  readonly request: number
  readonly ttlMs: number | undefined
  /** Simulated time. */
  readonly madeMs: number
  /** The last write of the operation. */
  readonly version: Version
  /**
   * All writes of its call, by key. A large call is split over several pushes, so a node may have only some of them.
   */
  readonly writes: ReadonlyMap<string, Version>
  /** The plain entry that it wrote. */
  readonly plain: Version | undefined
  /** The node's version vector before the operation. */
  readonly seen: ReadonlyMap<OriginId, number>
  /** Key → version of the entries that were visible at the node although `seen` did not cover them (the rule `room`). */
  readonly seenAhead: ReadonlyMap<string, Version>
  /** The marker that it wrote: an expiry marker for `expire`, otherwise a delete marker. */
  readonly marker: Entry | undefined
  /**
   * Whether the operation created the value. `followsEnd`: whether a marker had expired an earlier value of this key.
   */
  readonly begins: boolean
  readonly followsEnd: boolean
  /** The slowest clock of any node at that moment, Unix ms. A stopped node will start with its machine's. */
  readonly slowestClockMs: number
  /** The slowest wall clock of those nodes. Unlike hybrid clocks, wall clocks do not follow the timestamps of peers. */
  readonly slowestWallMs: number
  /**
   * The clock of its own node, Unix ms. The write gets a later timestamp than this if it replaces an entry from the
   * future.
   */
  readonly clockMs: number
  /** For `expire`, the entries of the elements that were visible before the operation. */
  readonly found: readonly Entry[]
}

/** An operation that has written the content of an element. */
type ContentOperation = MadeOperation & { readonly plain: Version }

type Covers = (version: Version) => boolean

export class ValueLedger {
  /** Key → element → its operations. Those on the whole value have the empty element. */
  readonly #operations = new Map<string, Map<string, MadeOperation[]>>()
  /** Call number → the last operation of each attempt that a node has applied. */
  readonly #attempts = new Map<number, MadeOperation[]>()
  /** By `versionKey` of their last write. */
  readonly #byVersion = new Map<string, MadeOperation>()
  /** The values that clients have given an expiry. */
  readonly ending: Set<string> = new Set()
  /** The keys of all merged values. */
  readonly keys: Set<string> = new Set()

  /** Operations that a node applied again, although it had seen an earlier attempt. */
  readonly repeated: MadeOperation[] = []

  /** The errors with which nodes have refused calls because one of their own invariants failed. */
  readonly internalErrors: string[] = []

  /** Records the operations that a node has applied for one call. */
  made(operations: readonly MadeOperation[]): void {
    const last = operations.at(-1)
    if (last === undefined) return
    const attempts = this.#attempts.getOrInsert(last.request, [])
    if (attempts.some(({ version }) => isSeen(last.seen, version))) this.repeated.push(last)
    attempts.push(last)
    this.keys.add(last.key)
    this.#byVersion.set(versionKey(last.version), last)
    if (Number.isFinite(endOf(last))) this.ending.add(last.key)
    const elements = this.#operations.getOrInsertComputed(last.key, () => new Map())
    for (const one of operations) elements.getOrInsert(one.element, []).push(one)
  }

  /** Finds an addition that occurs twice among the covered writes, because two nodes each applied an attempt of it. */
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

  /** The operation that returned this version to its caller. */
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

  /** The operations that may remove an element or reset its counts. */
  resetsOf(key: string, element: string): readonly MadeOperation[] {
    const deletes = element === '' ? [] : this.of(key, '').filter(({ how }) => how === 'delete')
    return [...this.of(key, element).filter(({ how }) => how !== 'add' && how !== 'expire'), ...deletes]
  }

  /**
   * The number that a node must report for the element if it covers these writes, or `undefined` if the element must be
   * absent. If the content may have survived a concurrent delete with a newer version, `outlived` is the version of
   * that content.
   */
  expected(key: string, element: string, covers: Covers, outlived?: Version): number | undefined {
    const added = this.countedAdditions(key, element, covers)
    const content = this.contentOf(key, element, covers, outlived)
    if (content === undefined && added.length === 0) return undefined
    return added.reduce((sum, { number }) => sum + number, content?.number ?? 0)
  }

  /** The covered additions that no covered reset had seen. */
  countedAdditions(key: string, element: string, covers: Covers): readonly MadeOperation[] {
    const resets = this.resetsOf(key, element).filter((one) => covers(countWriteOf(one, element)))
    return this.of(key, element).filter((one) => {
      const write = countWriteOf(one, element)
      return one.how === 'add' && covers(write) && !resets.some((reset) => hasSeen(reset, one, write))
    })
  }

  /** The operation that wrote the element's visible content; `undefined` if a covered removal has removed it. */
  contentOf(key: string, element: string, covers: Covers, outlived?: Version): ContentOperation | undefined {
    const latest = this.latestContentOf(key, element, covers, outlived)
    if (latest === undefined) return undefined
    const removals = this.resetsOf(key, element).filter(({ how }) => how === 'remove' || how === 'delete')
    // Content that a node had only ahead of its version vector arrives again, perhaps after the removal was collected.
    const mayReturn = outlived !== undefined && compareVersions(latest.plain, outlived) === 0
    const ends = (one: MadeOperation): boolean =>
      hasSeen(one, latest, latest.plain) && (!mayReturn || isSeen(one.seen, latest.plain))
    const isEnded = removals.some((one) => covers(contentWriteOf(one, element)) && ends(one))
    return isEnded ? undefined : latest
  }

  /**
   * Like `contentOf`, but ignores removals. Returns `undefined` if there is no content or a plain delete replaced it.
   */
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
  return clockMs + (how === 'expire' && number > 0 ? 1_000 * number : ttlMs)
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

/** All totals that can result if each run contributes a suffix of its additions, which may be empty or complete. */
export function suffixSumsByRun(additions: readonly MadeOperation[]): ReadonlySet<number> {
  const byRun = new Map<string, number[]>()
  for (const { version, number } of additions) byRun.getOrInsert(lettersOf(version.origin), []).push(number)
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

/** The write with which an operation removes the content of an element. */
function contentWriteOf({ key, writes, marker, version }: MadeOperation, element: string): Version {
  return writes.get(elementKeyOf(key, element)) ?? marker ?? version
}

/**
 * Whether the node that applied `reset` had seen `change`. `write` is the version of the shard or content that `change`
 * wrote.
 */
export function hasSeen(reset: MadeOperation, change: MadeOperation, write: Version): boolean {
  if (isSeen(reset.seen, write)) return true
  const shown = reset.seenAhead.get(placeOf(change))
  return shown !== undefined && compareVersions(shown, write) >= 0
}

export function isSeen(seen: ReadonlyMap<OriginId, number>, { origin, time }: Version): boolean {
  return (seen.get(origin) ?? birthOf(origin)) >= time
}
