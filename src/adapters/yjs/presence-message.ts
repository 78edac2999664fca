/**
 * A message of the awareness: an update of y-protocols with the state of one client. One further byte may follow, with the
 * interval of the sender's heartbeats. y-protocols ignores that byte, so released providers read the message too.
 */

import { type Awareness, encodeAwarenessUpdate } from 'y-protocols/awareness'

const INTERVAL_UNIT_MS = 100

export interface PresenceMessage {
  readonly client: number
  readonly clock: number
  /** `undefined`: the sender makes no heartbeats. */
  readonly intervalMs: number | undefined
}

/** `intervalMs`: at most 25,500. */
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
      if (byte < 128) return integer
    }
    throw new RangeError('the message ends inside a number')
  }
  if (readInteger() !== 1) throw new RangeError('the message must have the state of one client')
  const client = readInteger()
  const clock = readInteger()
  const stateBytes = readInteger()
  // A state that is no JSON would otherwise fail where the listeners of the application run.
  JSON.parse(new TextDecoder().decode(message.subarray(offset, offset + stateBytes)))
  const units = message[offset + stateBytes]
  return { client, clock, intervalMs: units === undefined ? undefined : units * INTERVAL_UNIT_MS }
}
