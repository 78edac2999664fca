/**
 * The texts with which hearsay itself ends a dial. Released nodes send nothing but these texts in their close frames,
 * so they are part of the protocol, and `causeOfClose` is the only place that derives a cause from them.
 */

import { type DialCause, REFUSED, type RefusalCause } from '../ports.ts'
import { OLDEST_VERSION } from '../protocol/release.ts'
import { NO_ROOM_FOR_MEMBER } from './member-table.ts'

export const OTHER_SECRET = 'the node has another secret'
export const LACKS_SECRET = 'the cluster has a secret, and this node has none'
export const NO_KEYED_NODE = 'no node with a secret listens there'
/** A node without a secret answers a TLS handshake with an HTTP error, like any web server. */
export const PLAIN_ANSWER: string = `${NO_KEYED_NODE}: the answer is not TLS, as from a captive portal, a proxy or an open node`
export const FOREIGN_TLS: string = `${NO_KEYED_NODE}: another TLS server answers`
export const CLOCK_BEHIND = 'the clock of the dialling node is too far behind that of the other'
export const CLOCK_AHEAD = 'the clock of the dialling node is too far ahead of that of the other'
export const INVALID_PROOF = 'the proof of the dialling node is invalid'
export const OLDER_PEER: string = `it is older than ${OLDEST_VERSION}`
export const NEEDS_NEWER_PEERS: string = `this node needs peers of ${OLDEST_VERSION} or later`
export const UPGRADE_FIRST: string = `upgrade all nodes to ${OLDEST_VERSION} first`
export const SILENT_NAME_SERVERS = 'no answer from the name servers'

/** Begins the reason with which either side closes a link that carries invalid frames. */
export const PROTOCOL_ERROR = 'protocol error'

const REFUSALS: ReadonlyMap<string, RefusalCause> = new Map([
  [PLAIN_ANSWER, 'noKeyedNode'],
  [FOREIGN_TLS, 'noKeyedNode'],
  [LACKS_SECRET, 'lacksSecret'],
  [OTHER_SECRET, 'otherSecret'],
  [CLOCK_AHEAD, 'clockAhead'],
  [NO_ROOM_FOR_MEMBER, 'clusterFull'],
])

/** The cause of a dial that has ended with this reason, and for which the transport has no error code or status. */
export function causeOfClose(reason: string): DialCause {
  if (reason.startsWith(REFUSED))
    return { kind: 'refused', refusal: REFUSALS.get(reason.slice(REFUSED.length)) ?? 'other' }
  return { kind: reason.includes(PROTOCOL_ERROR) ? 'mismatch' : 'unreachable' }
}
