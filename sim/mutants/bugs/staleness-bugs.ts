/** Bugs in the staleness that a node reports. */

import type { Mutant } from './mutant.ts'

export const STALENESS_BUGS: readonly Mutant[] = [
  {
    id: 'staleness-by-timestamps',
    checker: 'I37',
    scenario: 'stale-reads',
    text: 'A node measures its staleness by timestamps alone, although they follow the fastest clock.',
    file: 'src/core/membership/heartbeat-ages.ts',
    find: 'Math.max(byTimestampsMs, byHeartbeatsMs)',
    replace: 'byTimestampsMs',
  },
  {
    id: 'staleness-ignores-newcomers',
    checker: 'I37',
    scenario: 'away',
    text: 'A node continues from its latest staleness, although a member has returned with older writes.',
    file: 'src/core/membership/staleness.ts',
    find: '!mayBringOlderWrites',
    replace: 'true',
  },
  {
    id: 'staleness-by-arrival',
    checker: 'I37',
    scenario: 'stale-reads',
    text: 'A node mistakes a delayed heartbeat for a new one.',
    file: 'src/core/membership/heartbeat-ages.ts',
    find: 'Math.min(this.#offsetMs, nowMs - this.#latestMs)',
    replace: 'nowMs - this.#latestMs',
  },
  {
    id: 'staleness-by-stored-heartbeat',
    checker: 'I37',
    scenario: 'stale-reads',
    text: 'A restarted node mistakes the last heartbeat of an absent member for a new one.',
    file: 'src/core/membership/heartbeat-ages.ts',
    find: ' || !this.#hasRecentHeartbeat',
    replace: '',
  },
  {
    id: 'staleness-without-writes',
    checker: 'I37',
    scenario: 'stale-reads',
    text: 'A heartbeat lowers the staleness although writes before it are missing.',
    file: 'src/core/membership/heartbeat-ages.ts',
    find: 'if (lastWrite <= coveredTime)',
    replace: 'if (true)',
  },
  {
    id: 'staleness-never-recovers',
    checker: 'I37',
    scenario: 'stale-reads',
    text: "After a member's clock has stopped or run slowly, its heartbeats seem old permanently.",
    file: 'src/core/membership/heartbeat-ages.ts',
    find: 'Math.max(byMembersClockMs, this.#nextAfterMs - this.#offsetMs)',
    replace: 'byMembersClockMs',
  },
]
