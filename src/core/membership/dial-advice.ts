/**
 * What an operator can do about a failed dial, for the log and for `hearsay doctor`. The status of a node has only the
 * text of a failure, so the advice is chosen by that text. Nothing but messages for people may depend on it.
 */

import {
  CLOCK_AHEAD,
  CLOCK_BEHIND,
  FOREIGN_TLS,
  INTERCEPTED,
  INVALID_PROOF,
  LACKS_SECRET,
  NO_KEYED_NODE,
  NODE_TLS_POLICY,
  OLDER_PEER,
  OPEN_NODE,
  OTHER_FOUNDERS,
  OTHER_SECRET,
  OWN_TLS_POLICY,
  PROTOCOL_ERROR,
  SILENT_NAME_SERVERS,
  UNVERIFIED,
  UPGRADE_FIRST,
} from './dial-reasons.ts'
import { NO_ROOM_FOR_MEMBER } from './member-table.ts'

export const ADVICE_ON_OTHER_CLUSTER =
  'remove the seed if it is wrong; to combine the data of both clusters permanently, start this node once with --merge; to discard its data and join that cluster, stop it and empty its data folder'

/** The first row applies of which the reason contains a text. The literal ones come from Node.js, ws and the links. */
const ADVICE: readonly (readonly [texts: readonly string[], advice: string])[] = [
  [[NO_ROOM_FOR_MEMBER], 'forget the members that will not return'],
  [['belongs to cluster'], 'correct the seed or the cluster name'],
  [[OTHER_FOUNDERS], ADVICE_ON_OTHER_CLUSTER],
  [[OLDER_PEER], UPGRADE_FIRST],
  [[OTHER_SECRET, LACKS_SECRET, OPEN_NODE], 'give both nodes the same secret'],
  [[CLOCK_BEHIND, CLOCK_AHEAD], 'synchronize the clocks of both machines'],
  [[INVALID_PROOF], 'compare the clocks and the settings of both nodes'],
  [
    [OWN_TLS_POLICY, NODE_TLS_POLICY],
    'allow TLS 1.2 (check --tls-min-v1.3, --tls-cipher-list and the OpenSSL configuration), or run 0.10.0 or later under Node.js on both sides',
  ],
  [
    [INTERCEPTED, UNVERIFIED],
    'exempt this address from the library that intercepts connections, such as a proxy agent or a mock',
  ],
  [[FOREIGN_TLS], 'check which server answers at that address, and its TLS policy; a TLS proxy needs a wss:// address'],
  [
    [NO_KEYED_NODE, 'EPROTO', 'Unexpected server response', 'Parse Error', PROTOCOL_ERROR],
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
