/** Why a dial is refused, and what an operator can do about a failed one. The log and `hearsay doctor` share this advice. */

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
/** Versions before 0.7.0 answer every invalid proof with `LACKS_SECRET`. */
export const UNEXPLAINED_PROOF: string = `${INVALID_PROOF}: the clocks, secrets or cluster names differ`
export const SILENT_NAME_SERVERS = 'no answer from the name servers'

/** The first row applies of which the reason contains a text. The literal ones come from Node.js, ws and the links. */
const ADVICE: readonly (readonly [texts: readonly string[], advice: string])[] = [
  [[NO_ROOM_FOR_MEMBER], 'forget the members that will not return'],
  [['belongs to cluster'], 'correct the seed or the cluster name'],
  [['older version', 'newer version'], 'upgrade the older node'],
  [[OTHER_SECRET, LACKS_SECRET], 'give both nodes the same secret'],
  [[CLOCK_BEHIND, CLOCK_AHEAD], 'synchronize the clocks of both machines'],
  [[INVALID_PROOF], 'compare the clocks and the settings of both nodes'],
  [[FOREIGN_TLS], 'check which server answers at that address; a TLS proxy needs a wss:// seed'],
  [
    [NO_KEYED_NODE, 'EPROTO', 'Unexpected server response', 'Parse Error', 'protocol error'],
    'check which server answers at that address, and its settings; the line may be down',
  ],
  [['certificate'], 'check the certificate at that address, and the clock of this machine'],
  [['ENOTFOUND', 'EAI_AGAIN', SILENT_NAME_SERVERS], 'check the host name, and the name servers of this machine'],
]

/** Returns `undefined` if the reason says no more than that the other side is down or out of reach. */
export function adviceOnDial(reason: string): string | undefined {
  return ADVICE.find(([texts]) => texts.some((text) => reason.includes(text)))?.[1]
}

/** A later version may refuse a link for a reason that this one does not know. */
export function adviceOnRefusal(reason: string): string {
  return adviceOnDial(reason) ?? 'compare the settings of both nodes'
}
