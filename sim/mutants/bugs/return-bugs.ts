/** Bugs with which a node that returns from a partition changes the data or the members of the others. */

import type { Mutant } from './mutant.ts'

const FORGETTING = 'src/core/membership/forgetting.ts'
const OUTAGES = 'overlapping-outages'

export const RETURN_BUGS: readonly Mutant[] = [
  {
    id: 'missed-not-spared',
    checker: 'I7',
    scenario: OUTAGES,
    text: 'A node that is cut off collects expired values that the members which it misses have renewed.',
    rule: 'missed',
    file: 'src/core/garbage/garbage.ts',
    find: 'this.backlog.stableCollection(stableFloor)',
    replace: '{ floor: stableFloor, cuts: [], slack: 0 }',
  },
  {
    id: 'missed-elements-swept',
    checker: 'I30',
    scenario: OUTAGES,
    text: 'A node that is cut off removes the elements of an expired large value that the others have renewed.',
    rule: 'missed',
    file: 'src/core/values/upkeep/sweep.ts',
    find: 'isSpared(horizon.missed, timeOf(markers), this.#store.heldSinceAt(row))',
    replace: 'false',
  },
  {
    id: 'own-outage-as-silence',
    checker: 'I7',
    scenario: OUTAGES,
    text: 'A node that has returned in time counts its own outage as the silence of another member.',
    rule: 'witness',
    file: FORGETTING,
    find: ' && !this.#witness.hasRunRecently(member, now)',
    replace: '',
  },
  {
    id: 'missed-runs-adopted',
    checker: 'I7',
    scenario: OUTAGES,
    text: 'A node forgets a member that it has just heard, because a returning node misses it.',
    rule: 'witness',
    file: FORGETTING,
    find: 'this.#witness.vouchesFor(run, now)',
    replace: 'false',
  },
  {
    id: 'missed-runs-confirmed',
    checker: 'I7',
    scenario: OUTAGES,
    text: 'A returning node confirms that the members which it misses are gone, although its peers still wait for them.',
    rule: 'witness',
    file: FORGETTING,
    find: 'this.#witness.isUnanimous(forgottenRuns.hash())',
    replace: 'true',
  },
]
