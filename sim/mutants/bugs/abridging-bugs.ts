/** Planted bugs in the abridged lists of an old cluster. */

import type { Mutant } from './mutant.ts'

export const ABRIDGING_BUGS: readonly Mutant[] = [
  {
    id: 'explained-without-proof',
    checker: 'I51',
    text: 'A node accepts an abridged list although undoing its changes has not led to the same hash.',
    scenario: 'old-clusters',
    file: 'src/core/model/change-journal.ts',
    find: 'rest.equals(wanted) ? undone : undefined',
    replace: 'undone',
  },
  {
    id: 'undone-runs-omitted',
    checker: 'I51',
    text: 'A responder finds the runs that the requester has missed, but leaves them out of its answer.',
    scenario: 'old-clusters',
    file: 'src/core/state/coverage.ts',
    find: '[...sent, ...behind]',
    replace: 'sent',
  },
  {
    id: 'pull-never-widened',
    checker: 'I3',
    text: 'A requester whose abridged vector was refused names no further runs.',
    scenario: 'old-clusters',
    file: 'src/core/sync/own-exchanges.ts',
    find: 'this.#claims.widen(from);',
    replace: 'this.queue.dequeue(from);',
  },
  {
    id: 'forgotten-suffix-omitted',
    checker: 'I51',
    text: 'A node answers an abridged list of forgotten runs without those that it has forgotten since.',
    scenario: 'old-clusters',
    file: 'src/core/membership/forgotten-runs.ts',
    find: '[...behind.keys(), ...outdated]',
    replace: 'outdated',
  },
  {
    id: 'rest-of-query-ignored',
    checker: 'I51',
    text: 'A node confirms an abridged query as soon as it has the named writes.',
    scenario: 'old-clusters',
    file: 'src/core/writes/durability-queries.ts',
    find: 'if (this.#isRestDurable(query))',
    replace: 'if (true)',
  },
  {
    id: 'rest-of-message-ignored',
    checker: 'I40',
    text: 'A node delivers a message as soon as it has the writes that its abridged list names.',
    scenario: 'old-clusters',
    file: 'src/host/messages/recent-writes.ts',
    find: 'restHash === undefined ||',
    replace: 'true ||',
  },
]
