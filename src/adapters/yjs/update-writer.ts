/**
 * Saves the edits of the document. It remembers only their ids, and encodes them from the document just before writing,
 * so any number of edits during an outage become one update. An edit is unsaved until its write is acknowledged.
 */

import type { HearsayError } from '../../core/errors.ts'
import type { Version } from '../../core/model/entry.ts'
import { Backoff } from './backoff.ts'
import { EditSet } from './edit-set.ts'
import type { Piece, PieceKeys } from './piece-keys.ts'
import type { SavedDocument } from './saved-document.ts'
import type { Source } from './source.ts'
import type { StoredUpdates } from './stored-updates.ts'
import { encodeEdits } from './update-encoding.ts'

/** The minimum interval between writes. Edits within it share a write. */
const PAUSE_MS = 20

interface WriterOptions {
  readonly document: SavedDocument
  readonly stored: StoredUpdates
  readonly source: Pick<Source, 'save'>
  readonly keys: PieceKeys
  /** A write has been passed to the source. */
  writing(): void
  written(edits: EditSet, version: Version | undefined): void
  /** `hasUnsaved` may have changed. */
  changed(): void
  report(error: HearsayError): void
}

/** An update that has its keys. A retry writes the same pieces again. */
interface Write {
  readonly edits: EditSet
  readonly pieces: readonly Piece[]
  /** Resolves with whether the running attempt succeeds. */
  attempt: Promise<boolean> | undefined
}

export class UpdateWriter {
  readonly #options: WriterOptions
  readonly #backoff = new Backoff()
  /** The edits that are not part of a write yet. */
  #waiting = new EditSet()
  /** Format cleanups that are deferred until the first edit, and `undefined` after it. They do not count as unsaved. */
  #cleanups: EditSet | undefined = new EditSet()
  /** In order. There is at most one, except after `flush`. */
  readonly #writes = new Set<Write>()
  #isOpen = false
  #lastError: HearsayError | undefined
  #isRunning = false
  #endPause = (): void => {}

  constructor(options: WriterOptions) {
    this.#options = options
  }

  /** While the writer is not open, edits wait. It only retries earlier writes, and only after retryable errors. */
  get isOpen(): boolean {
    return this.#isOpen
  }

  get hasUnsaved(): boolean {
    return !this.#waiting.isEmpty || this.#writes.size > 0
  }

  /** Whether the latest attempt has failed. */
  get isFailing(): boolean {
    return this.#lastError !== undefined
  }

  unsaved(): EditSet {
    return EditSet.union([this.#waiting, ...[...this.#writes].map(({ edits }) => edits)])
  }

  add(edits: EditSet): void {
    this.#waiting.addAll(edits)
    this.#options.changed()
    void this.#run()
  }

  /** The rule `quietCleanup`. Returns false if this provider has written before, so that the caller adds the cleanup as usual. */
  deferCleanup(edits: EditSet): boolean {
    this.#cleanups?.addAll(edits)
    return this.#cleanups !== undefined
  }

  withoutCleanups(edits: EditSet): EditSet {
    return this.#cleanups === undefined ? edits : edits.without(this.#cleanups)
  }

  /** Begins to write. `select` gets the edits that have waited, and returns those that the store needs. */
  open(select: (waiting: EditSet) => EditSet): void {
    this.#isOpen = true
    this.#waiting = select(this.#waiting)
    this.#options.changed()
    void this.#run()
  }

  /** The edits so far are still written. Later ones wait for `open`. */
  hold(): void {
    if (this.#isOpen) this.#seal()
    this.#isOpen = false
    if (this.#hasGivenUp) this.#endPause()
  }

  /** The cause of a failure may be gone, so a retry need not wait. */
  retryNow(): void {
    if (this.isFailing) this.#endPause()
  }

  /** Sends all edits before it returns, in any state. Resolves when each write has succeeded or failed once. */
  async flush(): Promise<void> {
    this.#seal()
    const attempts = this.#attemptAll()
    void this.#run()
    await attempts
  }

  /** Repeats the failed writes once, whatever their error was. Edits that wait for `open` stay unsent. */
  async retry(): Promise<void> {
    await this.#attemptAll()
  }

  /** Resolves when the running attempts have ended. */
  async settled(): Promise<void> {
    await Promise.all([...this.#writes].map(({ attempt }) => attempt))
  }

  get #hasGivenUp(): boolean {
    return !this.#isOpen && this.#lastError?.retryable === false
  }

  get #hasWork(): boolean {
    if (this.#writes.size > 0) return !this.#hasGivenUp
    return this.isOpen && !this.#waiting.isEmpty
  }

  async #run(): Promise<void> {
    if (this.#isRunning) return
    this.#isRunning = true
    // Yield first, so that the transactions of one event share a write, and the document is not read inside a
    // transaction.
    await Promise.resolve()
    while (this.#hasWork) {
      // The rule `inOrder`: an edit that overtook a failing write would be hidden for readers.
      if (this.#writes.size === 0) this.#seal()
      // Only another edit can remove content that cannot be encoded, and it starts this loop again.
      const isUnencodable = this.#writes.size === 0 && !this.#waiting.isEmpty
      if (isUnencodable) break
      const startedMs = performance.now()
      const isSaved = await this.#attemptAll()
      // The rule `keepTrying`.
      if (isSaved) await this.#pause(startedMs + PAUSE_MS - performance.now())
      else if (!this.#hasGivenUp) await this.#pause(this.#backoff.failed())
    }
    this.#isRunning = false
  }

  /**
   * Turns the waiting edits into a write, or keeps them waiting if they cannot be encoded. The rule `noCopies`: it leaves out what
   * another provider has saved.
   */
  #seal(): void {
    const { document, stored, keys, changed, report } = this.#options
    let edits = stored.lacking(this.#waiting)
    for (const write of this.#writes) edits = edits.without(write.edits)
    this.#waiting = new EditSet()
    if (edits.isEmpty) {
      changed()
      return
    }
    if (this.#cleanups !== undefined) edits.addAll(stored.lacking(this.#cleanups))
    this.#cleanups = undefined
    try {
      const pieces = keys.split(encodeEdits(document.forEncoding(), edits))
      this.#writes.add({ edits, pieces, attempt: undefined })
    } catch (error) {
      this.#waiting = edits
      report(error as HearsayError)
    }
  }

  async #attemptAll(): Promise<boolean> {
    const attempts = [...this.#writes].map((write) => {
      write.attempt ??= this.#attempt(write)
      return write.attempt
    })
    const outcomes = await Promise.all(attempts)
    return !outcomes.includes(false)
  }

  #attempt(write: Write): Promise<boolean> {
    const { source, writing, written, changed, report } = this.#options
    const succeeded = (version: Version | undefined): boolean => {
      this.#writes.delete(write)
      this.#lastError = undefined
      this.#backoff.succeeded()
      written(write.edits, version)
      changed()
      return true
    }
    const failed = (error: HearsayError): boolean => {
      write.attempt = undefined
      this.#lastError = error
      report(error)
      return false
    }
    const saving = source.save(write.pieces)
    writing()
    return saving.then(succeeded, failed)
  }

  #pause(ms: number): Promise<void> {
    if (ms <= 0) return Promise.resolve()
    return new Promise((resolve) => {
      const timer = setTimeout(resolve, ms)
      this.#endPause = () => {
        clearTimeout(timer)
        resolve()
      }
    })
  }
}
