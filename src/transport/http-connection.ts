/**
 * Orders the requests of one HTTP connection and accounts for their memory. A pipelined request starts only when the
 * previous response has left the process. A read therefore sees the writes before it, and at most one response is
 * buffered for a client that does not read.
 */

import type { IncomingMessage, ServerResponse } from 'node:http'
import type { ConnectionAccount, Holder } from '../budget/connection-account.ts'
import type { StreamReader } from '../budget/stream-reader.ts'
import { nextTick } from '../platform/real-timers.ts'
import type { MeteredSocket } from './metered-socket.ts'

/** The memory overhead of a waiting request with its response, and that of one header. */
const REQUEST_BYTES = 2_048
const HEADER_BYTES = 32
/** Node.js reads up to this much of a body before anybody asks for it. */
const READ_AHEAD_BYTES = 128 * 1024

export class HttpConnection implements Holder, StreamReader {
  readonly protocol = 'http'
  readonly readsAhead = false
  readonly socket: MeteredSocket
  readonly account: ConnectionAccount
  /** The memory used by the state of a scan or watch. */
  stateBytes = 0
  /** How much of the current request's body has arrived. */
  bodyBytes = 0
  /**
   * The size of a complete body until its response is sent, or the space reserved for a response that is being built.
   */
  workingBytes = 0
  preparedBytes = 0
  onRoom: (() => void) | undefined
  onWritten: (() => void) | undefined
  #waitingBytes = 0
  /** The requests that lack their response, or the end of their body. */
  #unfinishedCount = 0
  /** The bytes that had arrived when the latest request finished. Any further byte begins another. */
  #finishedBytes = 0

  constructor(socket: MeteredSocket) {
    this.socket = socket
    this.account = socket.account
    this.account.holder = this
  }

  get arrivingBytes(): number {
    return this.bodyBytes + this.#waitingBytes
  }

  /** A prepared value exists as bytes and as text. */
  get unsentBytes(): number {
    return 2 * this.preparedBytes
  }

  get hasWaitingRequests(): boolean {
    return this.#waitingBytes > 0
  }

  /** Whether the connection only waits for its next request. */
  get isIdle(): boolean {
    return this.#unfinishedCount === 0 && this.socket.receivedBytes === this.#finishedBytes
  }

  resume(): void {
    this.onRoom?.()
  }

  /**
   * Calls `build` once the budget has capacity for a response of this size. Use it after the budget has refused that
   * size.
   */
  reserve(bytes: number, build: () => void): void {
    this.onRoom = () => {
      if (!this.account.hasRoomFor(bytes)) return
      this.onRoom = undefined
      this.workingBytes = bytes
      build()
    }
  }

  answerInOrder(request: IncomingMessage, response: ServerResponse, answer: () => void): void {
    this.#unfinishedCount++
    response.on('finish', () => this.#answered(request))
    if (response.socket !== null) {
      answer()
      return
    }
    const bytes = waitingBytesOf(request)
    this.#waitingBytes += bytes
    this.account.update()
    const begin = (): void => {
      this.#waitingBytes -= bytes
      this.account.update()
      if (request.socket.writable) answer()
    }
    // Node.js passes the socket on from one response to the next, and is not done with that when it emits the event.
    response.once('socket', () => nextTick(begin))
  }

  #answered(request: IncomingMessage): void {
    if (request.complete) this.#finished()
    else request.once('end', () => this.#finished())
    this.stateBytes = 0
    this.preparedBytes = 0
    this.onRoom = undefined
    this.onWritten = undefined
    this.account.update()
  }

  #finished(): void {
    this.#unfinishedCount--
    this.#finishedBytes = this.socket.receivedBytes
  }
}

function waitingBytesOf({ url = '', rawHeaders, headers }: IncomingMessage): number {
  const headerBytes = rawHeaders.reduce((bytes, { length }) => bytes + length + HEADER_BYTES, url.length)
  const bodyBytes =
    headers['transfer-encoding'] === undefined ? Number(headers['content-length'] ?? 0) : READ_AHEAD_BYTES
  return REQUEST_BYTES + headerBytes + Math.min(bodyBytes, READ_AHEAD_BYTES)
}
