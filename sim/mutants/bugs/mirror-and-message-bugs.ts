/** Bugs in mirrors and in published messages. */

import type { Mutant } from './mutant.ts'

const MIRROR = 'src/client/store/live-mirror.ts'
const SUBSCRIPTIONS = 'src/client/connection/remote-messages.ts'
const HELD_MESSAGES = 'src/host/messages/held-messages.ts'

const BUGS: readonly Mutant[] = [
  {
    id: 'mirror-ignores-deletes',
    checker: 'I39',
    text: 'A mirror keeps the keys that are deleted, evicted or expired.',
    file: MIRROR,
    find: 'this.#sizes.delete(key);\n            this.#stage(key, LEFT_OUT);',
    replace: 'this.#sizes.delete(key);',
  },
  {
    id: 'mirror-stale-after-reset',
    checker: 'I39',
    text: 'After a reset, a mirror keeps the keys that the new state lacks.',
    file: MIRROR,
    find: 'if (!this.#sizes.has(key))',
    replace: 'if (false)',
  },
  {
    id: 'mirror-of-lagging-node',
    checker: 'I39',
    text: 'A mirror adopts the state of a node that lacks writes which the mirror has shown.',
    file: 'src/client/connection/session-guarantees.ts',
    find: 'if (this.#seen.isEmpty)',
    replace: 'if (true)',
  },
  {
    id: 'mirror-age-without-silence',
    checker: 'I39',
    text: 'The age of a mirror leaves out the time for which its connection was silent before it broke.',
    file: 'src/client/connection/pause-detector.ts',
    find: 'Math.min(lagSinceMs, this.#unconfirmedSinceMs ?? this.#heardMs)',
    replace: 'this.nowMs()',
  },
  {
    id: 'message-before-its-writes',
    checker: 'I40',
    text: 'A message does not list the writes that were visible before it.',
    file: 'src/host/messages/messages.ts',
    find: 'this.#api.recentWrites()',
    replace: '{ after: [] }',
  },
  {
    id: 'message-at-shutdown',
    checker: 'I40',
    text: 'A node that is stopping delivers the messages whose writes it lacks.',
    file: HELD_MESSAGES,
    find: "if (error?.code === 'ERR_CLOSED')",
    replace: "if (error?.code === 'ERR_CLOSED') error = undefined; if (false)",
  },
  {
    id: 'message-copied',
    checker: 'I40',
    text: 'A node delivers each copy of a message that the network has duplicated.',
    file: 'src/host/messages/signals.ts',
    find: 'number <= seen.highestDirect',
    replace: 'false',
  },
  {
    id: 'message-again-after-failover',
    checker: 'I40',
    text: 'A subscriber receives a message again if it reaches its next node late.',
    file: SUBSCRIPTIONS,
    find: 'if (mayBeRepeated(subscription, reply))',
    replace: 'if (false)',
  },
  {
    id: 'messages-without-gap',
    checker: 'I40',
    text: 'A subscriber is not told that it may have missed messages while it was disconnected.',
    file: SUBSCRIPTIONS,
    find: 'isGap || isBegun',
    replace: 'isGap',
  },
]

export const MIRROR_AND_MESSAGE_BUGS: readonly Mutant[] = BUGS.map((bug) => ({ ...bug, scenario: 'combined' }))
