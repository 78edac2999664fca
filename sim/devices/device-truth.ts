/**
 * The true history of the devices' writes, and the rules that it must satisfy. Every value is unique, so it identifies
 * its write. Each write records the earlier writes that its author had seen.
 */

import type { Conflict } from '../../src/offline/offline-options.ts'

/** Two writes within this interval count as concurrent. */
const CONCURRENT_MS = 1_500
/** How long the tabs of one device may need to learn of each other's changes. */
const TABS_MS = 100

interface Write {
  readonly value: string
  readonly key: string
  readonly author: string
  readonly atMs: number
  /** The value that the author saw and overwrote. */
  readonly seen: string | undefined
  /** The causal history: this value, `seen`, and all their predecessors. */
  readonly past: ReadonlySet<string>
  readonly endsMs: number
  /** When a node accepted the write; `undefined` if no node has shown it. */
  arrivedMs: number | undefined
  /** Whether it was applied twice, so that it has a second version. */
  isRepeated: boolean
  /** Whether a page that is still open has its acknowledgement, and whether such a page has sent it again. */
  isAcknowledged: boolean
  isResentNeedlessly: boolean
  /** Whether the write was reported to an application in a conflict. */
  isReported: boolean
  /**
   * Exempt from the rules: the device lost its disk or page before saving the write, or a copy of the disk repeated it.
   */
  isExcused: boolean
}

export class DeviceTruth {
  readonly #writes = new Map<string, Write>()
  /** The values that a device or an online client has deliberately deleted. */
  readonly #deletedOnPurpose = new Set<string>()
  readonly #ownDeletes: Pick<Write, 'key' | 'author' | 'atMs'>[] = []
  /** The values that a node has deleted, with the time. */
  readonly #deleted = new Map<string, number>()
  /**
   * Pairs of the form `device value`. Another device had a copy of the same unsent change, so this one may not know
   * that the value has arrived.
   */
  readonly #copied = new Set<string>()
  /** The deletes that a node has accepted. */
  readonly #deletes: Pick<Write, 'key' | 'atMs'>[] = []
  readonly #mayBeForgotten: (value: string) => boolean
  readonly findings: string[] = []

  /** `mayBeForgotten`: whether a page may not know that this value was sent. It is asked only if a finding depends on it. */
  constructor(mayBeForgotten: (value: string) => boolean = () => false) {
    this.#mayBeForgotten = mayBeForgotten
  }

  wrote(
    key: string,
    author: string,
    seen: string | undefined,
    atMs: number,
    ttl: number = Number.POSITIVE_INFINITY,
  ): string {
    const value = `${key}${this.#writes.size + 1}`
    const past = new Set([value, ...(this.#writes.get(seen ?? '')?.past ?? [])])
    const fate = { arrivedMs: undefined, isReported: false, isExcused: false }
    const repeats = { isRepeated: false, isAcknowledged: false, isResentNeedlessly: false }
    this.#writes.set(value, { value, key, author, atMs, seen, past, endsMs: atMs + ttl, ...fate, ...repeats })
    return value
  }

  /** Records that a device has deleted the value that it saw. */
  gaveUp(key: string, author: string, seen: string, atMs: number): void {
    this.#deletedOnPurpose.add(seen)
    this.#ownDeletes.push({ key, author, atMs })
  }

  /** Records a delete that a node has accepted. */
  deleted(key: string, seen: string | undefined, atMs: number): void {
    this.#deletes.push({ key, atMs })
    if (seen === undefined) return
    this.#deletedOnPurpose.add(seen)
    this.#deleted.set(seen, atMs)
  }

  arrived(value: string, atMs: number): void {
    const write = this.#writes.get(value)
    if (write === undefined) return
    write.arrivedMs ??= atMs
    write.isRepeated ||= write.author !== 'online' && atMs !== write.arrivedMs
  }

  sent(value: string): void {
    if (this.#writes.get(value)?.isAcknowledged) this.#mark(value, 'isResentNeedlessly')
  }

  acknowledged(value: string): void {
    this.#mark(value, 'isAcknowledged')
  }

  /** A page that closes may not have saved its latest acknowledgements. */
  closed(device: string): void {
    for (const write of this.#writes.values()) if (write.author === device) write.isAcknowledged = false
  }

  excuse(value: string): void {
    this.#mark(value, 'isExcused')
  }

  /** Records that all these devices will send the value, because one has a copy of another's disk. */
  copied(value: string, devices: readonly string[]): void {
    for (const device of devices) this.#copied.add(`${device} ${value}`)
  }

  told(device: string, conflict: Conflict<string>, isCopied: boolean): void {
    const { key, mine, theirs, kept, maybeApplied, error } = conflict
    if (mine !== undefined) this.#mark(mine, 'isReported')
    if (theirs !== undefined) this.#mark(theirs, 'isReported')
    if (mine === undefined || theirs === undefined || error !== undefined || maybeApplied || isCopied) return
    const [own, other] = [this.#writes.get(mine), this.#writes.get(theirs)]
    if (kept === 'mine' && Number(other?.atMs) > Number(own?.atMs) + CONCURRENT_MS)
      this.findings.push(`${mine} of ${device} won over ${theirs}, which was written later`)
    // After a lost response a write may get a second version, and this device may have seen only the first.
    const hasUnseenVersion = other?.isRepeated === true && !other.isResentNeedlessly && other.author !== device
    const hasSeenTheirs = own?.past.has(theirs) === true && !hasUnseenVersion
    const areOrdered = hasSeenTheirs || other?.past.has(mine) === true
    if (areOrdered && ![mine, theirs].some(this.#mayBeForgotten))
      this.findings.push(`${device} reports a conflict of ${mine} and ${theirs} at ${key}, but one had seen the other`)
  }

  /**
   * Checks all writes against `final`, the nodes' values at the end. `isCalm` means that the nodes were always
   * connected.
   */
  judge(final: ReadonlyMap<string, string>, isCalm: boolean, endMs: number): void {
    const writes = [...this.#writes.values()]
    for (const write of writes) {
      const { value, key, author, arrivedMs: arrived } = write
      if (write.isReported || write.isExcused || write.endsMs <= endMs || this.#deletedOnPurpose.has(value)) continue
      if (writes.some((other) => other !== write && (other.past.has(value) || isOfOtherTab(other, write)))) continue
      if (this.#ownDeletes.some((gone) => isOfOtherTab(gone, write))) continue
      if (arrived === undefined) {
        if (author !== 'online') this.findings.push(`${value} of ${author} never arrived, and nobody heard`)
        continue
      }
      if (!isCalm || final.get(key) === value) continue
      const isConcurrent = (ms = Number.NEGATIVE_INFINITY): boolean => Math.abs(ms - arrived) < CONCURRENT_MS
      const isReplaced = writes.some((other) => other.key === key && other !== write && isConcurrent(other.arrivedMs))
      const isDeleted = this.#deletes.some((gone) => gone.key === key && isConcurrent(gone.atMs))
      if (!isReplaced && !isDeleted)
        this.findings.push(`a write that had not seen ${value} of ${author} replaced it, and nobody heard`)
    }
    for (const { value, key, author, seen = '', arrivedMs = 0, isReported } of writes) {
      if (this.#copied.has(`${author} ${seen}`)) continue
      // A device cannot distinguish a deleted value from one that has expired in the meantime.
      const before = writes.filter((other) => other.key === key && Number(other.arrivedMs) < arrivedMs)
      const latest = before.sort((a, b) => Number(a.arrivedMs) - Number(b.arrivedMs)).at(-1)
      if ([this.#writes.get(seen), latest].some((other) => Number(other?.endsMs) < arrivedMs + CONCURRENT_MS)) continue
      const deletedMs = this.#deleted.get(seen) ?? Number.POSITIVE_INFINITY
      const isBack = isCalm && !isReported && arrivedMs > deletedMs + CONCURRENT_MS
      if (isBack && ![value, seen].some(this.#mayBeForgotten))
        this.findings.push(`${value} changes ${seen}, which was deleted at ${key}, and is back`)
    }
  }

  #mark(value: string, fate: 'isReported' | 'isExcused' | 'isAcknowledged' | 'isResentNeedlessly'): void {
    const write = this.#writes.get(value)
    if (write !== undefined) write[fate] = true
  }
}

/** Whether one device made both changes so close together that its tabs could not have notified each other. */
function isOfOtherTab(other: Pick<Write, 'key' | 'author' | 'atMs'>, { key, author, atMs }: Write): boolean {
  return other.key === key && other.author === author && Math.abs(other.atMs - atMs) < TABS_MS
}
