/**
 * A device's storage in IndexedDB, shared by all tabs. One request costs about as much as a thousand additional keys
 * within a request, so changes and entries are stored as logs of a few large items. Before an update, a tab reads the
 * items that other tabs have appended.
 */

import type { Change } from '../change.ts'
import type { DeviceStorage, EntriesRecord } from '../storage/device-storage.ts'
import { type Note, type StoreLine, StoreLines } from '../storage/store-lines.ts'

/** A later version may add stores. It never removes `changes`. */
const VERSION = 2
/** A log with more items than this is replaced by a snapshot. */
const ITEMS_MAX = 1_000
/** How long `wipe` waits for the database to be deleted. Once it is empty, it no longer contains anything private. */
const REMOVAL_MS = 1_000
/** The amount of obsolete data that the log of changes may always contain without being compacted. */
const SLACK_BYTES: number = 1024 * 1024

/**
 * The object stores. `log` has one record per item, and `changes` has lines under increasing numbers. `meta` has the
 * items `record`, which is the id of the latest record, and `head`.
 */
type StoreName = 'log' | 'changes' | 'notes' | 'meta'

const LINES: readonly StoreName[] = ['changes', 'notes', 'meta']
/**
 * A head describes `changes`: its first and last item numbers, its total size, and the size of its initial snapshot.
 */
const NO_HEAD = { first: 0, last: 0, bytes: 0, wholeBytes: 0 }

const running = new Set<IDBTransaction>()
/** Pending while the page is in the back/forward cache. */
let shown: Promise<unknown> | undefined

/**
 * WebKit keeps the transactions of a page in its back/forward cache open, where they would block the next page forever.
 */
function endTransactions({ persisted }: PageTransitionEvent): void {
  if (!persisted) return
  shown = new Promise((resolve) => addEventListener('pageshow', resolve, { once: true }))
  for (const transaction of running) abort(transaction)
}

function abort(transaction: IDBTransaction): void {
  try {
    transaction.abort()
  } catch {
    // The transaction has ended, or is ending.
  }
}

/**
 * Calls `lost` if the database is closed because the browser has cleared it, or a newer version of the page needs it.
 */
export async function openBrowserStorage(name: string, lost: () => void): Promise<DeviceStorage> {
  if (typeof indexedDB === 'undefined') throw new Error('this runtime has no IndexedDB, so the mirror works in memory')
  globalThis.addEventListener?.('pagehide', endTransactions)
  const request = indexedDB.open(name, VERSION)
  request.onupgradeneeded = ({ oldVersion }) => {
    if (oldVersion > 0) return
    for (const store of ['log', 'notes']) request.result.createObjectStore(store, { autoIncrement: true })
    for (const store of ['changes', 'meta']) request.result.createObjectStore(store)
  }
  const db = await ask(request)
  db.onclose = db.onversionchange = () => {
    db.close()
    lost()
  }
  return new BrowserStorage(name, db)
}

class BrowserStorage implements DeviceStorage {
  readonly #name: string
  readonly #db: IDBDatabase
  #lines = new StoreLines()
  /** The latest item that `#lines` includes, or `undefined` if they may differ from the database. */
  #last: number | undefined

  constructor(name: string, db: IDBDatabase) {
    this.#name = name
    this.#db = db
  }

  load(): Promise<StoreLines> {
    return this.#run(LINES, 'readonly', async (changes, notes, meta) => {
      await this.#catchUp(changes, notes, meta)
      return this.#lines
    })
  }

  async loadEntries(): Promise<readonly EntriesRecord[]> {
    const saved: EntriesRecord[] = await this.#run(['log'], 'readonly', (log) => ask(log.getAll()))
    return saved[0]?.record.isWhole ? saved : []
  }

  async update(linesOver: (saved: StoreLines) => readonly StoreLine[]): Promise<void> {
    const work = async (changes: IDBObjectStore, notes: IDBObjectStore, meta: IDBObjectStore): Promise<number> => {
      const head = await this.#catchUp(changes, notes, meta)
      const lines = linesOver(this.#lines)
      if (lines.length === 0) return head.last
      this.#last = undefined
      for (const line of lines) this.#lines.apply(line)
      const last = head.last + 1
      const bytes = head.bytes + sizeOf(lines)
      const isWhole =
        head.first === 0 ||
        this.#lines.changes.size === 0 ||
        last - head.first > ITEMS_MAX ||
        bytes > 2 * head.wholeBytes + SLACK_BYTES
      const item = isWhole ? this.#lines.all() : lines
      for (const store of isWhole ? [changes, notes] : []) store.clear()
      changes.put(item, last)
      const sizes = isWhole ? { first: last, bytes: sizeOf(item), wholeBytes: sizeOf(item) } : { bytes }
      meta.put({ ...head, ...sizes, last }, 'head')
      return last
    }
    // Changes must survive a power loss, which requires an fsync.
    this.#last = await this.#run(LINES, 'readwrite', work, 'strict')
  }

  record({ record, contact }: EntriesRecord, after: string | undefined): Promise<boolean> {
    return this.#run(['log', 'meta'], 'readwrite', async (log, meta) => {
      const [latest, count] = await Promise.all([ask(meta.get('record')), ask(log.count())])
      if (record.isWhole) log.clear()
      else if (latest !== after || count === 0 || count > ITEMS_MAX) return false
      log.add({ record, contact })
      meta.put(contact.id, 'record')
      return true
    })
  }

  dropEntries(): Promise<void> {
    return this.#run(['log'], 'readwrite', async (log) => void log.clear())
  }

  async close(): Promise<void> {
    this.#db.close()
  }

  async wipe(): Promise<void> {
    const clear = async (...stores: IDBObjectStore[]): Promise<void> => {
      for (const store of stores) store.clear()
    }
    const isEmpty = await this.#run(['log', ...LINES], 'readwrite', clear, 'strict').then(
      () => true,
      () => false,
    )
    this.#db.close()
    // Deletion waits for all tabs to close the database, which a frozen tab never does.
    const request = indexedDB.deleteDatabase(this.#name)
    await Promise.race([ask(request), new Promise((resolve) => isEmpty && setTimeout(resolve, REMOVAL_MS))])
  }

  /** Reads the items that `#lines` is missing. Format 1 has no head, and one item for each change and each note. */
  async #catchUp(changes: IDBObjectStore, notes: IDBObjectStore, meta: IDBObjectStore): Promise<typeof NO_HEAD> {
    const head: typeof NO_HEAD = (await ask(meta.get('head'))) ?? NO_HEAD
    const known = this.#last ?? 0
    const from = known >= head.first && known <= head.last ? known + 1 : head.first
    if (from <= head.first || head.first === 0) this.#lines = new StoreLines()
    if (head.first === 0) {
      for (const [key, change] of await allOf<string, Change>(changes))
        this.#lines.apply({ kind: 'change', key, change })
      for (const [number, note] of await allOf<number, Note>(notes)) this.#lines.apply({ kind: 'note', number, note })
    }
    const asked = Array.from({ length: head.last + 1 - from }, (_, i) => ask<StoreLine[]>(changes.get(from + i)))
    for (const line of (await Promise.all(asked)).flat()) this.#lines.apply(line)
    this.#last = head.last
    return head
  }

  async #run<T>(
    names: readonly StoreName[],
    mode: IDBTransactionMode,
    work: (...stores: IDBObjectStore[]) => Promise<T>,
    durability: IDBTransactionDurability = 'relaxed',
  ): Promise<T> {
    await shown
    const transaction = this.#db.transaction(names, mode, { durability })
    running.add(transaction)
    const saved = new Promise<void>((resolve, reject) => {
      transaction.oncomplete = () => resolve()
      transaction.onabort = () => reject(transaction.error)
    })
    const worked = work(...names.map((name) => transaction.objectStore(name)))
    // Otherwise the requests before a throw would be committed.
    worked.catch(() => abort(transaction))
    const [result] = await Promise.all([worked, saved]).finally(() => running.delete(transaction))
    return result
  }
}

function sizeOf(lines: readonly StoreLine[]): number {
  return lines.reduce((sum, line) => sum + 200 + ((line.kind === 'change' && line.change?.value?.length) || 0), 0)
}

async function allOf<K, T>(store: IDBObjectStore): Promise<ReadonlyMap<K, T>> {
  const [keys, values] = await Promise.all([ask(store.getAllKeys()), ask(store.getAll())])
  return new Map(keys.map((key, i) => [key as K, values[i]]))
}

function ask<T>(request: IDBRequest<T>): Promise<T> {
  return new Promise<T>((resolve, reject) => {
    request.onsuccess = () => resolve(request.result)
    request.onerror = () => reject(request.error)
  })
}
