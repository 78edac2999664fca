/** Bugs in the comparison of a node's clock with those of the members. */

import type { Mutant } from './mutant.ts'

const DETECTOR = { checker: 'I8', scenario: 'late-shops', file: 'src/core/membership/clock-skew-detector.ts' }

export const SKEW_BUGS: readonly Mutant[] = [
  {
    ...DETECTOR,
    id: 'clock-outvoted-without-rival',
    rule: 'rival',
    text: 'Wrong clocks that disagree with each other outvote a correct one.',
    find: 'isRival(slower)',
    replace: 'true',
  },
  {
    ...DETECTOR,
    id: 'clock-outvoted-by-shops',
    rule: 'shops',
    text: 'Shops that have lost the same time outvote a hub whose clock they had confirmed.',
    find: 'if (!isOnCourse)',
    replace: 'if (true)',
  },
]
