/**
 * The socket of a client, with its account in the connection budget.
 *
 * This file uses internals of Node.js sockets to stop reading, because `pause()` would read another 64 KiB for each
 * waiting client, and the HTTP server undoes it. On a runtime without these internals, reads have no backpressure, but
 * memory is still bounded. `test/transport/socket-internals.test.ts` fails if Node.js changes one of them.
 */

import { fstatSync } from 'node:fs'
import type { Socket } from 'node:net'
import { CONNECTION_BYTES, TLS_BYTES } from '../budget/budget-size.ts'
import type { ConnectionAccount, Wire } from '../budget/connection-account.ts'
import type { ConnectionBudget } from '../budget/connection-budget.ts'
import { nextTick } from '../platform/real-timers.ts'
import { hostAndPort } from './link-url.ts'
import { detachQueuedWrites } from './queued-writes.ts'
import { RECORD_BYTES, splitWrites } from './split-writes.ts'

/** The memory overhead of one queued buffer. It exceeds the payload if a client sends or receives tiny chunks. */
export const BUFFER_OBJECT_BYTES = 200
/**
 * Each part of a split write costs a turn of the event loop, so TLS clients get long parts while long-lived buffers use
 * less than `LONG_PARTS_SHARE` of the budget.
 */
const LONG_PART_BYTES = 256 * 1024
const LONG_PARTS_SHARE = 1 / 8

interface Internals {
  readonly _handle?: {
    readonly fd?: number
    /** Whether the stream wants to read. */
    readonly reading?: boolean
    /** Bytes passed to libuv, and the part of them that the kernel has not accepted yet. */
    readonly bytesWritten?: number
    readonly writeQueueSize?: number
    readStart?(): void
    readStop?(): void
  } | null
  /** The TCP socket below TLS. */
  readonly _parent?: (Socket & Internals) | null
  readonly _writableState?: { readonly bufferedRequestCount?: number }
}

export class MeteredSocket implements Wire {
  readonly remote: string
  readonly fixedBytes: number
  readonly account: ConnectionAccount
  /** The incomplete frame of a WebSocket. */
  frameBytes = 0
  /** The buffer that TLS retains after a long write, which has the size of one part. */
  stateBytes = 0
  readonly #socket: Socket & Internals
  readonly #isEncrypted: boolean
  #isStopped = false
  #inode: number | undefined

  constructor(socket: Socket, budget: ConnectionBudget) {
    const { remoteAddress = 'unknown', remotePort = 0 } = socket
    this.#socket = socket
    this.#isEncrypted = 'encrypted' in socket
    // A socket for both IPv4 and IPv6 shows 10.0.0.1 as ::ffff:10.0.0.1.
    this.remote = hostAndPort(remoteAddress.replace(/^::ffff:(?=[\d.]+$)/, ''), remotePort)
    this.fixedBytes = CONNECTION_BYTES + (this.#isEncrypted ? TLS_BYTES : 0)
    this.account = budget.open(this)
    socket.on('drain', () => this.account.update())
    socket.on('close', () => this.account.close())
    detachQueuedWrites(socket, () => this.#isBlocked)
    if (this.#isEncrypted) splitWrites(socket, () => this.#choosePartBytes(budget))
    if (socket.destroyed) this.account.close()
  }

  #choosePartBytes({ ledger }: ConnectionBudget): number {
    // Links to peers are not charged to the budget, so their writes are not split.
    if (this.account.isClosed) return Number.POSITIVE_INFINITY
    const hasRoom = ledger.stateBytes - ledger.admittedBytes < LONG_PARTS_SHARE * ledger.size.bytes
    this.stateBytes = Math.max(this.stateBytes, hasRoom ? LONG_PART_BYTES : RECORD_BYTES)
    return this.stateBytes
  }

  get inode(): number | undefined {
    const fd = this.#tcpSocket._handle?.fd ?? -1
    if (fd >= 0) this.#inode ??= fstatSync(fd).ino
    return this.#inode
  }

  get #tcpSocket(): Socket & Internals {
    return this.#socket._parent ?? this.#socket
  }

  get #isBlocked(): boolean {
    return this.#socket.writableLength > 0 && this.#tcpSocket._handle?.writeQueueSize !== 0
  }

  get arrivingBytes(): number {
    return this.frameBytes + this.#socket.readableLength
  }

  get unsentBytes(): number {
    const { writableLength, _writableState } = this.#socket
    if (writableLength === 0) return 0
    return writableLength + BUFFER_OBJECT_BYTES * (_writableState?.bufferedRequestCount ?? 0)
  }

  get receivedBytes(): number {
    return this.#socket.bytesRead
  }

  get sentBytes(): number {
    const socket = this.#socket
    const { bytesWritten, writeQueueSize } = this.#tcpSocket._handle ?? {}
    // The public figures change only when a whole write is complete, which may be many megabytes.
    if (bytesWritten === undefined || writeQueueSize === undefined) return socket.bytesWritten - socket.writableLength
    return bytesWritten - writeQueueSize
  }

  setReading(isReading: boolean): void {
    if (isReading && !this.#isStopped) return
    this.#isStopped = !isReading
    const handle = this.#socket._handle
    // A socket that was stopped with only a part of these internals would never read again.
    if (handle?.reading === undefined || handle.readStart === undefined) return
    if (!isReading) handle.readStop?.()
    else if (handle.reading) handle.readStart()
  }

  cut(): void {
    // After a reset, a TLS socket emits `close` synchronously, which must not happen in the middle of a request.
    if (this.#isEncrypted) nextTick(() => this.#reset())
    else this.#reset()
  }

  #reset(): void {
    const socket = this.#socket
    const tcpSocket = this.#tcpSocket
    // A reset frees the buffers of the kernel too. Node.js offers it only for an open socket without TLS.
    const isOpen = socket.writable && tcpSocket.writable
    if (isOpen && !('encrypted' in tcpSocket)) tcpSocket.resetAndDestroy()
    socket.destroy()
  }
}
