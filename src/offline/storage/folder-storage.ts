/**
 * A device's storage in a folder. The file `store` contains changes and notes, and damage there affects only the
 * damaged lines. The file `entries` contains records, which are valid up to the first damage. A file is compacted when
 * its size has doubled.
 */

import { toPromise } from '../../client/calls/call-promise.ts'
import { HearsayError } from '../../core/errors.ts'
import { type Disk, isFull, type SystemError } from '../../core/ports.ts'
import type { DeviceStorage, EntriesRecord } from './device-storage.ts'
import { LineFile } from './line-file.ts'
import { type StoreLine, StoreLines } from './store-lines.ts'

const FORMAT = { kind: 'format', format: 2 } as const
const FILES = /^(store|entries)(\.new|\.damaged)?$/

/** Format 1 has records in `store`. */
type Line =
  { readonly kind: 'format'; readonly format: number } | ({ readonly kind: 'record' } & EntriesRecord) | StoreLine

export class FolderStorage implements DeviceStorage {
  damage: string | undefined
  readonly #disk: Disk
  readonly #removeFolder: () => Promise<void>
  #store!: LineFile<Line>
  #entries!: LineFile<Line>
  readonly #lines = new StoreLines()
  /** The records that format 1 has in `store`. */
  #formerRecords: EntriesRecord[] = []
  #recordId: string | undefined
  /** Whether the file `store` is new, damaged or in format 1. */
  #mustRewrite = true

  /** `removeFolder` removes the empty folder of a wiped store. */
  constructor(disk: Disk, removeFolder: () => Promise<void>) {
    this.#disk = disk
    this.#removeFolder = removeFolder
  }

  /** Rejects with `ERR_LOG_FOREIGN` if a newer release has written the store. Any error releases the folder's lock. */
  async open(place: string): Promise<this> {
    await this.#read(place).catch(async (error: unknown) => {
      await this.close()
      throw error
    })
    return this
  }

  async #read(place: string): Promise<void> {
    this.#store = await LineFile.open(this.#disk, 'store')
    for await (const line of this.#store.read()) {
      if (line === undefined) this.damage = `the file store in ${place}`
      else if (line.kind === 'record') this.damage ?? this.#formerRecords.push(line)
      else if (line.kind !== 'format') this.#lines.apply(line)
      else if (line.format > FORMAT.format)
        throw new HearsayError('ERR_LOG_FOREIGN', 'a newer version of this program has written the store')
      else this.#mustRewrite = line.format < FORMAT.format
    }
    this.#mustRewrite ||= this.damage !== undefined
    if (this.#store.size === 0 && this.damage !== undefined) {
      // No line is intact. Keep the file, because it may belong to another program.
      await this.#store.close()
      await toPromise((done) => this.#disk.rename('store', 'store.damaged', done))
      this.#store = await LineFile.open(this.#disk, 'store')
    }
    this.#entries = await LineFile.open(this.#disk, 'entries')
    await toPromise((done) => this.#disk.syncFolder(done))
  }

  async load(): Promise<StoreLines> {
    return this.#lines
  }

  async loadEntries(): Promise<readonly EntriesRecord[]> {
    const lines: EntriesRecord[] = []
    for await (const line of this.#entries.read()) {
      if (line?.kind !== 'record') break
      lines.push(line)
      this.#entries.compactBytes ||= line.contact.id === undefined ? 0 : this.#entries.size
    }
    const former = this.#formerRecords.splice(0)
    const all = lines.length > 0 ? lines : former
    const from = all.findLastIndex(({ record }) => record.isWhole)
    const usable = from === -1 ? [] : all.slice(from)
    this.#recordId = usable.at(-1)?.contact.id
    return joinLines(usable)
  }

  async update(linesOver: (saved: StoreLines) => readonly StoreLine[]): Promise<void> {
    const lines = linesOver(this.#lines)
    if (lines.some((line) => line.kind === 'change' && line.change === undefined)) await this.#entries.sync()
    await this.#store.append(this.#mustRewrite ? [FORMAT, ...lines] : lines)
    await this.#store.sync()
    for (const line of lines) this.#lines.apply(line)
    if (this.#mustRewrite || this.#store.hasDoubled) await this.#rewrite()
  }

  async record({ record: { frames, isWhole }, contact }: EntriesRecord, after: string | undefined): Promise<boolean> {
    if (!isWhole && (after !== this.#recordId || this.#entries.hasDoubled)) return false
    // Each frame is one line. Only the last line contains the position, which is valid only with all the frames.
    const { id: _, position: __, ...rest } = contact
    const lines = frames.map((frame, i): Line => {
      const record = { frames: [frame], isWhole: isWhole && i === 0 }
      return { kind: 'record', record, contact: i === frames.length - 1 ? contact : { ...rest, position: {} } }
    })
    await (isWhole ? this.#entries.replace(lines) : this.#entries.append(lines))
    this.#recordId = contact.id
    return true
  }

  async dropEntries(): Promise<void> {
    this.#recordId = undefined
    await this.#entries.empty()
  }

  async close(): Promise<void> {
    await Promise.allSettled([this.#store?.close(), this.#entries?.close()])
    await toPromise((done) => this.#disk.close(done))
  }

  async wipe(): Promise<void> {
    try {
      const names = await toPromise<readonly string[]>((done) =>
        this.#disk.list((error, names) => done(error?.code === 'ENOENT' ? undefined : error, names)),
      )
      for (const name of names) if (FILES.test(name)) await toPromise((done) => this.#disk.remove(name, done))
    } finally {
      await this.close()
    }
    await this.#removeFolder()
  }

  /** Compacts `store`. If the disk is too full for a new file, the old one stays in use until it has doubled again. */
  async #rewrite(): Promise<void> {
    this.#mustRewrite = false
    this.#store.compactBytes = this.#store.size
    await this.#store.replace([FORMAT, ...this.#lines.all()]).catch((error: SystemError) => {
      if (!isFull(error)) throw error
    })
  }
}

/** Joins the lines of each record. A record whose last line is missing may end inside a batch, so it is dropped. */
function joinLines(lines: readonly EntriesRecord[]): readonly EntriesRecord[] {
  const records: EntriesRecord[] = []
  let frames: Uint8Array[] = []
  for (const { record, contact } of lines) {
    frames.push(...record.frames)
    const isContinued = contact.id === undefined && contact.position !== undefined
    if (isContinued) continue
    records.push({ record: { frames, isWhole: records.length === 0 }, contact })
    frames = []
  }
  return records
}
