/** Bugs in the filter for jumps of a machine's clock. */

import type { Mutant } from './mutant.ts'

const FILTER = { checker: 'I46', scenario: 'wrong-clocks', file: 'src/host/clock/jump-filter.ts' }

export const CLOCK_BUGS: readonly Mutant[] = [
  {
    ...FILTER,
    id: 'clock-jump-believed',
    rule: 'jump',
    text: 'A node follows every jump of its clock.',
    find: 'this.#ignoredMs += jumpMs',
    replace: '',
  },
  {
    ...FILTER,
    id: 'clock-confirmed-by-half',
    rule: 'confirm',
    text: 'In a cluster of two, a node lets its own clock confirm a jump ahead.',
    find: 'const { low } = this.#reached',
    replace: 'const { high: low } = this.#reached',
  },
  {
    ...FILTER,
    id: 'clock-set-back-believed',
    rule: 'confirm',
    text: 'A node follows its clock when it is set back.',
    find: 'Math.max(0, high + QUEUED_MS - this.#machineOffsetMs)',
    replace: '0',
  },
  {
    ...FILTER,
    id: 'clock-verdict-expires',
    rule: 'peers',
    text: 'A node that is cut off believes a jump that the members had contradicted.',
    find: 'this.#peerClocks.dropUnless(isMember)',
    replace: 'this.#peerClocks.dropSilentSince(this.#runningMs - 1500)',
  },
  {
    ...FILTER,
    id: 'clock-believed-at-start',
    rule: 'start',
    text: "A restarting node begins with its machine's clock.",
    find: 'Math.max(0, this.#clock.wallMs() - loggedMs)',
    replace: '0',
  },
  {
    ...FILTER,
    id: 'clock-of-birth-escapes',
    rule: 'start',
    text: 'A new node keeps the run that it has begun with a wrong clock.',
    file: 'src/core/replica.ts',
    find: 'this.#identity.correctBirth(heartbeat, now)',
    replace: '{}',
  },
  {
    ...FILTER,
    id: 'clock-confirmed-by-log',
    rule: 'replay',
    text: "A node judges the timestamps in its log by its machine's clock.",
    file: 'src/core/state/replica-state.ts',
    find: "if (this.#latestRun === '')",
    replace: 'if (true)',
  },
  {
    ...FILTER,
    id: 'clock-behind-log',
    checker: 'I8',
    rule: 'replay',
    text: 'A restarted node does not follow the entries of its log that came within the skew limit while it was down.',
    file: 'src/core/lifecycle/startup.ts',
    find: 'this.#context.state.followLog(now)',
    replace: '{}',
  },
  {
    ...FILTER,
    id: 'clock-of-one-member-adopted',
    rule: 'tie',
    text: 'A starting node prefers the clock of a single member to its own.',
    find: 'const { high } = this.#reached',
    replace: 'const { low: high } = this.#reached',
  },
]
