/** Bugs in deleting, listing and limiting the saved states of leases. Each breaks a rule of `src/core/election/README.md`. */

import type { Mutant } from './mutant.ts'

const STATES = { checker: 'I28', scenario: 'lease-states' } as const
const VOTER = 'src/core/election/leases/voter.ts'
const LISTING = 'src/core/election/leases/state-listing.ts'
const SWEEPER = 'src/core/election/changes/sweeper.ts'

export const STATE_BUGS: readonly Mutant[] = [
  {
    ...STATES,
    id: 'tombstone-dropped-at-release',
    rule: 'tombstone',
    text: 'A voter forgets a deleted state as soon as the lease is released.',
    file: VOTER,
    find: 'lease.untilMs = NEVER;',
    replace: 'lease.untilMs = NEVER; if (isTombstone(lease.state?.value)) this.#setState(name, undefined);',
  },
  {
    ...STATES,
    id: 'tombstones-swept-before-merge',
    rule: 'sweep',
    text: 'A reconfiguration discards the tombstones of each snapshot before it merges them.',
    file: 'src/core/election/changes/reconfiguration.ts',
    find: 'mergeSnapshots(snapshots, ',
    replace: 'mergeSnapshots(snapshots.map((one) => withoutTombstones(one, step.goal.swept)), ',
    also: [
      {
        file: 'src/core/election/changes/reconfiguration.ts',
        find: 'voters.names.length), step.goal.swept)',
        replace: 'voters.names.length), undefined)',
      },
      {
        file: 'src/core/election/base/promises.ts',
        find: '!isNewer(lease.state, tombstone)',
        replace: 'lease.state.number === tombstone.number',
      },
    ],
  },
  {
    ...STATES,
    id: 'tombstones-kept',
    rule: 'sweep',
    text: 'The voters never discard a tombstone.',
    file: SWEEPER,
    find: 'swept: mark.tombstones',
    replace: 'swept: undefined',
  },
  {
    ...STATES,
    id: 'young-tombstone-swept',
    rule: 'aged',
    text: 'The voters discard a tombstone while a candidate of an earlier holder may still renew.',
    file: SWEEPER,
    find: 'monoMs + AGE_MS',
    replace: 'monoMs',
  },
  {
    ...STATES,
    id: 'swept-number-forgotten',
    rule: 'floor',
    text: 'A sweep discards the number of a name without raising the floor.',
    file: 'src/core/election/base/promises.ts',
    find: 'floor = Math.max(floor, lease.number);',
    replace: '',
  },
  {
    ...STATES,
    id: 'late-state-accepted',
    rule: 'late',
    text: 'A voter without a state accepts one that was saved under a lower number.',
    file: VOTER,
    find: 'lease.state === undefined && state.number < lease.number',
    replace: 'false',
  },
  {
    ...STATES,
    id: 'listing-of-one-voter',
    rule: 'listing',
    text: 'A listing ends with the first answer.',
    file: LISTING,
    find: 'valid.length >= this.#ports.voters.quorumSize',
    replace: 'valid.length >= 1',
  },
  {
    ...STATES,
    id: 'states-count-as-locks',
    rule: 'names',
    text: 'Names with saved state count against the leases in use.',
    file: VOTER,
    find: 'names - storedCount(this.#usage)',
    replace: 'names',
  },
  {
    ...STATES,
    id: 'save-without-room',
    rule: 'room',
    text: 'A node sends a save although the voters have no room for it.',
    file: 'src/core/election/leases/state-room.ts',
    find: 'votersWithRoom >= this.#ports.voters.quorumSize',
    replace: 'true',
  },
]
