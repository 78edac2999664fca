/** Bugs in touches, which change the expiry of a value without writing it again. */

import type { Mutant } from './mutant.ts'

export const TOUCH_BUGS: readonly Mutant[] = [
  {
    id: 'touch-is-put',
    checker: 'I7',
    text: 'A touch acts as a new write of its value, so it undoes a concurrent put or delete.',
    file: 'src/core/model/entry.ts',
    find: 'const byValue = compareVersions(a.renews ?? a, b.renews ?? b);',
    replace: 'const byValue = compareVersions(a, b);',
  },
  {
    id: 'touch-after-expiry',
    checker: 'I10',
    text: 'A touch renews a value that has expired.',
    file: 'src/core/writes/local-writes.ts',
    find: '!isExpired(held, unixMsFromHlc(stamp))',
    replace: 'true',
  },
  {
    id: 'touch-before-value',
    checker: 'I7',
    text: 'A node accepts a push with a touch although the value has not arrived.',
    file: 'src/core/broadcast/push-receiver.ts',
    find: 'known < push.after || lacksValue',
    replace: 'known < push.after',
  },
  {
    id: 'touch-revives',
    checker: 'I10',
    scenario: 'away',
    text: 'A touch that is pulled together with its value resurrects that value after a delete.',
    file: 'src/core/state/replica-state.ts',
    find: 'if (renews === undefined || !seen.covers(renews))',
    replace: 'if (true)',
  },
  {
    id: 'touch-collected-early',
    checker: 'I7',
    scenario: 'late-touches',
    text: 'A node collects an expired value while a touch may still prolong it.',
    file: 'src/core/garbage/tombstone-collector.ts',
    find: 'store.touchedCount === 0 ? stable : Math.min(stable, confirm())',
    replace: 'stable',
  },
]
