/** The entries that a checkpoint keeps count towards the ceiling, and a pull that needs their memory ends it. */

import { describe, expect, it } from 'vitest'
import type { ReplicaOptions } from '../../../src/core/protocol/options.ts'
import { cluster } from '../clusters.ts'
import {
  deliverAll,
  deliverOnce,
  endExchanges,
  linkAll,
  ReplicaBench,
  runHeartbeats,
  unlinkAll,
} from '../replica-bench.ts'
import { fill, keysOf, put } from './short-memory.ts'

const LIMIT_BYTES = 200_000
const KEYS = keysOf('k', 80)

/** Node a has staged most of b's overwrites of all keys. Both versions together use three quarters of `LIMIT_BYTES`. */
function pulling(more: Partial<ReplicaOptions> = {}): readonly [ReplicaBench, ReplicaBench] {
  const replica = { memoryBytesMax: LIMIT_BYTES, pieceBytesMax: 2_000, pieceWindow: 2, sliceEntriesMax: 2, ...more }
  const [a, b] = cluster(['a', 'b'] as const, { replica })
  b.writeAll(KEYS.map((key) => put(key)))
  runHeartbeats(1, a, b)
  unlinkAll(a, b)
  b.writeAll(KEYS.map((key) => put(key)))
  linkAll(a, b)
  while (a.replica.memory.transfers.usedBytes < 70_000) if (!deliverOnce(a, b)) throw new Error('the pull has ended')
  return [a, b]
}

describe('a checkpoint that reads nothing while a pull is merged', () => {
  it('gives up by itself, and frees its copies', () => {
    const [a, b] = pulling()
    const checkpoint = a.replica.snapshot()
    deliverAll(a, b)
    expect(checkpoint.isOvertaken).toBe(true)
    expect(a.replica.memory.report.transferBytes).toBe(0)
  })

  it('does not let its reader reach an end after that', () => {
    const [a, b] = pulling()
    const checkpoint = a.replica.snapshot()
    deliverAll(a, b)
    expect(() => [...{ [Symbol.iterator]: () => checkpoint }]).toThrow('not read after it was given up')
  })

  it('continues on a node with memory to spare', () => {
    const [a, b] = pulling({ memoryBytesMax: 2 * LIMIT_BYTES })
    const checkpoint = a.replica.snapshot()
    deliverAll(a, b)
    expect(checkpoint.isOvertaken).toBe(false)
  })

  it('continues if it is a backup', () => {
    const [a, b] = pulling()
    const backup = a.replica.snapshot('backup')
    deliverAll(a, b)
    expect(backup.isOvertaken).toBe(false)
  })
})

describe('a checkpoint that has not read an abandoned pull', () => {
  it('counts the entries of that pull', () => {
    const [a, b] = pulling()
    const stagedBytes = a.replica.memory.report.transferBytes
    a.replica.snapshot()
    endExchanges(a, b)
    expect(a.replica.memory.transfers.usedBytes).toBe(0)
    expect(a.replica.memory.report.transferBytes).toBe(stagedBytes)
  })

  it('gives up when the store needs their memory', () => {
    const [a, b] = pulling()
    const checkpoint = a.replica.snapshot()
    endExchanges(a, b)
    fill(a, 'new')
    a.advance(100)
    expect(checkpoint.isOvertaken).toBe(true)
  })
})

describe('the copies of stored entries', () => {
  /** A full node has overwritten all its keys since a checkpoint began. */
  function overwritten(more: Partial<ReplicaOptions> = {}) {
    const node = ReplicaBench.ready('a', { replica: { memoryBytesMax: LIMIT_BYTES, memoryCeilingBytes: 1, ...more } })
    node.writeAll(keysOf('k', 150).map((key) => put(key)))
    const checkpoint = node.replica.snapshot()
    node.writeAll(keysOf('k', 150).map((key) => put(key)))
    node.advance(100)
    return { node, checkpoint }
  }

  it('count towards the ceiling until they are read', () => {
    const { node, checkpoint } = overwritten()
    expect(node.replica.memory.isExhausted).toBe(true)
    Array.from({ [Symbol.iterator]: () => checkpoint })
    expect(node.replica.memory.isExhausted).toBe(false)
  })

  it('never end a checkpoint', () => {
    expect(overwritten().checkpoint.isOvertaken).toBe(false)
  })

  it('end no backup that has few copies of its own', () => {
    expect(overwritten().node.replica.memory.isOutgrownBy(LIMIT_BYTES / 16)).toBe(false)
  })

  it('cause no eviction', () => {
    const { node } = overwritten({ evictPrefixes: ['k'] })
    expect(node.replica.store.liveCount).toBe(150)
  })
})
