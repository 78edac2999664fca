/**
 * The requester of one reconciliation. It finds the keys that differ from the responder's snapshot, fetches the
 * responder's entries for these keys, and passes them on as they arrive. It first compares sketches, whose size is
 * proportional to the number of differences. If there are too many, or the final hash does not match, it falls back to
 * a range search.
 *
 * The comparison is complete only if the responder's hash of its whole snapshot proves that no difference is missing.
 * The work is done in slices, and unanswered requests are retried.
 */

import { encodedSize } from '../model/entry.ts'
import type { OriginId } from '../model/origin.ts'
import type { SetHash } from '../model/set-hash.ts'
import type { PullClaim } from '../protocol/message.ts'
import type {
  AnyEntriesReply,
  CellsReply,
  CellsRequest,
  ComparisonReply,
  EntriesRequest,
  ReconcileBody,
  SketchSummary,
  SumsReply,
  VersionsReply,
} from '../protocol/reconcile-message.ts'
import { CELLS_MAX } from '../sketch/cell-mapping.ts'
import { type Cells, cellsFromBytes, differenceOf } from '../sketch/cells.ts'
import { Decoder } from '../sketch/decoder.ts'
import { estimateOf } from '../sketch/difference-estimator.ts'
import type { ReconcileSnapshot } from '../store/reconcile-snapshot.ts'
import type { Store } from '../store/store.ts'
import type { SnapshotEntries } from '../store/store-snapshot.ts'
import { ExchangeProgress, type ExchangeTimeouts, type Transfer } from './exchange-progress.ts'
import { RangeSearch } from './range-search.ts'
import { type Answers, greatestOf } from './resolution.ts'
import { TransferWindow, type WindowLimits } from './transfer-window.ts'

export type ExchangeTimes = WindowLimits & ExchangeTimeouts

export interface ReconcileOutcome {
  /** `on`: the exchange continues. `complete`: all differences have been delivered. */
  readonly kind: 'on' | 'complete' | 'failed'
  readonly send?: readonly ReconcileBody[]
  /** Whether the requester needs background work. */
  readonly isBusy?: boolean
  /** Set when the requester has just taken its own snapshot. */
  readonly snapshots?: Snapshots
  /** The responder's entries of some more keys that differ. */
  readonly answers?: Answers
}

/** Bounds on the number of cells in the first request, which is estimated from the previous comparison. */
const CELLS_FIRST_MIN = 8
const CELLS_FIRST_MAX = 96
const EXTENSIONS_MAX = 3
/** A reply must cross a slow line between two breaks, so it is no larger than a piece of a pull. */
const CELLS_PER_REQUEST_MAX = 2_560
/** The maximum number of key hashes in one request. */
const BATCH_KEYS = 512
/** The number of cells that one slice examines or peels. */
const SLICE_WORK = 4_000
/** The number of keys that one slice of a range search examines. */
const SLICE_KEYS = 4_000

const IDLE: ReconcileOutcome = { kind: 'on' }
const FAILED: ReconcileOutcome = { kind: 'failed' }

/** Statistics that all requesters of a node share. */
export class ReconcileStats {
  /** The number of comparisons that failed. */
  abandoned = 0
  /** The number of comparisons that needed a range search. */
  searched = 0
  /** The number of differences found by the latest comparison. */
  recent = 0
}

/** The snapshots of both sides, available once the first reply has arrived. */
export interface Snapshots {
  readonly remote: SketchSummary
  readonly own: ReconcileSnapshot
  /**
   * The hash of the local snapshot, with the fetched entries substituted for the local ones. At the end it must equal
   * the responder's hash.
   */
  readonly proof: SetHash
}

/** The requester must not be used after the outcome `complete` or `failed`, or after `end`. */
export class ReconcileRequester implements Transfer {
  readonly peer: string
  readonly exchange: number
  readonly progress: ExchangeProgress
  receivedBytes = 0
  /** The approximate traffic in both directions. Other classes only read it. */
  bytes = 0
  readonly #store: Store
  readonly #stats: ReconcileStats
  #responder: OriginId | undefined
  #snapshots: Snapshots | undefined
  #decoder: Decoder | undefined
  #isDecoding = false
  #extensions = 0
  /** The number of cells at which the current extension ends. It may need several requests. */
  #cellsWanted = 0
  #search: RangeSearch | undefined
  /** Key hashes to request, or to request again. */
  #wanted: number[] = []
  readonly #asked = new Map<number, { readonly keyHashes: readonly number[]; readonly sentMs: number }>()
  readonly #window: TransferWindow
  #nextBatch = 0
  /** Adapts to the replies: only a few long values fit into one, and the remaining key hashes must be sent again. */
  #batchKeys = BATCH_KEYS
  /** The key hashes that the sketch has revealed. A search that follows finds them again. */
  #decoded: ReadonlySet<number> = new Set()
  #answeredCount = 0
  /** The latest request, repeated if no answer comes. */
  #request: ReconcileBody | undefined

  constructor(
    peer: string,
    exchange: number,
    times: ExchangeTimes,
    store: Store,
    stats: ReconcileStats,
    nowMs: number,
  ) {
    this.peer = peer
    this.exchange = exchange
    this.progress = new ExchangeProgress(times, nowMs)
    this.#window = new TransferWindow(times)
    this.#store = store
    this.#stats = stats
  }

  /** Returns the first request. */
  begin({ versionVector, restHash }: Omit<PullClaim, 'scope'>): CellsRequest {
    const to = Math.min(Math.max(2 * this.#stats.recent + 8, CELLS_FIRST_MIN), CELLS_FIRST_MAX)
    this.#request = { kind: 'cellsRequest', exchange: this.exchange, from: 0, to, versionVector, restHash }
    return this.#request
  }

  receive(body: ComparisonReply, nowMs: number): ReconcileOutcome {
    if (body.exchange !== this.exchange) return IDLE
    this.#responder ??= body.responder
    const snapshots = this.#snapshots
    if (this.#responder !== body.responder) return this.#fail()
    this.progress.advance(nowMs)
    if (body.kind === 'cellsReply') return this.#receiveCells(body)
    if (snapshots === undefined) return IDLE
    return 'batch' in body ? this.#receiveEntries(snapshots, body) : this.#receiveRanges(snapshots, body)
  }

  /** Does the next slice of work. */
  runBackgroundWork(nowMs: number): ReconcileOutcome {
    const snapshots = this.#snapshots
    if (snapshots === undefined) return IDLE
    // No reply is expected while this side is computing, so the timeout must not run.
    if (this.#isDecoding || (this.#request === undefined && this.#asked.size === 0)) this.progress.postpone(nowMs)
    if (this.#isDecoding && this.#decoder !== undefined) return this.#decode(snapshots, this.#decoder)
    if (this.#search !== undefined && this.#request === undefined) return this.#continueSearch(snapshots, this.#search)
    return IDLE
  }

  /** Retries unanswered requests, or fails after too many retries. */
  tick(nowMs: number): ReconcileOutcome {
    const action = this.progress.tick(nowMs)
    if (action === 'abandon') return this.#fail()
    return action === 'retry' ? this.#repeatRequests() : IDLE
  }

  /** The rule `resume`. The responder's answers change nothing, so any request can be repeated. */
  resume(nowMs: number): ReconcileOutcome {
    this.progress.resume(nowMs)
    return this.#repeatRequests()
  }

  #repeatRequests(): ReconcileOutcome {
    if (this.#request !== undefined) return this.#continue([this.#request])
    const { exchange } = this
    return this.#continue(
      [...this.#asked].map(([batch, { keyHashes }]) => ({ kind: 'entriesRequest', exchange, batch, keyHashes })),
    )
  }

  /** Releases the local snapshot. */
  end(): void {
    if (this.#snapshots !== undefined) this.#store.release(this.#snapshots.own.entries)
  }

  #fail(): ReconcileOutcome {
    this.#stats.abandoned++
    this.end()
    return FAILED
  }

  #continue(send: readonly ReconcileBody[]): ReconcileOutcome {
    for (const body of send) this.bytes += 16 + (body.kind === 'entriesRequest' ? 4 * body.keyHashes.length : 0)
    const isBusy = this.#isDecoding || (this.#search !== undefined && this.#request === undefined)
    return { kind: 'on', send, isBusy: isBusy && this.#asked.size === 0 }
  }

  // Differences by sketch.

  #receiveCells({ from, cells: bytes, summary }: CellsReply): ReconcileOutcome {
    // A repeated request may get two answers.
    if (this.#request?.kind !== 'cellsRequest' || this.#request.from !== from || this.#isDecoding) return IDLE
    const remoteCells = cellsFromBytes(bytes, from)
    if (remoteCells === undefined || (from === 0) !== (summary !== undefined)) return this.#fail()
    // An empty reply would make this side repeat its request forever.
    if (remoteCells.count === 0) return this.#fail()
    this.bytes += bytes.length + 100
    this.#request = undefined
    if (summary === undefined) return this.#compareCells(remoteCells)
    const own = this.#store.takeReconcileSnapshot({ omitsValue: () => true, mayCopy: () => false })
    this.#snapshots = { remote: summary, own, proof: own.sum.clone() }
    const isEqual = own.sum.toHex() === summary.sum && own.entries.size === summary.count
    return { ...(isEqual ? this.#finish() : this.#compareCells(remoteCells)), snapshots: this.#snapshots }
  }

  #compareCells(remoteCells: Cells): ReconcileOutcome {
    if (this.#snapshots === undefined) return this.#fail()
    const difference = differenceOf(remoteCells, this.#snapshots.own.cells.copy(remoteCells.count, remoteCells.first))
    if (this.#decoder === undefined) this.#decoder = new Decoder(difference)
    else this.#decoder.extend(difference)
    return this.#decode(this.#snapshots, this.#decoder)
  }

  #decode(snapshots: Snapshots, decoder: Decoder): ReconcileOutcome {
    const state = decoder.run(SLICE_WORK)
    this.#isDecoding = state === 'working'
    if (state === 'working') return this.#continue([])
    if (state === 'stuck') return this.#askMoreCells(snapshots, decoder.count)
    this.#wanted = decoder.differences.map(({ k }) => k)
    this.#decoded = new Set(this.#wanted)
    return this.#sendRequests(snapshots)
  }

  #askMoreCells({ remote, own }: Snapshots, from: number): ReconcileOutcome {
    if (from < this.#cellsWanted) return this.#requestCells(from)
    const estimate = estimateOf(remote.estimator, own.estimator)
    if (estimate === undefined) return this.#fail()
    const target = this.#extensions === 0 ? Math.ceil(1.55 * estimate + 12) : Math.ceil(from * 1.18)
    const to = Math.min(Math.max(target, from + CELLS_FIRST_MIN), CELLS_MAX)
    if (estimate > 0.7 * CELLS_MAX || this.#extensions >= EXTENSIONS_MAX || to <= from) return this.#beginSearch(own)
    this.#extensions++
    this.#cellsWanted = to
    return this.#requestCells(from)
  }

  #requestCells(from: number): ReconcileOutcome {
    const to = Math.min(this.#cellsWanted, from + CELLS_PER_REQUEST_MAX)
    this.#request = { kind: 'cellsRequest', exchange: this.exchange, from, to, versionVector: [], restHash: undefined }
    return this.#continue([this.#request])
  }

  // Differences by ranges.

  /** An exchange has one search at most. */
  #beginSearch(own: ReconcileSnapshot): ReconcileOutcome {
    if (this.#search !== undefined) return this.#fail()
    this.#stats.searched++
    this.#decoder = undefined
    this.#search = new RangeSearch(own.entries)
    return this.#continue([])
  }

  #continueSearch(snapshots: Snapshots, search: RangeSearch): ReconcileOutcome {
    if (!search.run(SLICE_KEYS)) return this.#continue([])
    this.#request = search.next(this.exchange)
    if (this.#request !== undefined) return this.#continue([this.#request])
    this.#wanted = shuffle(search.differing.filter((k) => !this.#decoded.has(k)))
    search.finish()
    return this.#sendRequests(snapshots)
  }

  #receiveRanges(snapshots: Snapshots, body: SumsReply | VersionsReply): ReconcileOutcome {
    const search = this.#search
    const isAsked = this.#request?.kind === (body.kind === 'sumsReply' ? 'sumsRequest' : 'versionsRequest')
    if (search === undefined || !isAsked) return IDLE
    this.bytes += 40 + (body.kind === 'sumsReply' ? body.sums.byteLength : body.pairs.byteLength)
    const isRight = body.kind === 'sumsReply' ? search.receiveSums(body) : search.receiveVersions(body)
    // A duplicate answer to an earlier request.
    if (!isRight) return IDLE
    this.#request = undefined
    return this.#continueSearch(snapshots, search)
  }

  // The responder's entries of the differing keys.

  #sendRequests({ remote, own, proof }: Snapshots): ReconcileOutcome {
    const send: EntriesRequest[] = []
    while (this.#wanted.length > 0 && this.#asked.size < this.#window.size) {
      const keyHashes = this.#wanted.splice(-this.#batchKeys)
      const batch = this.#nextBatch++
      this.#asked.set(batch, { keyHashes, sentMs: this.progress.heardMs })
      send.push({ kind: 'entriesRequest', exchange: this.exchange, batch, keyHashes })
    }
    if (this.#asked.size > 0) return this.#continue(send)
    return proof.toHex() === remote.sum ? this.#finish() : this.#beginSearch(own)
  }

  #receiveEntries(snapshots: Snapshots, reply: AnyEntriesReply): ReconcileOutcome {
    const asked = this.#asked.get(reply.batch)
    if (asked === undefined) return IDLE
    if (reply.answered === 0) return this.#fail()
    const { keyHashes, sentMs } = asked
    this.#asked.delete(reply.batch)
    this.#window.notePiece(reply.entries.reduce((sum, entry) => sum + encodedSize(entry), 0))
    this.#window.confirm(1, this.progress.heardMs - sentMs)
    this.#batchKeys = Math.min(BATCH_KEYS, 2 * reply.answered)
    const answers = new Map<number, SnapshotEntries>()
    for (const k of keyHashes.slice(0, reply.answered)) answers.set(k, { entries: [], omitted: [] })
    for (const k of keyHashes.slice(reply.answered)) this.#wanted.push(k)
    const lists = { entries: reply.entries, omitted: reply.kind === 'entriesReply' ? [] : reply.omitted }
    if (reply.kind === 'successorsReply') snapshots.proof.addHex(reply.correction)
    for (const list of ['entries', 'omitted'] as const) {
      for (const entry of lists[list]) {
        this.bytes += encodedSize(entry)
        this.receivedBytes += encodedSize(entry)
        answers.get(this.#store.summary.kOf(entry.key))?.[list].push(entry)
      }
    }
    for (const [k, found] of answers) this.#replaceInProof(snapshots, k, found)
    this.#answeredCount += answers.size
    return { ...this.#sendRequests(snapshots), answers }
  }

  /** Substitutes the responder's entries with the key hash k for the local ones in `proof`. */
  #replaceInProof({ own, proof }: Snapshots, k: number, { entries, omitted }: SnapshotEntries): void {
    const { summary } = this.#store
    const former = own.entries.entriesOf(k)
    for (const entry of [...former.entries, ...former.omitted]) summary.addTo(proof, entry, -1)
    if (former.correction !== undefined) proof.subtract(former.correction.a, former.correction.b)
    // A search that follows ignores the key hashes that are already answered.
    own.entries.dismiss(k)
    const held = entries.filter((entry) => entry === greatestOf(entries, entry.key))
    for (const entry of [...held, ...omitted]) summary.addTo(proof, entry, 1)
  }

  #finish(): ReconcileOutcome {
    this.#stats.recent = this.#answeredCount
    this.end()
    return { kind: 'complete' }
  }
}

/**
 * A search finds key hashes in rising order. Keys that enter a hash table in that order pile up in one cluster, and each
 * takes thousands of probes. The hashes themselves serve as the random numbers of this Fisher-Yates shuffle.
 */
function shuffle(keyHashes: number[]): number[] {
  for (const [at, k] of keyHashes.entries()) {
    const other = k % (at + 1)
    keyHashes[at] = keyHashes[other] ?? k
    keyHashes[other] = k
  }
  return keyHashes
}
