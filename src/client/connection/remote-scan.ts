/**
 * Reads the pages of one scan over a connection. The node keeps the snapshot between pages, but only a few for each
 * client. A scan that is refused one waits for its turn, unless it fits into a single page.
 */

import type { HearsayError } from '../../core/errors.ts'
import { type KeyRange, rangeBehind } from '../../core/model/key-range.ts'
import { type CallOptions, TIMEOUT_MS_MAX } from '../calls/call-options.ts'
import type { ByteScanOptions, PageReader } from '../store/byte-store.ts'
import type { DetourGuarantees } from './detour-guarantees.ts'
import { type CallsOptions, NEW_SNAPSHOT, type PendingCalls } from './pending-calls.ts'
import type { ReconnectingLink } from './reconnecting-link.ts'
import type { RequestBatcher } from './request-batcher.ts'
import { marked, mayBeUnmarked } from './unmarked-placeholders.ts'
import type { WaitingScans } from './waiting-scans.ts'

type Page = Awaited<ReturnType<PageReader['next']>>

interface ScanParts extends CallsOptions {
  readonly getLink: () => ReconnectingLink
  readonly requestBatcher: RequestBatcher
  readonly calls: PendingCalls
}

export class RemoteScan implements PageReader {
  readonly #options: ByteScanOptions
  readonly #parts: ScanParts
  readonly #waiting: WaitingScans
  readonly #detours: DetourGuarantees
  #rest: KeyRange
  #snapshot = NEW_SNAPSHOT
  #isOver = false
  /** The scan has had a snapshot, or was woken to take one, so its end lets a waiting scan begin. */
  #hasTurn = false
  #prefetched: Promise<Page> | undefined

  constructor(
    range: KeyRange,
    options: ByteScanOptions,
    parts: ScanParts,
    waiting: WaitingScans,
    detours: DetourGuarantees,
  ) {
    this.#rest = range
    this.#options = options
    this.#parts = parts
    this.#waiting = waiting
    this.#detours = detours
  }

  async next(limit: number, isWholeScan = false): Promise<Page> {
    const { calls, requestBatcher, getLink } = this.#parts
    const prefetched = this.#prefetched
    if (prefetched !== undefined && limit > 0) {
      this.#prefetched = undefined
      return prefetched
    }
    // Any node can serve the first page.
    const isFirst = this.#snapshot === NEW_SNAPSHOT
    if (!isFirst) calls.unfinishedReads.continued(this)
    if (limit === 0) {
      // Nobody awaits the reply.
      requestBatcher.addIfOpen({ ...this.#bodyOf(limit), id: getLink().nextId() })
      return { entries: [], more: false }
    }
    const page = await (isFirst ? this.#firstPage(limit, isWholeScan) : this.#ask(limit, this.#options))
    const last = page.entries.at(-1)
    if (last !== undefined) this.#rest = rangeBehind(this.#rest, last.key, this.#options.reverse)
    // The reader may have been closed while this page was being prefetched.
    if (this.#isOver || !page.more) this.#finish()
    else {
      this.#hasTurn = true
      calls.unfinishedReads.continued(this)
    }
    return page.entries.some((entry) => mayBeUnmarked(this.#parts, entry)) ? this.#marked(page) : page
  }

  async #marked({ entries, more }: Page): Promise<Page> {
    return { entries: await Promise.all(entries.map((entry) => marked(this.#parts, entry, this.#options))), more }
  }

  prefetch(limit: number): void {
    this.#prefetched = this.next(limit)
    // `next` reports the error, unless the scan ends before it needs this page.
    this.#prefetched.catch(() => {})
    // The batcher would wait until the caller has decoded the current page.
    this.#parts.requestBatcher.flush()
  }

  close(): void {
    const { requestBatcher, getLink } = this.#parts
    if (!this.#isOver && this.#snapshot !== NEW_SNAPSHOT)
      requestBatcher.addIfOpen({ kind: 'release', id: getLink().nextId(), snapshot: this.#snapshot })
    this.#finish()
  }

  #finish(): void {
    this.#isOver = true
    this.#parts.calls.unfinishedReads.finished(this)
    if (this.#hasTurn) this.#waiting.wakeNext()
    this.#hasTurn = false
  }

  /** The time that the scan waits for a snapshot counts towards the timeout of this page. */
  async #firstPage(limit: number, isWholeScan: boolean): Promise<Page> {
    const { calls, clock, timeoutMs } = this.#parts
    const { signal, timeout = timeoutMs } = this.#options
    const deadlineMs = clock.monoMs() + Math.min(timeout, TIMEOUT_MS_MAX)
    const leftMs = (): number => Math.max(0, Math.ceil(deadlineMs - clock.monoMs()))
    let bounds: CallOptions = this.#options
    const catchingUp = this.#detours.catchUpRange(this.#rest, bounds)
    if (catchingUp !== undefined) {
      await catchingUp
      bounds = { signal, timeout: leftMs() }
    }
    for (; ; bounds = { signal, timeout: leftMs() }) {
      try {
        return await this.#ask(limit, bounds)
      } catch (error) {
        const isRefusedByNode = (error as HearsayError).code === 'ERR_OVERLOADED' && this.#snapshot !== NEW_SNAPSHOT
        if (!isRefusedByNode) throw error
        this.#snapshot = NEW_SNAPSHOT
        this.#hasTurn = false
        if (isWholeScan) {
          const body = { ...this.#bodyOf(limit), snapshot: undefined }
          const single = await calls.ask(body, 'page', { signal, timeout: leftMs() })
          const isCutShort = single.more && single.entries.length < limit
          if (!isCutShort) return single
        }
        // A closed client or an aborted signal would not wake the scan any more.
        calls.check({ signal })
        this.#hasTurn = !this.#waiting.isFull && (await this.#waiting.wait(leftMs(), signal))
        if (!this.#hasTurn) throw error
      }
    }
  }

  async #ask(limit: number, { signal, timeout }: CallOptions): Promise<Page> {
    const body = this.#bodyOf(limit)
    try {
      return await this.#parts.calls.ask(body, 'page', { signal, timeout })
    } finally {
      // Record the id even after a timeout or abort, because the node may still have the snapshot.
      this.#snapshot = body.snapshot
    }
  }

  #bodyOf(limit: number) {
    const { reverse, wantValues, wantTypes } = this.#options
    const kind = wantTypes ? 'typedScan' : 'scan'
    return {
      kind,
      range: this.#rest,
      reverse,
      limit,
      wantValues,
      wantTombstones: false,
      snapshot: this.#snapshot,
    } as const
  }
}
