/**
 * Lets the clients of a program discover simulated nodes. A client accepts only WebSocket addresses, so it knows the
 * node at `sim://n1` as `ws://n1`.
 */

import type { Transport } from '../../src/core/ports.ts'
import { decodeNodeFrame, encodeNodeFrame } from '../../src/wire/client/codec.ts'
import { placeOf } from '../network/network.ts'

/** Wraps `transport`, and translates the addresses in each hello of a node. */
export function withClientAddresses(transport: Transport): Transport {
  return {
    dial: (address, events) =>
      transport.dial(address, {
        progressed: (next) => events.progressed?.(next),
        opened: () => events.opened(),
        frame: (bytes) => events.frame(translated(bytes)),
        drained: () => events.drained(),
        closed: (reason) => events.closed(reason),
      }),
  }
}

/** A node sends each hello in a frame of its own. */
function translated(frame: Uint8Array): Uint8Array {
  const [message] = decodeNodeFrame(frame)
  if (message?.kind !== 'hello') return frame
  return encodeNodeFrame({ ...message, addresses: message.addresses.map((address) => `ws://${placeOf(address)}`) })
}
