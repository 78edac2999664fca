/**
 * An awareness message is a y-protocols update with the state of one client, optionally followed by one byte with the
 * sender's heartbeat interval. y-protocols ignores that byte, so providers of earlier releases can read the message
 * too.
 */

import { type Awareness, encodeAwarenessUpdate } from 'y-protocols/awareness'

const INTERVAL_UNIT_MS = 100

export interface PresenceMessage {
  readonly client: number
  readonly clock: number
  /** `undefined` if the sender sends no heartbeats. */
  readonly intervalMs: number | undefined
}

/** `intervalMs` must be at most 25,500. */
export function encodeState(awareness: Awareness, intervalMs: number | undefined): Uint8Array {
  const update = encodeAwarenessUpdate(awareness, [awareness.clientID])
  if (intervalMs === undefined) return update
  const message = new Uint8Array(update.length + 1)
  message.set(update)
  message[update.length] = Math.ceil(intervalMs / INTERVAL_UNIT_MS)
  return message
}

/** Removes the client at the receivers, and leaves its local state as it is. */
export function encodeGoodbye(awareness: Awareness): Uint8Array {
  return encodeAwarenessUpdate(awareness, [awareness.clientID], new Map())
}

/** Throws if the bytes are not such a message. */
export function decodeMessage(message: Uint8Array): PresenceMessage {
  let offset = 0
  const readInteger = (): number => {
    let integer = 0
    for (let weight = 1; offset < message.length; weight *= 128) {
      const byte = message[offset] ?? 0
      offset++
      integer += (byte % 128) * weight
      if (!Number.isSafeInteger(integer)) throw new RangeError('a number of the message is too large')
      if (byte < 128) return integer
    }
    throw new RangeError('the message ends inside a number')
  }
  if (readInteger() !== 1) throw new RangeError('the message must have the state of one client')
  const client = readInteger()
  const clock = readInteger()
  const stateBytes = readInteger()
  if (offset + stateBytes > message.length) throw new RangeError('the message ends inside the state')
  // Validate as strictly as y-protocols. A later failure would be blamed on the application's listeners.
  JSON.parse(
    new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(message.subarray(offset, offset + stateBytes)),
  )
  const units = message[offset + stateBytes]
  return { client, clock, intervalMs: units === undefined ? undefined : units * INTERVAL_UNIT_MS }
}
