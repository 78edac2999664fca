/** Lets the budget measure a link that has no socket, as in the simulator. Such a link cannot stop reading. */

import { CONNECTION_BYTES } from '../budget/budget-size.ts'
import type { Wire } from '../budget/connection-account.ts'
import type { Link } from '../core/ports.ts'

export function linkWire(link: Link): Wire {
  return {
    remote: link.remote,
    fixedBytes: CONNECTION_BYTES,
    arrivingBytes: 0,
    get unsentBytes() {
      return link.queuedBytes
    },
    get receivedBytes() {
      return link.receivedBytes
    },
    // Only changes of this figure matter.
    get sentBytes() {
      return -link.queuedBytes
    },
    setReading: () => {},
    cut: () => link.close('the client holds too much memory'),
  }
}
