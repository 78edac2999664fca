/**
 * Detects edits that have disappeared from the store, and decides whether they were lost or deliberately deleted. It
 * rewrites lost edits, and leaves a deleted document alone. It also reports a missing update on which later edits
 * depend.
 *
 * Nearly every removal is part of a compaction, which a cheap comparison of ids reveals. Only the remaining cases need
 * an audit, which replays all stored updates.
 */

import { HearsayError } from '../../core/errors.ts'
import type { Version } from '../../core/model/entry.ts'
import { Backoff } from './backoff.ts'
import { EditSet } from './edit-set.ts'
import { Evidence, SharedEvidence } from './evidence.ts'
import { isFormatCleanup } from './format-cleanup.ts'
import type { NodeStore } from './node-store.ts'
import type { SavedDocument } from './saved-document.ts'
import type { Source } from './source.ts'
import { bytesOf, hasGap, type StoreChanges, type StoredUpdates } from './stored-updates.ts'
import type { UpdateWriter } from './update-writer.ts'

/** How long to wait for the rest of a compaction, delete or replication to arrive. The wait grows with the document. */
const SETTLE_MS = 1_200
const REPLAYED_BYTES_PER_SETTLE_MS = 500

interface AuditorOptions {
  readonly document: SavedDocument
  readonly stored: StoredUpdates
  readonly source: Pick<Source, 'isCurrent'>
  readonly store: NodeStore
  readonly writer: Pick<UpdateWriter, 'add' | 'deferCleanup' | 'withoutCleanups' | 'hasUnsaved' | 'unsaved'>
  /** Whether the provider was made only to store the document. */
  isExplicitSave(): boolean
  /** `wasOpenedLater` means that the document was already deleted when this provider first read the store. */
  deleted(wasOpenedLater: boolean): void
  report(error: HearsayError): void
}

export class Auditor {
  readonly #options: AuditorOptions
  readonly #backoff = new Backoff()
  readonly #shared: SharedEvidence
  /** Edits that have left the store and are in no other update. */
  #vanished = new Evidence()
  /** Acknowledged writes since the connection began. The watch may never have shown them. */
  #written = new Evidence()
  /** The edits of this provider, and those that waited on its device. */
  readonly #own = new EditSet()
  /**
   * The result of the latest audit. `undecided`: the store lacks edits that another provider of the document had saved.
   * `withheld`: those edits were deleted, so this provider does not write them.
   */
  #verdict: 'whole' | 'gap' | 'deleted' | 'undecided' | 'withheld' = 'whole'
  /** When the next audit is due, by the monotonic clock. */
  #dueMs: number | undefined
  /** This delay grows while restored edits keep vanishing, as they do if the nodes reject a device's changes. */
  #restorePauseMs = 0
  #running: Promise<void> | undefined

  constructor(options: AuditorOptions) {
    this.#options = options
    this.#shared = SharedEvidence.of(options.document.doc, options.store.parts.prefix)
    this.#shared.join(this.#savedEdits)
  }

  /** Whether the provider has started with edits that the store lacks, and has not passed them to the writer. */
  get isWithholding(): boolean {
    return this.#verdict === 'undecided' || this.#verdict === 'withheld'
  }

  get isDeleted(): boolean {
    return this.#verdict === 'deleted' || this.#verdict === 'withheld'
  }

  /** The rule `noCopies`. Selects which of the edits made before the first sync need to be written. */
  selectNew(edits: EditSet): EditSet {
    const { stored } = this.#options
    const lacking = this.#withoutImpliedDeletes(stored.lacking(edits))
    // The rule `explicitSave`.
    if (lacking.isEmpty || this.#options.isExplicitSave()) return lacking
    const saved = this.#shared.collect()
    const hasNewEdit = !lacking.without(saved.edits).isEmpty
    if (hasNewEdit) return lacking
    // The rule `staysDeleted`: all of this was saved before, so an audit decides.
    this.#vanished.add(lacking, saved.allVersions())
    this.#verdict = 'undecided'
    this.#dueMs = 0
    return new EditSet()
  }

  /** Hands this provider's evidence over to later providers of the document. */
  closed(): void {
    this.#shared.leave(this.#savedEdits)
  }

  /**
   * Call this before applying the updates to the document, since they may unblock edits that another provider left
   * pending.
   */
  note({ added, removed, removedVersions }: StoreChanges): void {
    const { stored } = this.#options
    const { doc } = this.#options.document
    if (added.length + removedVersions.length === 0) return
    for (const { firstKey, edits } of added) {
      if (stored.versionOf(firstKey) === undefined) this.#own.addAll(edits)
    }
    const gone = stored.lacking(EditSet.union(removed.map(({ edits }) => edits)))
    this.#vanished.add(gone, removedVersions)
    this.#forgetReturned()
    if (!gone.isEmpty) this.#dueMs = this.#settledMs()
    const mayChangeVerdict = hasGap(doc) || !this.#vanished.edits.isEmpty
    if (added.length > 0 && mayChangeVerdict) this.suspect()
  }

  /** Schedules an audit. */
  suspect(): void {
    this.#dueMs ??= this.#settledMs()
  }

  written(edits: EditSet, version: Version | undefined): void {
    this.#own.addAll(edits)
    if (version !== undefined) this.#written.add(edits, [version])
  }

  /** The provider is in sync again, perhaps with another node. */
  resynced(): void {
    this.#vanished.add(this.#written.edits, this.#written.allVersions())
    this.#written = new Evidence()
    this.#forgetReturned()
    if (this.#vanished.edits.isEmpty) return
    // The state at the end of a catch-up is complete, so there is no need to wait for it to settle.
    this.#dueMs = Math.min(this.#dueMs ?? Number.POSITIVE_INFINITY, this.#settledMs() - SETTLE_MS)
  }

  /** The rule `editRevives`: an edit is useless without the text that it builds on. */
  edited(): void {
    const { stored, source } = this.#options
    const { doc } = this.#options.document
    if (this.#vanished.edits.isEmpty) return
    const isEmptied = source.isCurrent && stored.all().length === 0
    if (isEmptied || this.isWithholding || this.isDeleted) this.#restore(EditSet.ofDocument(doc))
  }

  /** Begins an audit if one is due. */
  check(): void {
    const isDue = this.#dueMs !== undefined && performance.now() >= this.#dueMs
    if (!isDue || !this.#options.source.isCurrent || this.#running !== undefined) return
    this.#dueMs = undefined
    this.#running = this.#audit()
      .catch((error) => {
        this.#dueMs = this.#settledMs() + this.#backoff.failed()
        this.#options.report(error)
      })
      .finally(() => {
        this.#running = undefined
      })
  }

  /** Runs a scheduled audit now, because the provider is closing. */
  async finish(): Promise<void> {
    await this.#running
    if (this.#dueMs !== undefined) this.#dueMs = 0
    this.check()
    await this.#running
  }

  /** Omits deletes that no update lists, but that every reader derives from the stored updates. */
  #withoutImpliedDeletes(edits: EditSet): EditSet {
    const { stored, writer, document } = this.#options
    if (edits.deleted.isEmpty) return edits
    const replay = stored.replay(document.doc)
    const rest = edits.without(EditSet.ofDocument(replay))
    if (!isFormatCleanup(replay, rest)) return rest
    return writer.deferCleanup(rest) ? new EditSet() : rest
  }

  readonly #savedEdits = (): Evidence => {
    const { stored, writer } = this.#options
    const { doc } = this.#options.document
    const edits = EditSet.ofDocument(doc).without(writer.unsaved())
    const storedVersions = stored.keys().flatMap((key) => stored.versionOf(key) ?? [])
    const saved = new Evidence()
    saved.add(edits, [...storedVersions, ...this.#vanished.allVersions(), ...this.#written.allVersions()])
    return saved
  }

  async #audit(): Promise<void> {
    const { stored, source, writer, report } = this.#options
    const isLost = await this.#isLost()
    const { doc } = this.#options.document
    if (!source.isCurrent) {
      this.suspect()
      return
    }
    const replay = stored.replay(doc)
    const missing = stored.lacking(EditSet.ofDocument(doc).without(EditSet.ofDocument(replay)))
    if (!missing.overlaps(this.#vanished.edits)) {
      this.#vanished = new Evidence()
      writer.add(writer.withoutCleanups(missing.without(this.#written.edits)))
      this.#recordGap(hasGap(replay) && hasGap(doc))
    } else if (isLost || hasGap(replay) || this.#hasSurvivingEdit()) {
      // The rule `restoreLost`.
      this.#restore(missing)
      report(new HearsayError('ERR_BEHIND', 'the store lacks edits of the document, so they are written again'))
    } else if (!this.isDeleted) {
      // The rule `staysDeleted`.
      this.#verdict = this.isWithholding ? 'withheld' : 'deleted'
      this.#options.deleted(this.isWithholding)
    }
  }

  async #isLost(): Promise<boolean> {
    const { versions, hasUnsent } = this.#vanished
    if (hasUnsent) return true
    return !versions.isEmpty && !(await this.#options.store.hasReceived(versions.toEntries()))
  }

  /** Whether an edit of this provider came after the delete, or was concurrent with it. */
  #hasSurvivingEdit(): boolean {
    const { stored, writer } = this.#options
    return writer.hasUnsaved || stored.all().some(({ edits }) => edits.overlaps(this.#own))
  }

  /** The rule `reported`. */
  #recordGap(isGap: boolean): void {
    const isNew = isGap && this.#verdict !== 'gap'
    this.#verdict = isGap ? 'gap' : 'whole'
    const why = 'an update of the document is missing from the store, and later edits stay hidden until it arrives'
    if (isNew) this.#options.report(new HearsayError('ERR_BEHIND', why))
  }

  #restore(edits: EditSet): void {
    if (!this.#vanished.hasUnsent) this.#backoff.succeeded()
    this.#restorePauseMs = this.#backoff.failed()
    this.#vanished = new Evidence()
    this.#verdict = 'whole'
    this.#options.writer.add(edits)
  }

  #forgetReturned(): void {
    this.#vanished.edits = this.#options.stored.lacking(this.#vanished.edits)
    if (!this.#vanished.edits.isEmpty) return
    this.#vanished = new Evidence()
    if (this.#verdict !== 'gap') this.#verdict = 'whole'
  }

  /** The delay is random, so that one of many open editors restores the document and the others then find it intact. */
  #settledMs(): number {
    const settleMs = SETTLE_MS + bytesOf(this.#options.stored.all()) / REPLAYED_BYTES_PER_SETTLE_MS
    return performance.now() + this.#restorePauseMs + settleMs * (1 + Math.random())
  }
}
