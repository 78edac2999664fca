/**
 * Keeps one document and its store in step. It connects the source, the reader, the writer, the compactor and the auditor, and
 * decides which of them work while the provider is connected, disconnected or closing.
 */

import type * as Y from 'yjs'
import { TIMEOUT_MS_MAX } from '../../client/calls/call-options.ts'
import { inMicrotask } from '../../client/universal-timers.ts'
import { HearsayError } from '../../core/errors.ts'
import type { Version } from '../../core/model/entry.ts'
import { Auditor } from './auditor.ts'
import { Compactor } from './compactor.ts'
import { type Device, DeviceSource } from './device-source.ts'
import { EditSet } from './edit-set.ts'
import { isFormatCleanup } from './format-cleanup.ts'
import { NodeSource } from './node-source.ts'
import type { NodeStore } from './node-store.ts'
import { PieceKeys } from './piece-keys.ts'
import { SavedDocument } from './saved-document.ts'
import type { Source, SourceEvents } from './source.ts'
import { hasGap, StoredUpdates } from './stored-updates.ts'
import { UpdateReader } from './update-reader.ts'
import { UpdateWriter } from './update-writer.ts'

/** The interval of the check for a lost connection, and for audits and compactions that are due. */
const TICK_MS = 200

export interface SyncEvents {
  /** The document has caught up with a node, or is no longer in sync. Not called for `disconnect` and `close`. */
  synced(isSynced: boolean): void
  /** `hasUnsaved` may have changed. */
  changed(): void
  /** A write has succeeded. */
  written(): void
  deleted(wasOpenedLater: boolean): void
  /** The provider cannot read. With `isFinal`, it will not retry. */
  readFailed(error: HearsayError, isFinal: boolean): void
  report(error: HearsayError): void
}

interface SyncOptions {
  readonly doc: Y.Doc
  readonly store: NodeStore
  readonly device: Device | undefined
  /** The origin of the changes that come from the store. */
  readonly origin: object
  readonly events: SyncEvents
  isExplicitSave(): boolean
}

type State =
  | { readonly kind: 'disconnected' }
  | { readonly kind: 'connected'; readonly ticks: ReturnType<typeof setInterval> }
  /** The document gets no more updates. `loaded` is called when the source has its first state, or cannot get it. */
  | { readonly kind: 'closing'; readonly loaded: () => void }
  | { readonly kind: 'closed' }

export class DocumentSync {
  readonly #options: SyncOptions
  readonly #document: SavedDocument
  readonly #stored: StoredUpdates
  readonly #source: Source
  readonly #reader: UpdateReader
  readonly #writer: UpdateWriter
  readonly #compactor: Compactor
  readonly #auditor: Auditor
  readonly #cleanups = new WeakSet<Y.Transaction>()
  /** Waits for the work that the first `close` has begun. */
  #awaitClosed: (() => Promise<void>) | undefined
  #state: State = { kind: 'disconnected' }
  #isSynced = false
  #isRefreshDue = false
  /** Whether the user edited the document while the writer was not open, so that the store certainly lacks an edit. */
  #hasHeldEdit = false

  constructor(options: SyncOptions) {
    const { doc, store, device, origin, events, isExplicitSave } = options
    const { report, changed, deleted } = events
    this.#options = options
    const document = new SavedDocument(doc)
    const keys = new PieceKeys()
    const stored = new StoredUpdates(report)
    const sourceEvents: SourceEvents = {
      changed: () => this.#sourceChanged(),
      failed: (error, isFinal) => this.#sourceFailed(error, isFinal),
    }
    const source = device ? new DeviceSource(device, stored, sourceEvents) : new NodeSource(store, stored, sourceEvents)
    const written = (edits: EditSet, version: Version | undefined): void => {
      this.#auditor.written(edits, version)
      this.#compactor.written()
      events.written()
    }
    const writing = (): void => this.#compactor.writing()
    const writer = new UpdateWriter({ document, stored, source, keys, writing, written, changed, report })
    this.#document = document
    this.#stored = stored
    this.#source = source
    this.#writer = writer
    this.#reader = new UpdateReader({ doc, stored, origin, report })
    this.#compactor = new Compactor({ document, stored, source, store, writer, keys, report })
    this.#auditor = new Auditor({ document, stored, source, store, writer, isExplicitSave, deleted, report })
    writer.add(EditSet.ofDocument(doc))
    doc.on('beforeObserverCalls', this.#noteCleanup)
    // This event comes before `update`, so a listener of the application that throws there cannot hide an edit.
    doc.on('afterTransactionCleanup', this.#onTransaction)
  }

  get hasUnsaved(): boolean {
    return this.#writer.hasUnsaved || this.#auditor.isWithholding
  }

  get isDeleted(): boolean {
    return this.#auditor.isDeleted
  }

  connect(): void {
    this.#state = { kind: 'connected', ticks: setInterval(() => this.#tick(), TICK_MS) }
    this.#source.connect()
    // The rule `quietUntilConnect`: even if the device's state is loaded, it is applied only after this call has
    // returned.
    this.#scheduleRefresh()
  }

  /** Edits made so far are still saved. Later ones wait for `connect`, unless a device keeps them. */
  disconnect(): void {
    void this.flush()
    this.#enter({ kind: 'disconnected' })
    this.#source.disconnect()
    if (!this.#source.isLoaded) this.#writer.hold()
  }

  /**
   * Sends the unsaved edits immediately, because the page may be about to close. Content that was merely loaded from
   * elsewhere still waits for the first sync, since the store may already have it.
   */
  async flush(): Promise<void> {
    if (!this.#writer.isOpen && !this.#hasHeldEdit) return
    this.#hasHeldEdit = false
    await this.#writer.flush()
  }

  /** Resolves when the last edits are saved or have failed, and a due compaction is done. A later call tries the failed ones again. */
  async close(): Promise<void> {
    if (this.#state.kind === 'closed') return this.#writer.retry()
    this.#awaitClosed ??= this.#beginClosing()
    await this.#awaitClosed()
  }

  #beginClosing(): () => Promise<void> {
    const { doc, device, store, events } = this.#options
    doc.off('beforeObserverCalls', this.#noteCleanup)
    doc.off('afterTransactionCleanup', this.#onTransaction)
    this.#document.freeze()
    const maySend = this.#state.kind === 'connected' || device !== undefined
    const flushed = maySend ? this.flush() : this.#writer.settled()
    const needsState = maySend && !this.#writer.isOpen && this.hasUnsaved
    const loaded = new Promise<void>((resolve) => {
      this.#enter({ kind: 'closing', loaded: resolve })
      if (!needsState) resolve()
    })
    const finished = Promise.all([loaded, flushed]).then(() => this.#finish())
    // The rule `keepTrying`: if no node is reachable, the call resolves after a timeout while the work continues.
    const { timeoutMs } = store.parts.bytes
    return async () => {
      if (await isResolvedWithin(loaded, timeoutMs)) await finished
      else if (this.hasUnsaved) events.report(new HearsayError('ERR_TIMEOUT', `not in sync within ${timeoutMs} ms`))
    }
  }

  async #finish(): Promise<void> {
    await this.#compactor.settled()
    if (this.#writer.isOpen) {
      await this.#auditor.finish()
      if (!this.#writer.isFailing) await this.#writer.flush()
      await this.#compactor.finish()
    }
    this.#auditor.closed()
    this.#enter({ kind: 'closed' })
    this.#writer.hold()
    this.#source.close()
    this.#document.release()
  }

  #enter(state: State): void {
    if (this.#state.kind === 'connected') clearInterval(this.#state.ticks)
    this.#state = state
    this.#isSynced = false
  }

  /** This must run early: by the end of the transaction, Yjs has dropped the content of the deleted marks. */
  readonly #noteCleanup = (transaction: Y.Transaction): void => {
    if (transaction.origin === this.#options.origin || transaction.deleteSet.clients.size === 0) return
    if (isFormatCleanup(transaction.doc, EditSet.ofTransaction(transaction))) this.#cleanups.add(transaction)
  }

  readonly #onTransaction = (transaction: Y.Transaction): void => {
    if (transaction.origin === this.#options.origin) return
    const edits = EditSet.ofTransaction(transaction)
    if (edits.isEmpty) return
    const isCleanup = this.#cleanups.has(transaction)
    const isDeferred = isCleanup && this.#writer.deferCleanup(edits)
    if (isDeferred) return
    const isEdit = transaction.local && !isCleanup
    if (isEdit) this.#auditor.edited()
    if (isEdit && !this.#writer.isOpen) this.#hasHeldEdit = true
    this.#writer.add(edits)
  }

  #sourceChanged(): void {
    // Refresh synchronously, so that the document has the device's content when `await mirror.ready` returns.
    const isFirstStateOfDevice = this.#source instanceof DeviceSource && !this.#writer.isOpen
    if (isFirstStateOfDevice) this.#refresh()
    else this.#scheduleRefresh()
  }

  #sourceFailed(error: HearsayError, isFinal: boolean): void {
    if (this.#state.kind !== 'closing') this.#options.events.readFailed(error, isFinal)
    else if (!this.#writer.isOpen) {
      this.#options.events.report(error)
      if (!error.retryable) this.#state.loaded()
    }
  }

  /** The pieces of one frame share a refresh, so the two halves of a compaction mostly arrive together. */
  #scheduleRefresh(): void {
    if (this.#isRefreshDue) return
    this.#isRefreshDue = true
    inMicrotask(() => {
      this.#isRefreshDue = false
      this.#refresh()
    })
  }

  #refresh(): void {
    if (this.#state.kind === 'closed' || !this.#source.isLoaded) return
    const changes = this.#stored.refresh()
    this.#reader.note(changes)
    this.#auditor.note(changes)
    this.#compactor.note(changes, this.#isSynced)
    if (!this.#writer.isOpen) this.#openWriter()
    if (this.#state.kind === 'connected') this.#reader.apply()
    if (changes.added.length > 0 && hasGap(this.#document.doc)) this.#auditor.suspect()
    // An observer may have disconnected or destroyed the provider.
    if (this.#state.kind === 'closing') this.#state.loaded()
    else this.#setSynced(this.#source.isCurrent)
  }

  #tick(): void {
    this.#refresh()
    if (this.#state.kind !== 'connected') return
    this.#auditor.check()
    this.#compactor.check()
    // An audit may have ended without a write.
    this.#options.events.changed()
  }

  #openWriter(): void {
    if (this.#hasHeldEdit) this.#auditor.edited()
    this.#hasHeldEdit = false
    this.#writer.open((waiting) => this.#auditor.selectNew(waiting))
  }

  #setSynced(isSynced: boolean): void {
    if (isSynced === this.#isSynced) return
    this.#isSynced = isSynced
    if (isSynced) {
      this.#auditor.resynced()
      this.#writer.retryNow()
    }
    this.#options.events.synced(isSynced)
  }
}

function isResolvedWithin(promise: Promise<void>, ms: number): Promise<boolean> {
  return new Promise((resolve) => {
    const timer = setTimeout(resolve, Math.min(ms, TIMEOUT_MS_MAX), false)
    void promise.then(() => {
      clearTimeout(timer)
      resolve(true)
    })
  })
}
