/** The window of a transfer fills a distant link, and stays small where pieces would only queue. */

import { describe, expect, it } from 'vitest'
import { TransferWindow } from '../../../src/core/reconcile/transfer-window.ts'
import { cluster, contentHash } from '../clusters.ts'
import { keysOf, put } from '../memory/short-memory.ts'
import { deliverOnce, linkAll, unlinkAll } from '../replica-bench.ts'

const LIMITS = { pieceBytesMax: 1_000, pieceWindow: 8, pieceWindowMax: 128 }

function afterRoundTrips(latencyMs: number, pieceMs: number, window = new TransferWindow(LIMITS)): TransferWindow {
  for (let trip = 0; trip < 30; trip++) window.confirm(window.size, Math.max(latencyMs, window.size * pieceMs))
  return window
}

describe('the window of a transfer', () => {
  it('grows to its maximum on a fast, distant link', () => {
    expect(afterRoundTrips(100, 0.1).size).toBe(128)
  })

  it('does not grow in a local network', () => {
    expect(afterRoundTrips(1, 0.01).size).toBe(8)
  })

  it('settles between one and two times the capacity of the link', () => {
    const { size } = afterRoundTrips(100, 4)
    expect(size).toBeGreaterThanOrEqual(25)
    expect(size).toBeLessThanOrEqual(50)
  })

  it('shrinks when the link becomes slow', () => {
    expect(afterRoundTrips(100, 50, afterRoundTrips(100, 0.1)).size).toBe(8)
  })

  it('bounds the bytes in flight when pieces contain long values', () => {
    const window = afterRoundTrips(100, 0.1)
    window.notePiece(10_000)
    expect(window.size).toBe(12)
  })

  it('recovers after a single long value', () => {
    const window = afterRoundTrips(100, 0.1)
    window.notePiece(30_000)
    for (let piece = 0; piece < 128; piece++) window.notePiece(1_000)
    expect(window.size).toBe(128)
  })

  it('lets a distant node pull 800 pieces in far fewer than 100 round trips', () => {
    const [a, b] = cluster(['a', 'b'] as const, { replica: LIMITS })
    unlinkAll(a, b)
    a.writeAll(keysOf('k', 800).map((key) => put(key, 1_000)))
    linkAll(a, b)
    for (let halfTrip = 0; halfTrip < 50; halfTrip++) {
      for (const node of [a, b]) node.advance(50)
      deliverOnce(a, b)
    }
    expect(contentHash(b)).toBe(contentHash(a))
  })
})
