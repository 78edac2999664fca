/**
 * Charges a partly received WebSocket frame to the connection budget. The package ws buffers it without reporting its
 * size.
 */

import type { Socket } from 'node:net'
import type { WebSocket } from 'ws'
import type { ConnectionBudget } from '../budget/connection-budget.ts'
import { BUFFER_OBJECT_BYTES, type MeteredSocket } from './metered-socket.ts'

/**
 * A control frame in a longer read stays charged, because a fragment in the same read may keep the whole buffer alive.
 */
const CONTROL_READ_BYTES_MAX = 256

/** Call this before any other listener of `ws` is added, or a frame would be charged twice while it is served. */
export function meterFrames(socket: Socket, ws: WebSocket, metered: MeteredSocket, budget: ConnectionBudget): void {
  const { account } = metered
  const bytesMax = sizeOnWire(budget.frameBytesMax)
  let bytes = 0
  let reads = 0
  let lastReadBytes = 0
  const charge = (): void => {
    metered.frameBytes = bytes === 0 ? 0 : bytes + BUFFER_OBJECT_BYTES * reads
  }
  socket.prependListener('data', ({ length }: Buffer) => {
    lastReadBytes = length
    bytes += length
    reads++
  })
  ws.on('message', ({ length }: Buffer) => {
    // Any bytes left after a complete message arrived with the last read.
    bytes = Math.max(0, Math.min(bytes - sizeOnWire(length), lastReadBytes))
    reads = 0
    charge()
  })
  const controlFrame = ({ length }: Buffer): void => {
    if (lastReadBytes <= CONTROL_READ_BYTES_MAX) bytes = Math.max(0, bytes - sizeOnWire(length))
    if (bytes === 0) reads = 0
  }
  ws.on('ping', controlFrame)
  ws.on('pong', controlFrame)
  socket.on('data', () => {
    charge()
    account.update()
    if (bytes > bytesMax) budget.disconnect(account, 'overflow')
  })
}

/** A masked frame with its header (RFC 6455, 5.2). */
function sizeOnWire(payloadBytes: number): number {
  if (payloadBytes < 126) return payloadBytes + 6
  return payloadBytes + (payloadBytes < 65_536 ? 8 : 14)
}
