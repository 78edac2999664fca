/**
 * The storage of a simulated device, which all its tabs share: `DeviceStorage` in memory. A transaction takes some
 * milliseconds. A tab that closes loses the transactions that have not begun.
 */

import type { Change } from '../../src/offline/change.ts'
import type { DeviceStorage, EntriesRecord, Journal } from '../../src/offline/storage/device-storage.ts'
import { type StoreLine, StoreLines } from '../../src/offline/storage/store-lines.ts'

/** The stored data, which survives a reload. */
export class DeviceDisk {
  lines: StoreLines = new StoreLines()
  records: readonly EntriesRecord[] = []
  /** By author and key. */
  readonly journal: Map<string, readonly [string, Change]> = new Map()
  /** While set, every write fails with this system error code. */
  fault: string | undefined
  /** Resolves when the most recently queued transaction may run. */
  last: Promise<void> = Promise.resolve()
  readonly #open = new Set<TabStorage>()

  /** Copies the disk, to simulate a restored backup or a move to a new machine. */
  copy(): DeviceDisk {
    return Object.assign(new DeviceDisk(), { lines: copyOf(this.lines), records: this.records })
  }

  /** `pause` resolves when the disk is ready for the next transaction. */
  open(pause: () => Promise<void>, lost: () => void = () => {}): TabStorage {
    const storage = new TabStorage(this, pause, lost)
    this.#open.add(storage)
    return storage
  }

  /** Simulates the browser closing the database while pages still use it. */
  closeAll(isEmptied: boolean): void {
    if (isEmptied) Object.assign(this, { lines: new StoreLines(), records: [] })
    for (const storage of this.#open) storage.lose()
    this.#open.clear()
  }

  /** The journal ignores changes once `isAlive` reports that the page has closed. */
  openJournal(isAlive: () => boolean): Journal {
    const { journal } = this
    return {
      add: (key, change) => void (isAlive() && journal.set(`${change.author} ${key}`, [key, change])),
      remove(key, { author, id }) {
        if (isAlive() && journal.get(`${author} ${key}`)?.[1].id === id) journal.delete(`${author} ${key}`)
      },
      read: () => [...journal.values()],
    }
  }
}

class TabStorage implements DeviceStorage {
  readonly #disk: DeviceDisk
  readonly #pause: () => Promise<void>
  readonly #lost: () => void
  #state: 'open' | 'closed' | 'killed' = 'open'

  constructor(disk: DeviceDisk, pause: () => Promise<void>, lost: () => void) {
    this.#disk = disk
    this.#pause = pause
    this.#lost = lost
  }

  load(): Promise<StoreLines> {
    return this.#run(false, ({ lines }) => copyOf(lines))
  }

  loadEntries(): Promise<readonly EntriesRecord[]> {
    return this.#run(false, ({ records }) => records)
  }

  update(linesOver: (saved: StoreLines) => readonly StoreLine[]): Promise<void> {
    return this.#run(true, ({ lines }) => {
      for (const line of linesOver(lines)) lines.apply(line)
    })
  }

  record(next: EntriesRecord, after: string | undefined): Promise<boolean> {
    return this.#run(true, (disk) => {
      if (!next.record.isWhole && disk.records.at(-1)?.contact.id !== after) return false
      disk.records = next.record.isWhole ? [next] : [...disk.records, next]
      return true
    })
  }

  dropEntries(): Promise<void> {
    return this.#run(true, (disk) => void Object.assign(disk, { records: [] }))
  }

  lose(): void {
    if (this.#state !== 'open') return
    this.#state = 'closed'
    this.#lost()
  }

  /** Simulates closing the page: transactions that have not begun never run. */
  kill(): void {
    this.#state = 'killed'
  }

  async close(): Promise<void> {
    if (this.#state === 'open') this.#state = 'closed'
  }

  async wipe(): Promise<void> {
    await this.close()
    this.#disk.closeAll(true)
  }

  /** Transactions run sequentially across all tabs. */
  async #run<T>(writes: boolean, transaction: (disk: DeviceDisk) => T): Promise<T> {
    this.#disk.last = this.#disk.last.then(this.#pause)
    await this.#disk.last
    // The promises of a closed page never settle.
    if (this.#state === 'killed') return new Promise(() => {})
    const code = this.#state === 'closed' ? 'EBADF' : writes ? this.#disk.fault : undefined
    if (code !== undefined) throw Object.assign(new Error(code), { code })
    return transaction(this.#disk)
  }
}

function copyOf(lines: StoreLines): StoreLines {
  const copy = new StoreLines()
  for (const line of lines.all()) copy.apply(line)
  return copy
}
