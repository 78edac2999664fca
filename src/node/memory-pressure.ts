/**
 * Compares the measured memory of the process with its container, and bounds what no counter of the node covers: garbage,
 * socket buffers, and memory that the allocator keeps. Whatever the store does not need is lent to clients.
 */

import type { ConnectionBudget } from '../budget/connection-budget.ts'
import type { Logger } from '../core/ports.ts'
import type { MemoryReport } from '../core/protocol/report.ts'
import { size } from '../diagnosis/words.ts'
import type { BufferGarbage } from '../platform/buffer-garbage.ts'
import { memoryBounds } from '../platform/memory.ts'
import type { SocketBuffers } from '../platform/socket-buffers.ts'
import { bytesForConnections, footprintBytes, plentifulBytes, queueUnitBytes } from './container-fit.ts'
import type { MemoryBackstop } from './memory-backstop.ts'

/** The free memory below which the process is crowded, tight or critical, in queue units. */
const CROWDED_UNITS = 10
const TIGHT_UNITS = 6
const CRITICAL_UNITS = 3
/** Below this, garbage is collected in pauses. They cost throughput, which a node that catches up needs. */
const PAUSING_UNITS = 4
/** Garbage may take this share of the memory that a full store would leave free. */
const GARBAGE_SHARE = 1 / 8
/** The pause after a search that found the socket buffers to belong to peers or to an application. */
const SOCKET_SEARCH_PAUSE_MS = 1_000
/** Socket buffers are assumed to grow no faster than this while clients have traffic. */
const SOCKET_BYTES_PER_MS = 2 * 2 ** 20
const QUIET_SOCKET_INTERVAL_MS = 1_000
/** Eviction and compaction get this time to follow a lowered limit. */
const LOWERING_PAUSE_MS = 5_000

export interface PressureParts {
  availableBytes(): number
  residentBytes(): number | undefined
  readonly host: {
    readonly memory: Pick<MemoryReport, 'usedBytes' | 'transferBytes' | 'ownLimitBytes'>
    readonly isRunning: boolean
    setCrowded(isCrowded: boolean): void
    setMemoryLimit(bytes: number, options: { readonly isTemporary: true }): void
  }
  readonly budget: ConnectionBudget
  readonly garbage: Pick<BufferGarbage, 'limitTo' | 'freeReleasedChunks'>
  readonly sockets: SocketBuffers
  /** No application shares the heap with the node. */
  readonly ownsProcess: boolean
  /** There is none under Bun, or in an embedded node, whose heap belongs to the application. */
  readonly backstop: Pick<MemoryBackstop, 'check'> | undefined
  readonly logger: Pick<Logger, 'info' | 'warn'>
}

export class MemoryPressure {
  readonly #parts: PressureParts
  #socketCharge = { bytes: 0, atMs: Number.NEGATIVE_INFINITY }
  #nextSocketSearchMs = Number.NEGATIVE_INFINITY
  /** What clients have borrowed, and the process has not returned to the system since. */
  #unreturnedBytes = 0
  /** The resident memory beside the entries, before clients began to borrow. */
  #usualOverheadBytes = 0
  #lowered: { readonly fromBytes: number; readonly toBytes: number; readonly atMs: number } | undefined

  constructor(parts: PressureParts) {
    this.#parts = parts
  }

  get #unitBytes(): number {
    return queueUnitBytes(this.#parts.availableBytes())
  }

  /**
   * Frees garbage and socket buffers, and runs the backstop. It does not step the host, so it may be called in the middle
   * of a request.
   */
  relieve(nowMs: number, hasTraffic = true): void {
    const residentBytes = this.#parts.residentBytes()
    const socketBytes = this.#measureSocketsIfDue(nowMs, residentBytes, hasTraffic)
    const freeBytes = this.#freeBytesBeside(socketBytes, residentBytes)
    if (!this.#leavesGarbageAlone(freeBytes)) this.#limitGarbage(freeBytes)
    if (this.#isCritical(freeBytes) && socketBytes > this.#unitBytes) this.#freeSockets(freeBytes, nowMs)
    this.#parts.backstop?.check(this.#isCritical(freeBytes))
  }

  /** Beside a small store, the garbage is the application's, and matters only once the process is crowded. */
  #leavesGarbageAlone(freeBytes: number): boolean {
    const { availableBytes, host, ownsProcess } = this.#parts
    if (freeBytes >= plentifulBytes(availableBytes())) return true
    const { usedBytes, transferBytes } = host.memory
    const isMinorGuest = !ownsProcess && usedBytes + transferBytes < this.#unitBytes
    return isMinorGuest && freeBytes >= CROWDED_UNITS * this.#unitBytes
  }

  #limitGarbage(freeBytes: number): void {
    const { availableBytes, host, garbage } = this.#parts
    const { usedBytes, transferBytes, ownLimitBytes = Number.POSITIVE_INFINITY } = host.memory
    const limitBytes = Math.min(ownLimitBytes, memoryBounds(undefined, availableBytes()).memoryBytesMax)
    const growthBytes = Math.max(0, footprintBytes(limitBytes, limitBytes) - usedBytes - transferBytes)
    const garbageBytesMax = Math.max(this.#unitBytes, GARBAGE_SHARE * (freeBytes - growthBytes))
    garbage.limitTo(garbageBytesMax, freeBytes < PAUSING_UNITS * this.#unitBytes)
  }

  /** Frees released chunks if the next one would bring the process close to its limit. It does not touch the host. */
  readonly makeRoomForChunk = (): void => {
    const isShort = this.#freeBytesBeside(0) - this.#unitBytes < PAUSING_UNITS * this.#unitBytes
    if (isShort) this.#parts.garbage.freeReleasedChunks()
  }

  /** Divides the memory between the store and the clients. */
  rebalance(nowMs: number): void {
    const { availableBytes, host, budget } = this.#parts
    const { usedBytes, transferBytes, ownLimitBytes = Number.POSITIVE_INFINITY } = host.memory
    const freeBytes = this.#freeBytesBeside(0)
    const storeBytes = footprintBytes(usedBytes + transferBytes, ownLimitBytes)
    const isTight = freeBytes < TIGHT_UNITS * this.#unitBytes
    this.#trackBorrowing(usedBytes + transferBytes)
    budget.offer(bytesForConnections(availableBytes(), storeBytes), isTight)
    host.setCrowded(freeBytes < CROWDED_UNITS * this.#unitBytes)
    // A limit that an operator has set meanwhile stays.
    if (this.#lowered?.toBytes !== ownLimitBytes) this.#lowered = undefined
    if (!host.isRunning) return
    if (this.#isCritical(freeBytes)) this.#lowerLimit(usedBytes, ownLimitBytes, nowMs)
    else if (!isTight) this.#restoreLimit()
  }

  /** Without a measurement the process counts as tight, which disconnects nobody. */
  #freeBytesBeside(socketBytes: number, residentBytes = this.#parts.residentBytes()): number {
    if (residentBytes === undefined) return PAUSING_UNITS * this.#unitBytes
    return this.#parts.availableBytes() - residentBytes - socketBytes
  }

  /** The measurement contends for a kernel lock, so it is repeated only once sockets could have used up their room. */
  #measureSocketsIfDue(nowMs: number, residentBytes: number | undefined, hasTraffic: boolean): number {
    const { bytes, atMs } = this.#socketCharge
    const marginBytes = this.#freeBytesBeside(bytes, residentBytes) - CRITICAL_UNITS * this.#unitBytes
    const mayBeCritical = (nowMs - atMs) * SOCKET_BYTES_PER_MS >= marginBytes
    const mayHaveChanged = hasTraffic || bytes > this.#unitBytes || nowMs - atMs >= QUIET_SOCKET_INTERVAL_MS
    if (mayBeCritical && mayHaveChanged) this.#socketCharge = { bytes: this.#parts.sockets.chargedBytes(), atMs: nowMs }
    return this.#socketCharge.bytes
  }

  /** Former clients are not blamed for memory that the process began to use after they had left. */
  #trackBorrowing(entryBytes: number): void {
    const residentBytes = this.#parts.residentBytes()
    if (residentBytes === undefined) return
    const { borrowedBytes } = this.#parts.budget.ledger
    const overheadBytes = residentBytes - entryBytes
    const retainedBytes = Math.min(this.#unreturnedBytes, overheadBytes - this.#usualOverheadBytes)
    this.#unreturnedBytes = Math.max(borrowedBytes, retainedBytes)
    const isUsual = this.#unreturnedBytes === 0 || overheadBytes < this.#usualOverheadBytes
    if (isUsual) this.#usualOverheadBytes = overheadBytes
  }

  #isCritical(freeBytes: number): boolean {
    return freeBytes < CRITICAL_UNITS * this.#unitBytes
  }

  #freeSockets(freeBytes: number, nowMs: number): void {
    if (nowMs < this.#nextSocketSearchMs) return
    const { budget, sockets } = this.#parts
    const missingBytes = TIGHT_UNITS * this.#unitBytes - freeBytes
    const freedBytes = budget.freeSocketBuffers(sockets.queuedBytes(), missingBytes, this.#unitBytes / 2)
    if (freedBytes === 0) this.#nextSocketSearchMs = nowMs + SOCKET_SEARCH_PAUSE_MS
  }

  /**
   * Lowers the limit, because `malloc` may retain the memory of closed connections. The smallest limit applies to the
   * whole cluster, so the reduction never exceeds what connections have borrowed and not returned.
   */
  #lowerLimit(usedBytes: number, limitBytes: number, nowMs: number): void {
    const { fromBytes = limitBytes, atMs = Number.NEGATIVE_INFINITY } = this.#lowered ?? {}
    const toBytes = Math.ceil(Math.max(usedBytes, fromBytes - this.#unreturnedBytes, this.#unitBytes))
    if (toBytes >= limitBytes || nowMs - atMs < LOWERING_PAUSE_MS) return
    this.#lowered = { fromBytes, toBytes, atMs: nowMs }
    this.#parts.host.setMemoryLimit(toBytes, { isTemporary: true })
    this.#parts.logger.warn(
      { memoryLimit: size(toBytes), configured: size(fromBytes) },
      'Lowered the memory limit, because client connections have used up the memory of the process. The smallest limit applies to the whole cluster. Give this node more memory, or restart it',
    )
  }

  #restoreLimit(): void {
    if (this.#lowered === undefined) return
    const { fromBytes } = this.#lowered
    this.#lowered = undefined
    this.#parts.host.setMemoryLimit(fromBytes, { isTemporary: true })
    this.#parts.logger.info({ memoryLimit: size(fromBytes) }, 'The configured memory limit applies again')
  }
}
