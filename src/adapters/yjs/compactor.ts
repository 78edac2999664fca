/**
 * Replaces many updates with one, so that the stored size and the time to open a document stay proportional to its
 * content. A failed or duplicate compaction wastes bytes, but never loses an edit. The policy is in
 * `compaction-plan.ts`.
 */

import { type HearsayError, invariant } from '../../core/errors.ts'
import { Backoff } from './backoff.ts'
import { isWorthRewriting, largestFirst, selectBySize, selectOverdue, waitMsOf } from './compaction-plan.ts'
import { DeviceSource } from './device-source.ts'
import { EditSet } from './edit-set.ts'
import type { NodeStore } from './node-store.ts'
import { PIECE_BYTES, type PieceKeys } from './piece-keys.ts'
import type { SavedDocument } from './saved-document.ts'
import type { Source } from './source.ts'
import { bytesOf, type StoreChanges, type StoredUpdate, type StoredUpdates } from './stored-updates.ts'
import { canEncode, encodeEdits, mergeUpdates } from './update-encoding.ts'
import type { UpdateWriter } from './update-writer.ts'

/** A provider is considered a writer for this long after its latest write. */
const WRITER_MS = 30_000
/** Measuring garbage requires encoding the document, so the interval between measurements grows with its size. */
const MEASURE_PAUSE_MS_MIN = 1_000
const MEASURE_PAUSE_MS_MAX = 20_000
const MEASURED_BYTES_PER_PAUSE_MS = 100

interface CompactorOptions {
  readonly document: SavedDocument
  readonly stored: StoredUpdates
  readonly source: Source
  readonly store: NodeStore
  readonly writer: Pick<UpdateWriter, 'isFailing' | 'unsaved'>
  readonly keys: PieceKeys
  report(error: HearsayError): void
}

interface Plan {
  readonly reason: 'size' | 'garbage'
  /** Largest first. */
  readonly inputs: readonly StoredUpdate[]
}

export class Compactor {
  readonly #options: CompactorOptions
  readonly #backoff = new Backoff()
  /** When each live update arrived. All times in this class use the monotonic clock. */
  readonly #arrivedMs = new WeakMap<StoredUpdate, number>()
  /** The inputs of finished compactions. A write's response may arrive before the watch events that remove them. */
  readonly #replaced = new WeakSet<StoredUpdate>()
  #writtenMs = Number.NEGATIVE_INFINITY
  /** Since when a compaction has been due without any other writer making one. */
  #dueSinceMs: number | undefined
  #pausedUntilMs = 0
  /** `unknown`: content was deleted since the latest measurement. */
  #garbage: 'unknown' | 'little' | 'much' = 'unknown'
  #nextMeasurementMs = 0
  #running: Promise<void> | undefined

  constructor(options: CompactorOptions) {
    this.#options = options
  }

  /** `isLive` means that the updates were just written, rather than received during a catch-up. */
  note({ added, removed }: StoreChanges, isLive: boolean): void {
    if (removed.length > 0) this.#dueSinceMs = undefined
    for (const update of added) {
      if (isLive) this.#arrivedMs.set(update, performance.now())
      if (this.#garbage === 'little' && !update.edits.deleted.isEmpty) this.#garbage = 'unknown'
    }
  }

  /**
   * The rule `overdue`: send the compaction along with the first write, since a service may exit as soon as that is
   * saved.
   */
  writing(): void {
    if (this.#isWriter || !this.#mayBegin || !this.#options.source.isCurrent) return
    const inputs = selectOverdue(this.#updatesOnNodes())
    if (inputs.length > 0) this.#track(this.#replace({ reason: 'size', inputs }))
  }

  written(): void {
    this.#writtenMs = performance.now()
  }

  /** The rule `writersCompact`: a visit without an edit changes nothing in the store. */
  get #isWriter(): boolean {
    return performance.now() - this.#writtenMs < WRITER_MS
  }

  get #mayBegin(): boolean {
    return this.#running === undefined && !this.#options.writer.isFailing && performance.now() >= this.#pausedUntilMs
  }

  /** Starts a compaction if one is due, and the writers ahead of this provider have not done it in time. */
  check(): void {
    if (!this.#isWriter || !this.#mayBegin) return
    try {
      const compaction = this.#compactUnsent() ?? this.#compactOnNodes()
      if (compaction !== undefined) this.#track(compaction)
    } catch (error) {
      this.#failed(error as HearsayError)
    }
  }

  /** Resolves when the running compaction has ended. */
  async settled(): Promise<void> {
    await this.#running
  }

  /**
   * Compacts one last time while the provider closes, for short-lived writers such as a service that appends one line.
   */
  async finish(): Promise<void> {
    await this.settled()
    this.#nextMeasurementMs = 0
    this.#pausedUntilMs = 0
    this.check()
    await this.settled()
  }

  #track(compaction: Promise<void>): void {
    this.#running = compaction
      .catch((error) => this.#failed(error))
      .finally(() => {
        this.#running = undefined
      })
  }

  #failed(error: HearsayError): void {
    this.#pause()
    this.#options.report(error)
  }

  /** The rule `fewUnsent`. */
  #compactUnsent(): Promise<void> | undefined {
    const { stored, source, writer, keys } = this.#options
    if (!(source instanceof DeviceSource)) return undefined
    const unsent = stored.all().filter((update) => update.keys.every((key) => source.isUnsent(key)))
    const inputs = selectBySize(unsent)
    if (inputs.length === 0) return undefined
    const merged = this.#merge(inputs, writer.unsaved())
    return source.replaceUnsent(keysOf(inputs), keys.split(merged))
  }

  #compactOnNodes(): Promise<void> | undefined {
    const { source, keys } = this.#options
    if (!source.isCurrent) return undefined
    const plan = this.#plan(this.#updatesOnNodes())
    if (plan === undefined) {
      this.#dueSinceMs = undefined
      return undefined
    }
    const nowMs = performance.now()
    this.#dueSinceMs ??= nowMs
    const waitMs = waitMsOf(keys.author, this.#writers(), bytesOf(plan.inputs))
    return nowMs - this.#dueSinceMs >= waitMs ? this.#replace(plan) : undefined
  }

  #updatesOnNodes(): StoredUpdate[] {
    const { stored, source } = this.#options
    const isOnNodes = ({ keys }: StoredUpdate): boolean => keys.every((key) => source.versionOnNodes(key) !== undefined)
    return stored.all().filter((update) => !this.#replaced.has(update) && isOnNodes(update))
  }

  #plan(updates: readonly StoredUpdate[]): Plan | undefined {
    const inputs = selectBySize(updates)
    if (inputs.length > 0) return { reason: 'size', inputs }
    if (this.#garbage === 'unknown') this.#measureGarbage(updates)
    if (this.#garbage === 'much' && !isWorthRewriting(bytesOf(updates), 0)) this.#garbage = 'little'
    return this.#garbage === 'much' ? { reason: 'garbage', inputs: largestFirst(updates) } : undefined
  }

  #measureGarbage(updates: readonly StoredUpdate[]): void {
    const storedBytes = bytesOf(updates)
    const nowMs = performance.now()
    if (nowMs < this.#nextMeasurementMs || !isWorthRewriting(storedBytes, 0)) return
    const pauseMs = MEASURE_PAUSE_MS_MIN + storedBytes / MEASURED_BYTES_PER_PAUSE_MS
    this.#nextMeasurementMs = nowMs + Math.min(pauseMs, MEASURE_PAUSE_MS_MAX)
    const rewrittenBytes = this.#merge(updates, new EditSet()).length
    this.#garbage = isWorthRewriting(storedBytes, rewrittenBytes) ? 'much' : 'little'
  }

  async #replace({ reason, inputs }: Plan): Promise<void> {
    const { stored, source, store, keys } = this.#options
    const merged = this.#merge(inputs, this.#notOnNodes())
    if (reason === 'garbage') {
      this.#garbage = 'unknown'
      // Another writer may have removed the garbage since it was measured.
      if (!isWorthRewriting(bytesOf(inputs), merged.length)) return
    }
    // A big edit of this provider is still in flight, and should not be uploaded twice.
    if (merged.length > bytesOf(inputs) + PIECE_BYTES) {
      this.#pause()
      return
    }
    const [guardKey = '', ...otherKeys] = keysOf(inputs)
    const version = source.versionOnNodes(guardKey)
    invariant(version !== undefined, 'the nodes have the inputs of a compaction')
    // The rule `guarded`.
    const guard = { key: guardKey, version }
    const obsoleteKeys = [...otherKeys, ...stored.abandonedKeys()]
    const isReplaced = await store.replace({ pieces: keys.split(merged), guard, keys: obsoleteKeys })
    if (!isReplaced) {
      this.#pause()
      return
    }
    this.#backoff.succeeded()
    for (const input of inputs) this.#replaced.add(input)
  }

  /**
   * The rule `withUnsaved`. The document has already dropped what its unsaved edits deleted, so the result includes them.
   * Otherwise readers would lose the old value of a map entry before they get the new one.
   */
  #merge(inputs: readonly StoredUpdate[], unsaved: EditSet): Uint8Array {
    const { stored } = this.#options
    const doc = this.#options.document.forEncoding()
    const edits = EditSet.union([unsaved, ...inputs.map((input) => input.edits)])
    if (canEncode(doc, edits)) return encodeEdits(doc, edits)
    // The provider is closing and applies nothing, or some inputs wait for a missing update. Those are merged as they are.
    const replay = stored.replay(doc)
    const applied = inputs.filter((input) => canEncode(replay, input.edits)).map((input) => input.edits)
    const pending = inputs.filter((input) => !canEncode(replay, input.edits)).map((input) => input.read())
    return mergeUpdates([encodeEdits(doc, unsaved), encodeEdits(replay, EditSet.union(applied)), ...pending])
  }

  /** The edits of the document that no node has acknowledged. */
  #notOnNodes(): EditSet {
    const { stored, writer } = this.#options
    const { doc } = this.#options.document
    const unsent = stored.all().filter(({ keys }) => keys.some((key) => stored.versionOf(key) === undefined))
    const applied = unsent.map(({ edits }) => edits).filter((edits) => canEncode(doc, edits))
    return EditSet.union([writer.unsaved(), ...applied])
  }

  /** The authors of the updates that have arrived recently. */
  #writers(): Set<string> {
    const sinceMs = performance.now() - WRITER_MS
    const writers = new Set<string>()
    for (const update of this.#options.stored.all()) {
      const isRecent = (this.#arrivedMs.get(update) ?? Number.NEGATIVE_INFINITY) > sinceMs
      if (isRecent && update.author !== undefined) writers.add(update.author)
    }
    return writers
  }

  #pause(): void {
    this.#pausedUntilMs = performance.now() + this.#backoff.failed()
  }
}

function keysOf(updates: readonly StoredUpdate[]): string[] {
  return updates.flatMap(({ keys }) => keys)
}
