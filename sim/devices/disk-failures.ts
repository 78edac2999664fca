/**
 * What a device may forget because its disk fails: the fate of the changes that are unsent meanwhile. A failure lasts
 * until all pages have saved their state again.
 */

import type { Device } from './device.ts'

/** How long a page may need to save everything again after its storage has failed or was emptied. */
export const RESAVED_MS = 3_000

export class DiskFailures {
  /** The devices that have not recovered yet → when their disks last failed. */
  readonly #failedMs = new Map<Device, number>()
  /** The devices that have had a failure → the keys that have been without an unsent change since. */
  readonly #settledKeys = new Map<Device, Set<string>>()
  readonly #affected = new Set<string>()

  /** `notes` are further values of which the device may have the only copy. */
  begin(device: Device, notes: readonly string[], nowMs: number): void {
    this.#failedMs.set(device, nowMs)
    this.#settledKeys.set(device, new Set())
    for (const value of [...device.unsent, ...notes]) this.#affected.add(value)
  }

  /** Ends the failures from which devices have recovered. */
  advance(nowMs: number): void {
    for (const [device, failedMs] of this.#failedMs) {
      if (device.disk.fault !== undefined) this.#failedMs.set(device, nowMs)
      else if (nowMs > failedMs + RESAVED_MS && device.isSaving) this.#failedMs.delete(device)
    }
  }

  /** Call it before the change. One that replaces an unsent change inherits its base and its attempts. */
  willSet(device: Device, key: string, value: string): void {
    const settledKeys = this.#settledKeys.get(device)
    if (settledKeys === undefined) return
    const isUnsent = device.tabs.some(({ mirror }) => mirror.unsent.has(key))
    if (!isUnsent && !this.isFailing(device)) settledKeys.add(key)
    if (!settledKeys.has(key)) this.#affected.add(value)
  }

  isFailing(device: Device): boolean {
    return this.#failedMs.has(device)
  }

  affects(value: string): boolean {
    return this.#affected.has(value)
  }
}
