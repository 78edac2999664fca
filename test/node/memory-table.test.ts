/** The manual's table of everything that uses memory follows from the constants of the code, and fits the container. */

import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { connectionBudgetBytes } from '../../src/budget/budget-size.ts'
import { TRANSFER_SHARE } from '../../src/core/memory/memory-guard.ts'
import { REPLICA_DEFAULTS } from '../../src/core/replica-options.ts'
import { largeChunkBytes } from '../../src/core/store/table/chunks.ts'
import { deadShareMaxAt } from '../../src/core/store/table/dead-space.ts'
import { IDEMPOTENCY_KEY_BYTES_MAX } from '../../src/core/writes/idempotency-keys.ts'
import { HOST_DEFAULTS } from '../../src/host/host-options.ts'
import { LINK_DEFAULTS } from '../../src/host/links/peer-links.ts'
import {
  bytesForConnections,
  cacheBytesEach,
  footprintBytes,
  queueLimits,
  queueUnitBytes,
  runtimeBytes,
} from '../../src/node/container-fit.ts'
import { memoryBounds } from '../../src/platform/memory.ts'

const MIB = 2 ** 20
const CLIENTS = 'client connections, and calls that wait for other members'

/** The size of the store's buffers with their dead space, in multiples of the limit. */
function withDeadSpace(fullness: number): number {
  return fullness / (1 - deadShareMaxAt(fullness))
}

function boundsIn(availableBytes: number): Record<string, number> {
  const { memoryBytesMax: limit, memoryCeilingBytes } = memoryBounds(undefined, availableBytes)
  const ceiling = Math.max(memoryCeilingBytes, (1 + TRANSFER_SHARE) * limit)
  const { valueBytesMax } = HOST_DEFAULTS
  const queues = queueLimits(availableBytes)
  const bounds = {
    entries: limit,
    'transfers, and replicated entries above the limit': ceiling - limit,
    'overwritten entries': limit * withDeadSpace(ceiling / limit) - ceiling,
    compaction: 2 * largeChunkBytes(ceiling),
    [CLIENTS]: connectionBudgetBytes(limit, valueBytesMax),
    'links to members': LINK_DEFAULTS.pushQueueBytesMax + REPLICA_DEFAULTS.pieceWindow * valueBytesMax,
    'the queue of the log': queues.logQueueBytesMax,
    'snapshots of scans': queues.scanSnapshotBytesMax,
    'writes that wait for a backup': queues.backupQueueBytesMax,
    'messages that wait for earlier writes': queues.heldMessageBytesMax,
    'unused buffers': queueUnitBytes(availableBytes),
    'recent deletes, for watches that resume': cacheBytesEach(0),
    'JSON that watchers of merged values share': cacheBytesEach(0),
    'records of writes, to recognize retries': cacheBytesEach(0) + IDEMPOTENCY_KEY_BYTES_MAX,
    'Node.js and the rest of its heap': runtimeBytes(availableBytes),
  }
  return { ...bounds, '**sum**': Object.values(bounds).reduce((sum, bytes) => sum + bytes) }
}

function documentedColumn(heading: string): (readonly [use: string, miB: number])[] {
  const page = readFileSync(new URL('../../docs/memory.md', import.meta.url), 'utf8')
  const [table = ''] = /^\| use \| bound \|.*(\r?\n\|.*)+/m.exec(page) ?? []
  const [head = [], , ...rows] = table.split('\n').map((line) => line.split('|').map((cell) => cell.trim()))
  return rows.map((cells) => [cells[1] ?? '', Number(cells[head.indexOf(heading)]?.replace(',', ''))])
}

it.each([
  ['384 MiB', 384],
  ['1 GiB', 1_024],
  ['4 GiB', 4_096],
])('the manual lists the bounds of the code for %s', (heading, miB) => {
  const bounds = Object.entries(boundsIn(miB * MIB))
  expect(documentedColumn(heading)).toEqual(bounds.map(([use, bytes]) => [use, Math.round(bytes / MIB)]))
})

it('the sum fits into every container from 384 MiB on', () => {
  for (let bytes = 384 * MIB; bytes < 2 ** 40; bytes = Math.ceil(1.01 * bytes))
    expect(boundsIn(bytes)['**sum**']).toBeLessThanOrEqual(bytes)
})

it('clients are offered no memory that the store may take', () => {
  for (let fullness = 0; fullness < 1 + TRANSFER_SHARE; fullness += 1 / 256)
    expect(footprintBytes(fullness, 1)).toBeGreaterThanOrEqual(withDeadSpace(fullness))
})

it('clients are offered what the other rows leave', () => {
  const { entries = 0, [CLIENTS]: connections = 0, '**sum**': sum = 0 } = boundsIn(384 * MIB)
  const storeBytes = entries * withDeadSpace(1 + TRANSFER_SHARE)
  expect(bytesForConnections(384 * MIB, storeBytes)).toBeCloseTo(384 * MIB - sum + connections)
})

it('a store with its dead space is largest at the ceiling', () => {
  for (let fullness = 0; fullness < 1 + TRANSFER_SHARE; fullness += 1 / 256)
    expect(withDeadSpace(fullness)).toBeLessThan(withDeadSpace(1 + TRANSFER_SHARE))
})
