/** The memory that the limit does not count stays small: dead space, and released chunks that a reader still keeps. */

import { describe, expect, it } from 'vitest'
import { seededRng } from '../../../sim/seeded-rng.ts'
import { survivorsOf } from '../../support/garbage.ts'
import { cluster } from '../clusters.ts'
import { ReplicaBench } from '../replica-bench.ts'
import { keysOf, put } from './short-memory.ts'

const VALUE_BYTES = 20_000
const KEYS = keysOf('k', 1_000)
const DATA_BYTES = KEYS.length * VALUE_BYTES
const NEARLY_FULL = { replica: { memoryBytesMax: 1.1 * DATA_BYTES } }
const PULL = { kind: 'pull', exchange: 2 ** 47 + 1, restHash: undefined, scope: 'missing', versionVector: [] } as const

function chunksOf({ replica }: ReplicaBench): Uint8Array[] {
  return Reflect.get(replica.store.records, 'bytes')
}

/** One write cannot hold all the data. */
function fill(node: ReplicaBench): void {
  for (const keys of [KEYS.slice(0, 500), KEYS.slice(500)]) node.writeAll(keys.map((key) => put(key, VALUE_BYTES)))
}

/** Random keys get a shorter value, which needs a new record. */
function overwrite(node: ReplicaBench, count: number): void {
  const rng = seededRng(1)
  for (let n = 1; n <= count; n++)
    node.writeAll([put(KEYS[Math.floor(rng() * KEYS.length)] ?? '', VALUE_BYTES - 4 * n)])
}

/** `responder` gets the first request of a pull of everything, and no further one. */
function beginPull(responder: ReplicaBench, requester: ReplicaBench): void {
  responder.receive(requester, { ...PULL, nextPiece: 0 })
  responder.advance(100)
}

describe('a nearly full node', () => {
  it('needs no more memory for the pull of a peer than was written meanwhile', () => {
    const [a, b] = cluster(['a', 'b'] as const, NEARLY_FULL)
    fill(a)
    beginPull(a, b)
    overwrite(a, 300)
    a.advance(100)
    const { transferBytes } = a.replica.memory.report
    expect(transferBytes).toBeGreaterThan(0)
    expect(transferBytes).toBeLessThan(300 * VALUE_BYTES)
  })

  it('tolerates as little dead space during a restart as while it runs', () => {
    const node = ReplicaBench.ready('a', NEARLY_FULL)
    fill(node)
    overwrite(node, 1)
    const replayed = new ReplicaBench('a', { ...NEARLY_FULL, log: node.records })
    expect(replayed.replica.store.records.deadShareMax).toBe(1 / 8)
  })
})

describe('a node at its ceiling', () => {
  it('continues the pull of a peer within its ceiling, when most of the store is deleted', () => {
    const limits = { memoryBytesMax: 0.75 * DATA_BYTES, memoryCeilingBytes: 0.95 * DATA_BYTES }
    const [a, b] = cluster(['a', 'b'] as const, { replica: limits })
    fill(a)
    beginPull(a, b)
    for (const key of KEYS.filter((_, at) => at % 3 > 0)) a.write(key)
    a.receive(b, { ...PULL, nextPiece: 1 })
    const { usedBytes, transferBytes } = a.replica.memory.report
    expect(a.bodies('exchangeEnded')).toEqual([])
    expect(usedBytes + transferBytes).toBeLessThan(limits.memoryCeilingBytes)
  })
})

describe('released chunks', () => {
  it('are not kept by the answer to a pull of a single piece', () => {
    const [a, b] = cluster(['a', 'b'] as const)
    a.writeAll(keysOf('tiny', 100).map((key) => put(key, 1)))
    beginPull(a, b)
    a.writeAll(keysOf('tiny', 100).map((key) => put(key, 100)))
    a.advance(100)
    expect(a.replica.memory.report.transferBytes).toBe(0)
  })

  it('are not kept by the markers of a large value', () => {
    const node = ReplicaBench.ready('a')
    const value = new Uint8Array(100)
    node.change(...keysOf('f', 300).map((element) => ({ kind: 'putElement', key: 'map', element, value }) as const))
    node.change({ kind: 'touch', key: 'map', ttlMs: 600_000 })
    const [marker] = node.value('map').markers.entries
    expect(marker).toBeDefined()
    expect(chunksOf(node).some(({ buffer }) => buffer === marker?.value.buffer)).toBe(false)
  })

  it('are not kept by a checkpoint that waits for the disk', async () => {
    const node = ReplicaBench.ready('a')
    const keys = keysOf('k', 2_000)
    node.writeAll(keys.map((key) => put(key)))
    const checkpoint = node.replica.snapshot()
    const skipHead = (): void => {
      while (checkpoint?.next().value.kind !== 'held');
    }
    const firstChunks = (): WeakRef<object>[] =>
      chunksOf(node)
        .slice(1, 4)
        .map(({ buffer }) => new WeakRef(buffer))
    skipHead()
    const chunks = firstChunks()
    node.writeAll(keys.map((key) => put(key, 900)))
    expect(await survivorsOf(chunks)).toBe(0)
    expect(checkpoint?.next().done).toBe(false)
  })
})
