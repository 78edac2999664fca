/**
 * The changes and notes of a device. They take effect immediately in memory, and are saved asynchronously. If the
 * storage fails, hangs or is cleared, the store reports that and retries until everything is saved again.
 *
 * Tabs share one storage. Each tab saves its edits in a transaction that sees those of the others, and reloads the keys
 * that other tabs announce.
 */

import { HearsayError } from '../core/errors.ts'
import { compareBytes, type Entry } from '../core/model/entry.ts'
import type { OriginId } from '../core/model/origin.ts'
import type { Clock, Timers } from '../core/ports.ts'
import { type Change, rebased, withSent } from './change.ts'
import { type DeviceStorage, type EntriesRecord, type Journal, toStorageError } from './storage/device-storage.ts'
import {
  type ClusterNote,
  conflictOf,
  lateNoteIdOf,
  type Note,
  type NoteId,
  type StoreLine,
  type StoreLines,
} from './storage/store-lines.ts'

/** The maximum number of keys with an unsent change. */
const UNSENT_MAX = 10_000
const UNSENT_BYTES_MAX: number = 16 * 1024 * 1024
/** The memory overhead of a change, in addition to its value. */
const CHANGE_BYTES = 200
/** Once there are this many notes, further late arrivals are not recorded or checked. Half of them can be kept edits. */
const LATE_NOTES_MAX = 2_000
/** The timeout after which an unresponsive storage is considered to have failed. */
const STALL_MS = 8_000
const RETRY_MS = 1_000
/**
 * After a failure to save entries, the retry waits an extra second per this many bytes. The delay doubles each time.
 */
const RETRY_BYTES = 1_000_000
const RETRY_MS_MAX = 600_000
const CLUSTER = 'cluster'

interface DeviceStoreOptions {
  readonly author: string
  readonly timers: Pick<Timers, 'after'>
  readonly clock: Clock
  readonly journal?: Journal | undefined
  /** `lost` is called if the storage closes unexpectedly. */
  openStorage(lost: () => void): Promise<DeviceStorage>
  /** Whether the device has entries that it could not download again. */
  hasOnlyCopy(): boolean
  /** Returns the entries to save, if this tab saves any. `isWhole` demands a snapshot. */
  takeRecord(isWhole: boolean): EntriesRecord | undefined
  /** Called after the storage was read. `records` is passed only the first time. */
  loaded(records: readonly EntriesRecord[] | undefined): void
  changed(key: string): void
  noted(id: NoteId, note: Note): void
  /** Called after each attempt to save, with the keys whose edits were saved. */
  saved(keys: readonly string[]): void
  failed(error: HearsayError): void
}

/** A modification that has not been saved yet. */
interface Edit {
  /** The change to save, or for `end`, the change to remove. */
  readonly change: Change
  /** Unlike `put`, `copy` does not overwrite the same change in the storage, which may be in a later state. */
  readonly kind: 'put' | 'copy' | 'end'
  /** The write that settled the change. */
  readonly entry?: Entry | undefined
}

export class DeviceStore {
  readonly author: string
  readonly changes: Map<string, Change> = new Map()
  readonly notes: Map<NoteId, Note> = new Map()
  /** The reason why changes currently cannot be saved. */
  changesError: HearsayError | undefined
  /** False once the client is closed, because a retry timer would keep the process alive. */
  retries = true
  readonly #options: DeviceStoreOptions
  readonly #edits = new Map<string, Edit>()
  readonly #noteEdits = new Map<NoteId, Note | undefined>()
  /** The keys that must be reloaded because other tabs have saved them. */
  readonly #unread = new Set<string>()
  #storage: DeviceStorage | undefined
  #mustLoad: 'all' | 'changes' | undefined = 'all'
  /** The id of the latest saved record that the entries in memory include. */
  #recordId: string | undefined
  #entriesFailure: { readonly error: HearsayError; readonly pauseMs: number; readonly atMs: number } | undefined
  #bytes = 0
  #count = 0
  #latestOrder = 0
  #next: Promise<HearsayError | undefined> | undefined
  #last: Promise<void> = Promise.resolve()
  #state: 'open' | 'stalled' | 'closed' = 'open'
  #cancelRetry = (): void => {}

  constructor(options: DeviceStoreOptions) {
    this.author = options.author
    this.#options = options
  }

  get error(): HearsayError | undefined {
    return this.changesError ?? this.#entriesFailure?.error
  }

  /** The founders of the cluster to which the store belongs, or `undefined` if the device has never connected. */
  get founders(): readonly OriginId[] | undefined {
    return clusterIn(this.notes)?.founders
  }

  setFounders(founders: readonly OriginId[]): void {
    this.addNote({ kind: CLUSTER, founders, storageId: clusterIn(this.notes)?.storageId ?? this.#nextId() })
  }

  get isLoaded(): boolean {
    return this.#mustLoad !== 'all'
  }

  /** Whether there are unsaved edits and the storage is working. */
  get isSaving(): boolean {
    return this.#edits.size > 0 && this.changesError === undefined
  }

  /**
   * Whether this tab should send the key's change. Tabs other than the keeper send only changes that they cannot save,
   * since the keeper cannot see those. Changes of earlier pages wait until their cluster has been read from the
   * storage.
   */
  isDue(key: string, isKeeper: boolean): boolean {
    if (!this.isLoaded) return this.changes.get(key)?.author === this.author
    return isKeeper || (this.changesError !== undefined && this.#edits.has(key))
  }

  /** Throws `ERR_OVERLOADED` if this value would exceed the limits on unsent changes. */
  checkCapacity(key: string, value: Uint8Array | undefined): void {
    const { size } = this.changes
    const moreBytes = sizeOf({ value }) - sizeOf(this.changes.get(key))
    if ((!this.changes.has(key) && size >= UNSENT_MAX) || (moreBytes > 0 && this.#bytes + moreBytes > UNSENT_BYTES_MAX))
      throw new HearsayError(
        'ERR_OVERLOADED',
        `${size} changes are waiting to be synced, which is the maximum for a device`,
      )
  }

  /** Allocates the identity and the order of a new change. */
  stamp(): Pick<Change, 'id' | 'author' | 'order'> {
    this.#latestOrder = Math.max(this.#latestOrder + 1, this.#options.clock.wallMs())
    return { id: this.#nextId(), author: this.author, order: this.#latestOrder }
  }

  put(key: string, change: Change): void {
    // The rule `savedSoon`: journal the change first, because the page may close before a transaction starts.
    const former = this.#edits.get(key)?.change
    if (former !== undefined) this.#options.journal?.remove(key, former)
    this.#options.journal?.add(key, change)
    this.#edit(key, { kind: 'put', change })
  }

  /** Rewrites the change of the key, if it still has one. */
  edit(key: string, rewrite: (change: Change) => Change): void {
    const change = this.changes.get(key)
    if (change !== undefined) this.#edit(key, { kind: 'put', change: rewrite(change) })
  }

  /** The rule `newest`: removes only this change. A later change of the key remains, with `entry` as its new base. */
  settle(key: string, change: Change, entry: Entry | undefined): void {
    this.#options.journal?.remove(key, change)
    if ((this.changes.get(key) ?? change).id === change.id) this.#edit(key, { kind: 'end', change, entry })
    else if (entry !== undefined) this.edit(key, (later) => rebased(later, entry))
  }

  addNote(note: Note): void {
    const id = note.kind === 'conflict' ? this.#nextId() : note.kind === 'late' ? lateNoteIdOf(note.key) : CLUSTER
    if (note.kind === 'late' && this.notes.size >= LATE_NOTES_MAX && !this.notes.has(id)) return
    this.notes.set(id, note)
    this.#noteEdits.set(id, note)
    this.#options.noted(id, note)
  }

  removeNote(id: NoteId): void {
    this.notes.delete(id)
    this.#noteEdits.set(id, undefined)
    void this.save()
  }

  /**
   * Reloads keys that other tabs have saved. Without `keys`, reloads all changes, including those left in the journal.
   */
  read(keys?: readonly string[]): Promise<HearsayError | undefined> {
    for (const key of keys ?? []) this.#unread.add(key)
    if (keys === undefined) {
      this.#mustLoad ??= 'changes'
      for (const [key, change] of this.#options.journal?.read() ?? [])
        if (change.author !== this.author) this.#recover(key, change)
    }
    return this.save()
  }

  /** Resolves when all edits so far are saved, or with the reason why they are not. */
  save(): Promise<HearsayError | undefined> {
    this.#next ??= new Promise((resolve) => {
      const cancel = this.#options.timers.after(this.#state === 'stalled' ? 0 : STALL_MS, () => {
        if (this.#state === 'open') this.#state = 'stalled'
        this.#finishSave(stallError(), [])
        resolve(this.changesError)
      })
      this.#last = this.#last.then(async () => {
        this.#next = undefined
        if (this.#state !== 'closed') await this.#flush()
        if (this.#state === 'stalled') this.#state = 'open'
        cancel()
        resolve(this.changesError)
      })
    })
    return this.#next
  }

  /**
   * Stops all saving, since a late write could recreate a wiped store. With `wipes`, rejects if nothing could be
   * removed.
   */
  async close(wipes: boolean): Promise<void> {
    const waitMs = this.#state === 'stalled' ? 0 : STALL_MS
    this.#state = 'closed'
    const closed = this.#last.then(() => {
      if (wipes && this.#storage === undefined) throw this.changesError
      return wipes ? this.#storage?.wipe() : this.#storage?.close()
    })
    const stalled = new Promise<void>((resolve, reject) =>
      this.#options.timers.after(waitMs, () => (wipes ? reject(stallError()) : resolve())),
    )
    await Promise.race([closed, stalled])
  }

  #recover(key: string, change: Change): void {
    const known = this.changes.get(key)
    const { kept = change, lost } = merge(key, known, { kind: 'copy', change })
    for (const one of known ? [known, change] : []) if (one.id !== kept.id) this.#options.journal?.remove(key, one)
    if (!this.#edits.has(key) || kept.id !== known?.id) this.#edit(key, { kind: 'copy', change: kept })
    if (lost !== undefined) this.addNote(lost)
  }

  #nextId(): string {
    return `${this.author}-${(++this.#count).toString(36).padStart(8, '0')}`
  }

  #edit(key: string, edit: Edit): void {
    this.#edits.set(key, edit)
    this.#show(key, edit.kind === 'end' ? undefined : edit.change)
  }

  #show(key: string, change: Change | undefined): void {
    const former = this.changes.get(key)
    if (former === change) return
    this.#bytes += sizeOf(change) - sizeOf(former)
    if (change === undefined) this.changes.delete(key)
    else this.changes.set(key, change)
    this.#latestOrder = Math.max(this.#latestOrder, change?.order ?? 0)
    this.#options.changed(key)
  }

  /** A browser may close the database at any time, so the second attempt reopens it. The third frees space first. */
  async #flush(): Promise<void> {
    let error: HearsayError | undefined
    for (const attempt of ['first', 'again', 'without entries']) {
      try {
        if (attempt === 'again' && error?.code !== 'ERR_DISK_FULL') await this.#closeStorage()
        const storage = await this.#open()
        if (error !== undefined && attempt === 'without entries') {
          // Sacrifice the entries, which unlike changes can be downloaded again.
          if (this.#options.hasOnlyCopy() || this.#edits.size === 0) break
          await storage.dropEntries()
          this.#entriesFailed(error, 0)
        }
        const edits = new Map(this.#edits)
        const notes = new Map(this.#noteEdits)
        // Save entries first, so that after a crash the device has either the change or the entry that replaced it.
        await this.#saveEntries(storage, attempt === 'first')
        await this.#saveEdits(storage, edits, notes)
        this.#finishSave(undefined, [...edits.keys()])
        return
      } catch (cause) {
        error = toStorageError(cause)
        if (this.#storage === undefined || this.#state === 'closed') break
      }
    }
    this.#finishSave(error, [])
  }

  #finishSave(error: HearsayError | undefined, keys: readonly string[]): void {
    const { timers, failed, saved } = this.#options
    if (error !== undefined && error.code !== this.error?.code) failed(error)
    this.changesError = error
    this.#cancelRetry()
    // The rule `savedSoon`.
    if (this.error !== undefined && this.retries) this.#cancelRetry = timers.after(RETRY_MS, () => void this.save())
    saved(keys)
  }

  async #closeStorage(): Promise<void> {
    const storage = this.#storage
    this.#storage = undefined
    this.#mustLoad ??= 'changes'
    // The storage has already failed, so another error adds nothing.
    await storage?.close().catch(() => {})
  }

  async #open(): Promise<DeviceStorage> {
    const { openStorage, timers, loaded, failed } = this.#options
    if (this.#storage === undefined) {
      // Delay reopening: another tab may be wiping the store, and its message must arrive first.
      this.#storage = await openStorage(() => timers.after(RETRY_MS, () => void this.read()))
      const { damage } = this.#storage
      if (damage) failed(new HearsayError('ERR_LOG_DAMAGED', `${damage} is damaged: unsynced changes may be lost`))
    }
    const storage = this.#storage
    if (this.#mustLoad === undefined) return storage
    const isFirst = !this.isLoaded
    const saved = await storage.load()
    const records = isFirst ? await storage.loadEntries() : undefined
    this.#mustLoad = undefined
    if (isFirst) this.#recordId = records?.at(-1)?.contact.id
    this.#mergeSaved(saved, isFirst)
    loaded(records)
    return storage
  }

  /**
   * Merges the saved state into memory. Changes and notes that are missing from the storage were settled by other tabs,
   * unless the storage was cleared, in which case they are all saved again.
   */
  #mergeSaved({ changes, notes }: StoreLines, isFirst: boolean): void {
    const [known, saved] = [clusterIn(this.notes), clusterIn(notes)]
    const isEmptied = saved === undefined || saved.storageId !== known?.storageId
    for (const key of new Set([...this.changes.keys(), ...changes.keys()])) {
      const change = this.changes.get(key)
      if (this.#edits.has(key)) continue
      if (isEmptied && change !== undefined) this.#edit(key, { kind: 'copy', change })
      else this.#show(key, changes.get(key))
    }
    for (const [id, note] of this.notes) {
      if (isEmptied) this.#noteEdits.set(id, note)
      else if (!this.#noteEdits.has(id)) this.notes.delete(id)
    }
    this.notes.delete(CLUSTER)
    this.#noteEdits.delete(CLUSTER)
    for (const [id, note] of notes) if (!this.#noteEdits.has(id)) this.notes.set(id, note)
    if (saved === undefined && known !== undefined && !isFirst) this.setFounders(known.founders)
    if (isEmptied && known !== undefined && !isFirst) this.#recordId = undefined
  }

  async #saveEntries(storage: DeviceStorage, mayTryAgain: boolean): Promise<void> {
    const failure = this.#entriesFailure
    if (failure !== undefined && this.#options.clock.monoMs() < failure.atMs + failure.pauseMs) return
    const after = this.#recordId
    const taken = this.#options.takeRecord(after === undefined)
    try {
      if (taken !== undefined) {
        const id = this.#nextId()
        this.#recordId = undefined
        if (await storage.record({ ...taken, contact: { ...taken.contact, id } }, after)) this.#recordId = id
        else return await this.#saveEntries(storage, mayTryAgain)
      }
      this.#entriesFailure = undefined
    } catch (cause) {
      const error = toStorageError(cause)
      if (mayTryAgain && error.code !== 'ERR_DISK_FULL') throw error
      this.#entriesFailed(error, taken?.record.frames.reduce((sum, { length }) => sum + length, 0) ?? 0)
    }
  }

  #entriesFailed(error: HearsayError, bytes: number): void {
    if (error.code !== this.error?.code) this.#options.failed(error)
    const pauseMs = Math.max(RETRY_MS * (1 + bytes / RETRY_BYTES), 2 * (this.#entriesFailure?.pauseMs ?? 0))
    this.#entriesFailure = { error, pauseMs: Math.min(pauseMs, RETRY_MS_MAX), atMs: this.#options.clock.monoMs() }
    this.#recordId = undefined
  }

  async #saveEdits(
    storage: DeviceStorage,
    edits: ReadonlyMap<string, Edit>,
    notes: ReadonlyMap<NoteId, Note | undefined>,
  ): Promise<void> {
    const keys = [...new Set([...edits.keys(), ...this.#unread])]
    if (keys.length + notes.size === 0) return
    this.#unread.clear()
    const results = new Map<string, Merged>()
    const linesOver = ({ changes }: StoreLines): readonly StoreLine[] => {
      // A power loss may truncate the lines anywhere, so a conflict's note must precede the removal of its change.
      const lines: StoreLine[] = [...notes].map(([number, note]) => ({ kind: 'note', number, note }))
      for (const key of keys) {
        const result = merge(key, changes.get(key), edits.get(key))
        results.set(key, result)
        if (result.kept !== changes.get(key)) lines.push({ kind: 'change', key, change: result.kept })
      }
      return lines
    }
    await storage.update(linesOver).catch((error: unknown) => {
      for (const key of keys) this.#unread.add(key)
      throw error
    })
    for (const [id, note] of notes) if (this.#noteEdits.get(id) === note) this.#noteEdits.delete(id)
    for (const [key, { kept, lost }] of results) {
      const edit = edits.get(key)
      if (edit !== undefined) this.#options.journal?.remove(key, edit.change)
      if (lost !== undefined) {
        this.addNote(lost)
        void this.save()
      }
      // The user may have changed the key again in the meantime.
      if (this.#edits.get(key) !== edit) continue
      this.#edits.delete(key)
      this.#show(key, kept)
    }
  }
}

interface Merged {
  readonly kept: Change | undefined
  /** The conflict with a change that the author of the kept one had not seen. */
  readonly lost?: Note | undefined
}

/** Another tab or an earlier process may have saved a change of the same key. The later change wins. */
function merge(key: string, saved: Change | undefined, edit: Edit | undefined): Merged {
  if (edit === undefined) return { kept: saved }
  const { kind, change, entry } = edit
  if (saved === undefined) return { kept: kind === 'end' ? undefined : change }
  if (saved.id === change.id) return { kept: kind === 'end' ? undefined : kind === 'copy' ? saved : change }
  const [earlier, later] = saved.order > change.order ? [change, saved] : [saved, change]
  const isSeen = later.author === earlier.author || later.over === earlier.id
  const [mine, theirs] = [earlier.value, later.value]
  const isSame = mine && theirs ? compareBytes(mine, theirs) === 0 : mine === theirs
  const lost = isSeen || isSame ? undefined : conflictOf(key, earlier, theirs, 'theirs')
  if (kind !== 'end') return { kept: withSent(later, earlier.sent), lost }
  if (!isSeen) return { kept: saved }
  return { kept: later === change ? undefined : entry === undefined ? saved : rebased(saved, entry) }
}

function stallError(): HearsayError {
  return toStorageError(new Error(`the storage has not answered for ${STALL_MS} ms`))
}

function clusterIn(notes: ReadonlyMap<NoteId, Note>): ClusterNote | undefined {
  return notes.get(CLUSTER) as ClusterNote | undefined
}

function sizeOf(change: Pick<Change, 'value'> | undefined): number {
  return change === undefined ? 0 : (change.value?.length ?? 0) + CHANGE_BYTES
}
