/** Planted bugs in the conditions that spare an earlier release the messages that it does not know. */

import type { Mutant } from './mutant.ts'

const withOlderPeers = { checker: 'I54', scenario: 'older-peers' } as const

export const OLDER_PEER_BUGS: readonly Mutant[] = [
  {
    id: 'stop-announced-to-older-peer',
    ...withOlderPeers,
    text: 'A node announces its shutdown to peers that do not know that message.',
    file: 'src/core/lifecycle/shutdown.ts',
    find: "peers.filter((peer) => featureSupport.has(peer, 'stopping'))",
    replace: 'peers',
  },
  {
    id: 'envelope-passed-to-older-peer',
    ...withOlderPeers,
    text: 'A relay passes an envelope on to a shop that cannot open it.',
    file: 'src/core/relay/envelopes.ts',
    find: "!linked.has(name) || !featureSupport.has(name, 'relay')",
    replace: '!linked.has(name)',
  },
]
