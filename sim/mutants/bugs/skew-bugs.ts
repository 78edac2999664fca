/** Bugs in the comparison of a node's clock with those of the members. */

import type { Mutant } from './mutant.ts'

const DETECTOR = { checker: 'I8', scenario: 'late-shops', file: 'src/core/membership/clock-skew-detector.ts' }

export const SKEW_BUGS: readonly Mutant[] = [
  {
    ...DETECTOR,
    id: 'clock-outvoted-by-shops',
    rule: 'shops',
    text: 'Shops whose wrong clocks disagree with each other outvote a correct hub.',
    find: 'strayShops(isSlower)',
    replace: '0',
  },
]
