/**
 * A simulated disk with one folder, over virtual time. It keeps the visible and the synced state apart, for the
 * contents of files and for their names, so that a crash can destroy all unsynced changes.
 * A `SimDisk` is the hardware and survives crashes. A process uses it through `mount`. A crash disables that mount:
 * later calls have no effect, and no callbacks run. Every random choice comes from the given rng.
 */

import { HearsayError } from '../../src/core/errors.ts'
import type { Rng } from '../../src/core/model/rng.ts'
import type { Disk, DiskUsage } from '../../src/core/ports.ts'
import { seededRng } from '../seeded-rng.ts'
import { FileBytes } from './file-bytes.ts'
import type { DiskClock } from './operation-queue.ts'
import { SECTOR_BYTES } from './power-loss.ts'
import { SimMount } from './sim-mount.ts'
import { type DiskFailure, type DiskFault, type DiskVerb, StandingFault } from './standing-fault.ts'

/** What a crash loses: nothing (`none`), as when a process is killed, or `unsynced` changes, as in a power loss. */
export type TailLoss = 'none' | 'unsynced'

/**
 * How another program may harm a file. `rotated`: renamed, and replaced by an empty file. `copied`: replaced by a copy,
 * which lacks all later writes.
 */
export const FILE_LOSS_KINDS = ['deleted', 'renamed', 'rotated', 'copied', 'emptied', 'halved'] as const
export type FileLossKind = (typeof FILE_LOSS_KINDS)[number]

/** A position in a file. */
interface Stretch {
  readonly name: string
  readonly position: number
}

/** The contents of a folder: file name → file. */
type Folder = Map<string, FileBytes>

type NameChange = (folder: Folder) => void

export class SimDisk {
  /** Whether a fault has silently corrupted durable data. */
  isDamaged = false
  loseTail: TailLoss = 'none'
  readonly #clock: DiskClock
  /** A separate random stream for crashes, so that an additional crash does not change any delay. */
  readonly #fates: Rng
  readonly #faults = new StandingFault<DiskFault>()
  readonly #slower = new StandingFault<number>()
  readonly #rooms = new StandingFault<number>()
  #folder: Folder = new Map()
  #syncedFolder: Folder = new Map()
  #unsyncedNames: NameChange[] = []
  #mount: SimMount | undefined
  #isCrashing = false

  constructor(clock: DiskClock) {
    this.#clock = clock
    this.#fates = seededRng(clock.rng() * 2 ** 32)
  }

  /**
   * Opens the folder for one process. Throws `ERR_FOLDER_IN_USE` until the previous process has closed it or crashed.
   */
  mount(): Disk {
    if (this.#mount?.isOpen === true) throw new HearsayError('ERR_FOLDER_IN_USE', 'The simulated folder is mounted.')
    this.#mount = new SimMount(this, this.#clock)
    return this.#mount
  }

  /**
   * Kills the process that uses the disk, even in the middle of an operation. `loseTail` determines what else is lost.
   */
  crash(): void {
    // No faults are injected into the queued operations that complete during the crash.
    this.#isCrashing = true
    const rng = this.#cutOff()
    this.#isCrashing = false
    if (this.loseTail === 'none') return
    for (const change of this.#unsyncedNames) if (rng() < 0.5) change(this.#syncedFolder)
    // Spare the header if the log has only one file. Recovery could not distinguish that file from a foreign one.
    const garbledFrom = this.#syncedFolder.size > 1 ? 0 : SECTOR_BYTES
    for (const file of new Set(this.#syncedFolder.values())) file.losePower(rng, garbledFrom)
    this.#unsyncedNames = []
    this.#folder = new Map(this.#syncedFolder)
  }

  /**
   * Consults `fault` before each operation, until the returned function is called. All active faults are consulted, and
   * the first failure applies.
   */
  onOperation(fault: DiskFault): () => void {
    return this.#faults.add(fault)
  }

  /** Delays every sync by `byMs` until the returned function is called. Of several delays, the longest applies. */
  slowSyncs(byMs: number): () => void {
    return this.#slower.add(byMs)
  }

  /**
   * Limits the total size of all files until the returned function is called. Of several limits, the lowest applies. A
   * write beyond the limit stores the bytes that fit and fails with `ENOSPC`. Removing and truncating files frees
   * space.
   */
  limitRoom(bytes: number): () => void {
    return this.#rooms.add(bytes)
  }

  /** Returns a copy of all files as programs see them. */
  image(): Map<string, Uint8Array> {
    return new Map([...this.#folder].map(([name, file]) => [name, file.read(0, file.size)]))
  }

  /** Replaces all files, durably: an older, cloned or empty disk. Ends the process that uses the disk. */
  restore(image: ReadonlyMap<string, Uint8Array>): void {
    this.#cutOff()
    this.#folder = new Map([...image].map(([name, bytes]) => [name, new FileBytes(bytes)]))
    this.#syncedFolder = new Map(this.#folder)
    this.#unsyncedNames = []
  }

  /** Flips the bits of `mask` in a durable byte. Does nothing if the file does not exist. */
  rot({ name, position }: Stretch, mask: number): void {
    this.isDamaged = true
    this.#folder.get(name)?.rot(position, mask)
  }

  /** Copies durable bytes over others, like a misdirected write. No file grows. */
  misdirect(from: Stretch, to: Stretch, length: number): void {
    this.isDamaged = true
    const strayed = this.#folder
      .get(from.name)
      ?.durable()
      .subarray(from.position, from.position + length)
    if (strayed !== undefined) this.#folder.get(to.name)?.overwrite(to.position, strayed)
  }

  /** Truncates a file durably, without the node noticing. */
  cut(name: string, size: number): void {
    this.isDamaged = true
    this.#folder.get(name)?.cut(size)
  }

  /** Another program removes a file or its contents, durably. A process that has it open can still write to it. */
  lose(name: string, how: FileLossKind): void {
    const file = this.#folder.get(name)
    if (file === undefined) return
    if (how === 'renamed' || how === 'rotated') this.#folder.set(`${name}.1`, file)
    if (how === 'renamed' || how === 'deleted') this.#folder.delete(name)
    else if (how === 'rotated') this.#folder.set(name, new FileBytes())
    else if (how === 'copied') this.#folder.set(name, new FileBytes(file.read(0, file.size)))
    else {
      file.truncate(how === 'emptied' ? 0 : Math.floor(file.usedBytes / 2))
      file.sync()
    }
    this.syncNames()
  }

  /**
   * Locates the byte at this fraction (0 to 1) of all durable bytes, with the files sorted by name. Returns `undefined`
   * for an empty disk.
   */
  placeAt(share: number): Stretch | undefined {
    const sizes = this.names().map((name) => ({ name, bytes: this.#folder.get(name)?.durable().length ?? 0 }))
    const total = sizes.reduce((sum, { bytes }) => sum + bytes, 0)
    let position = Math.min(Math.floor(share * total), total - 1)
    for (const { name, bytes } of sizes) {
      if (position < bytes && position >= 0) return { name, position }
      position -= bytes
    }
    return undefined
  }

  /** The file names, sorted. */
  names(): readonly string[] {
    return [...this.#folder.keys()].sort()
  }

  find(name: string): FileBytes | undefined {
    return this.#folder.get(name)
  }

  /** Changes the visible file names. A power loss may undo the change until `syncNames` is called. */
  changeNames(change: NameChange): void {
    change(this.#folder)
    this.#unsyncedNames.push(change)
  }

  syncNames(): void {
    this.#syncedFolder = new Map(this.#folder)
    this.#unsyncedNames = []
  }

  /** Returns the failure to inject into this operation, if any. */
  failure(verb: DiskVerb, name: string): DiskFailure | undefined {
    let first: DiskFailure | undefined
    if (this.#isCrashing) return undefined
    for (const fault of this.#faults.items) {
      const failure = fault(verb, name)
      first ??= failure
    }
    return first
  }

  get syncSlowerMs(): number {
    return Math.max(0, ...this.#slower.items)
  }

  /** The size to which the file can grow before the disk is full. */
  sizeMost(file: FileBytes): number {
    if (this.#rooms.items.length === 0) return Number.POSITIVE_INFINITY
    return file.usedBytes + this.usage().freeBytes
  }

  /** The free space is infinite unless `limitRoom` applies. */
  usage(): DiskUsage {
    const { usedBytes } = this
    return { usedBytes, freeBytes: Math.max(0, Math.min(...this.#rooms.items) - usedBytes) }
  }

  /** The space that all files take, as programs see them. */
  get usedBytes(): number {
    let bytes = 0
    for (const file of this.#folder.values()) bytes += file.usedBytes
    return bytes
  }

  /** Ends the process that uses the disk. The returned random stream decides the rest of this crash. */
  #cutOff(): Rng {
    const rng = seededRng(this.#fates() * 2 ** 32)
    this.#mount?.crash(rng)
    this.#mount = undefined
    return rng
  }
}
