/**
 * Adds up the memory of all entries by key prefix. The keys of one prefix are neighbours in key order, so the walk needs
 * one running sum and the list of the largest prefixes, however many there are. It runs in slices while writes continue.
 */

import { HearsayError } from '../core/errors.ts'
import { type Entry, isExpired } from '../core/model/entry.ts'
import { HIDDEN, hiddenStartOf, isHiddenKey, shownKeyOf } from '../core/model/hidden-key.ts'
import { compareKeys } from '../core/model/key.ts'
import { type KeyRange, prefixRange, rangeBehind } from '../core/model/key-range.ts'
import type { PrefixMemory, PrefixMemoryReport } from '../core/protocol/report.ts'
import { entryMemoryBytes, type Store } from '../core/store/store.ts'
import type { HostReads, OperationDone, PrefixQuery } from './host-api.ts'

/** The number of entries per slice, which is a few ms of work. */
const SLICE_ENTRIES = 2_000
/** The maximum number of concurrent reports. Further ones fail with `ERR_OVERLOADED`. */
export const USAGE_REPORTS_MAX = 4
const SEPARATOR = /[/:]/

interface UsagePorts {
  store(): Store
  /** Whether any client key may sort among the hidden keys. */
  hasLastKeys(): boolean
  /** Whether the hidden entries of a key add no key, such as those of a deleted counter. */
  isSurplus(key: string): boolean
  /** The memory of the history, if there is one. */
  historyBytes(): number | undefined
  /** The Unix time against which expiry is checked. */
  nowMs(): number
  readonly reads: Pick<HostReads, 'whenReadable'>
  /** Why the node does not serve now. */
  refusal(): HearsayError | undefined
}

/** One entry, under the key of the value that it belongs to. */
interface Part {
  readonly key: string
  readonly bytes: number
  readonly isGarbage: boolean
  /** Whether it shows that readers see a value at the key. */
  readonly isVisible: boolean
}

type Sum = { -readonly [K in keyof PrefixMemory]: PrefixMemory[K] }

export class PrefixUsage {
  readonly #ports: UsagePorts
  #running = 0

  constructor(ports: UsagePorts) {
    this.#ports = ports
  }

  /** Calls back in a later turn, unless the caller calls the returned function first. Throws `ERR_OVERLOADED`. */
  report(query: PrefixQuery, done: OperationDone<PrefixMemoryReport>): () => void {
    const { reads, refusal } = this.#ports
    if (this.#running >= USAGE_REPORTS_MAX)
      throw new HearsayError('ERR_OVERLOADED', `${USAGE_REPORTS_MAX} memory reports of this node are running already`)
    this.#running++
    const slices = this.#measure(query)
    let isCancelled = false
    const advance = (): void => {
      const error = refusal()
      const mustStop = isCancelled || error !== undefined
      const report = mustStop ? undefined : slices.next().value
      if (!mustStop && report === undefined) {
        reads.whenReadable({}, advance)
        return
      }
      this.#running--
      if (!isCancelled) done(error, report)
    }
    reads.whenReadable({}, advance)
    return () => {
      isCancelled = true
    }
  }

  *#measure({ prefix, limit }: PrefixQuery): Generator<undefined, PrefixMemoryReport> {
    const total = emptySum(prefix)
    const largest: Sum[] = []
    let group: Sum | undefined
    let countedKey: string | undefined
    let prefixCount = 0
    for (const part of this.#partsBelow(prefix)) {
      if (part === undefined) {
        yield
        continue
      }
      const name = groupOf(part.key, prefix)
      if (name !== group?.prefix) {
        if (group !== undefined) keepIfLarge(largest, group, limit)
        group = emptySum(name)
        prefixCount++
      }
      const isNewKey = part.isVisible && part.key !== countedKey
      if (isNewKey) countedKey = part.key
      add(group, part, isNewKey)
      add(total, part, isNewKey)
    }
    if (group !== undefined) keepIfLarge(largest, group, limit)
    const historyBytes = prefix === '' ? this.#ports.historyBytes() : undefined
    return { ...total, prefixCount, largest, ...(historyBytes !== undefined && { historyBytes }) }
  }

  /** Merges the plain entries and the hidden ones, which the store keeps apart. `undefined` ends a slice. */
  *#partsBelow(prefix: string): Generator<Part | undefined, void> {
    const isAllPlain = prefix === '' && !this.#ports.hasLastKeys()
    const plainParts = this.#partsIn(isAllPlain ? { lt: HIDDEN } : prefixRange(prefix), false)
    const hiddenParts = this.#partsIn(prefixRange(hiddenStartOf(prefix)), true)
    let plain = plainParts.next()
    let hidden = hiddenParts.next()
    while (!plain.done || !hidden.done) {
      const isPlainNext = hidden.done || (!plain.done && isBefore(plain.value, hidden.value))
      yield (isPlainNext ? plain.value : hidden.value) ?? undefined
      if (isPlainNext) plain = plainParts.next()
      else hidden = hiddenParts.next()
    }
  }

  /** The hidden entries of a range, or all others. `undefined` ends a slice. */
  *#partsIn(range: KeyRange, wantsHidden: boolean): Generator<Part | undefined, void> {
    let rest = range
    while (true) {
      const nowMs = this.#ports.nowMs()
      const entries: Entry[] = []
      let visited = 0
      let last = ''
      this.#ports.store().walk(rest, false, (entry) => {
        if (isHiddenKey(entry.key) === wantsHidden) entries.push(entry)
        last = entry.key
        visited++
        return visited < SLICE_ENTRIES
      })
      const parts = entries.map((entry) => this.#partOf(entry, nowMs))
      // The cluster keeps entries of its own under the empty key.
      yield* parts.filter(({ key }) => key !== '')
      if (visited < SLICE_ENTRIES) return
      rest = rangeBehind(rest, last, false)
      yield
    }
  }

  #partOf(entry: Entry, nowMs: number): Part {
    const key = shownKeyOf(entry.key)
    const isGarbage = entry.kind === 'tombstone' || isExpired(entry, nowMs)
    const isLeftover = isHiddenKey(entry.key) && this.#ports.isSurplus(key)
    return { key, bytes: entryMemoryBytes(entry), isGarbage, isVisible: !isGarbage && !isLeftover }
  }
}

/** The end of a slice sorts first, since the key after it is not known yet. */
function isBefore(one: Part | undefined, other: Part | undefined): boolean {
  return one === undefined || (other !== undefined && compareKeys(one.key, other.key) <= 0)
}

/** The key up to its first separator after `prefix`, or the whole key if it has none. */
function groupOf(key: string, prefix: string): string {
  const at = key.slice(prefix.length).search(SEPARATOR)
  return at < 0 ? key : key.slice(0, prefix.length + at + 1)
}

function emptySum(prefix: string): Sum {
  return { prefix, keys: 0, bytes: 0, backlogBytes: 0 }
}

function add(sum: Sum, { bytes, isGarbage }: Part, isNewKey: boolean): void {
  sum.bytes += bytes
  if (isGarbage) sum.backlogBytes += bytes
  if (isNewKey) sum.keys++
}

/** `largest` is sorted, the largest first, and has at most `limit` items. */
function keepIfLarge(largest: Sum[], group: Sum, limit: number): void {
  const at = largest.findLastIndex(({ bytes }) => bytes >= group.bytes) + 1
  if (at === limit) return
  largest.splice(at, 0, group)
  if (largest.length > limit) largest.pop()
}
