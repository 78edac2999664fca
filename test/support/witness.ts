/** Records the events of a link, and fails immediately if they violate the order of the contract. */

import { expect } from 'vitest'
import type { LinkEvents } from '../../src/core/ports.ts'

export class Witness implements LinkEvents {
  readonly frames: Uint8Array[] = []
  readonly reasons: string[] = []
  openings = 0
  drains = 0

  opened(): void {
    expect(this.reasons).toEqual([])
    this.openings++
    expect(this.openings).toBe(1)
  }

  frame(bytes: Uint8Array): void {
    expect(this.openings).toBe(1)
    expect(this.reasons).toEqual([])
    this.frames.push(Uint8Array.from(bytes))
  }

  drained(): void {
    expect(this.openings).toBe(1)
    expect(this.reasons).toEqual([])
    this.drains++
  }

  closed(reason: string): void {
    this.reasons.push(reason)
    expect(this.reasons).toHaveLength(1)
  }

  get isOpen(): boolean {
    return this.openings > 0 && this.reasons.length === 0
  }

  get isClosed(): boolean {
    return this.reasons.length > 0
  }
}
