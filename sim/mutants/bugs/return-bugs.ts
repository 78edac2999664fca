/** Bugs with which a node that returns from a partition changes the data or the members of the others. */

import type { Mutant } from './mutant.ts'

const FORGETTING = 'src/core/membership/forgetting.ts'
const OUTAGES = 'overlapping-outages'

export const RETURN_BUGS: readonly Mutant[] = [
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
