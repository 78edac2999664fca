/** Bugs in relaying. They need nodes that cannot dial each other. */

import type { Mutant } from './mutant.ts'

const ROUTES = 'src/core/relay/routes.ts'
const ENVELOPES = 'src/core/relay/envelopes.ts'

export const RELAY_BUGS: readonly Mutant[] = [
  {
    id: 'relay-only-by-option',
    rule: 'links',
    checker: 'I47',
    scenario: 'sites',
    text: 'A node without the option dialOnly never asks for a relay.',
    file: ROUTES,
    find: 'unlinked.size > 0 || isDialOnly',
    replace: 'isDialOnly',
  },
  {
    id: 'relay-of-least-reach',
    rule: 'choose',
    checker: 'I45',
    scenario: 'sites',
    text: 'A node chooses the peer with the fewest useful links as its relay.',
    file: ROUTES,
    find: 'other.reached.length - one.reached.length',
    replace: 'one.reached.length - other.reached.length',
  },
  {
    id: 'relay-without-news',
    rule: 'news',
    checker: 'I37',
    scenario: 'chain',
    text: 'A relay does not send the updates about other members.',
    file: 'src/core/membership/heartbeat-sender.ts',
    find: 'sequence % NEWS_EVERY === 0',
    replace: 'false',
  },
  {
    id: 'relayed-clock-unchecked',
    rule: 'recheck',
    checker: 'I47',
    scenario: 'sites',
    text: 'A node never probes a relayed member, so a clock that was set back keeps its staleness too high.',
    file: 'src/core/membership/failure-detector.ts',
    find: 'late.length === 0',
    replace: 'true',
  },
  {
    id: 'relay-keeps-pushes',
    rule: 'forward',
    checker: 'I47',
    scenario: 'chain',
    text: 'A relay does not forward pushes.',
    file: 'src/core/broadcast/broadcast.ts',
    find: 'routes.served.size === 0',
    replace: 'true',
  },
  {
    id: 'relay-doubles-pushes',
    rule: 'forward',
    checker: 'I17',
    scenario: 'sites',
    text: 'A relay also forwards pushes to nodes that have a link to their author.',
    file: 'src/core/broadcast/broadcast.ts',
    find: ' && !routes.mayHaveLink(peer, author)',
    replace: '',
  },
  {
    id: 'envelope-dropped',
    rule: 'envelope',
    checker: 'I29',
    scenario: 'sites',
    text: 'A relay drops envelopes.',
    file: ENVELOPES,
    find: 'this.#passOn(envelope);',
    replace: '',
  },
  {
    id: 'envelope-of-ended-run',
    rule: 'current',
    checker: 'I47',
    scenario: 'late-envelopes',
    text: 'A node answers the envelope of a run that has ended.',
    file: 'src/core/replica.ts',
    find: '!this.members.isCurrent(heartbeat.origin)',
    replace: 'false',
  },
]
