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
export const FOREIGN_TLS: string = `${NO_KEYED_NODE}: another TLS server answers, or a node whose TLS policy excludes pre-shared keys`
export const OPEN_NODE: string = `${NO_KEYED_NODE}: the node is open to everybody`
export const OWN_TLS_POLICY =
  'the TLS policy of the dialling process excludes pre-shared keys over TLS 1.2, and TLS 1.3 does not work with this node'
export const NODE_TLS_POLICY = 'the TLS policy of the node excludes TLS 1.2, and TLS 1.3 does not work with this node'
export const INTERCEPTED =
  'a library in the dialling process has intercepted the connection, which has not used the secret'
export const UNVERIFIED =
  'a library in the dialling process has intercepted the connection, and has not verified the certificate'
export const CLOCK_BEHIND = 'the clock of the dialling node is too far behind that of the other'
export const CLOCK_AHEAD = 'the clock of the dialling node is too far ahead of that of the other'
export const INVALID_PROOF = 'the proof of the dialling node is invalid'
export const OLDER_PEER: string = `it is older than ${OLDEST_VERSION}`
export const NEEDS_NEWER_PEERS: string = `this node needs peers of ${OLDEST_VERSION} or later`
export const UPGRADE_FIRST: string = `upgrade all nodes to ${OLDEST_VERSION} first`
export const OTHER_FOUNDERS = 'another cluster with the same name runs there'
export const SILENT_NAME_SERVERS = 'no answer from the name servers'

/** Begins the reason with which either side closes a link that carries invalid frames. */
export const PROTOCOL_ERROR = 'protocol error'

const REFUSALS: ReadonlyMap<string, RefusalCause> = new Map([
  [PLAIN_ANSWER, 'noKeyedNode'],
  [FOREIGN_TLS, 'noKeyedNode'],
  [OPEN_NODE, 'noKeyedNode'],
  [OWN_TLS_POLICY, 'noKeyedNode'],
  [NODE_TLS_POLICY, 'noKeyedNode'],
  [INTERCEPTED, 'noKeyedNode'],
  [UNVERIFIED, 'noKeyedNode'],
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
