/** Bugs in leases. */

import type { Mutant } from './mutant.ts'

const LEASES = { checker: 'I28', scenario: 'elections' } as const

export const ELECTION_BUGS: readonly Mutant[] = [
  {
    ...LEASES,
    id: 'vote-not-on-disk',
    text: 'A voter answers before its disk holds the vote.',
    file: 'src/core/election/leases/voter.ts',
    find: 'this.#ports.sendAfter(lease.index, from, this.#answer(lease, hold, true, 0));',
    replace: 'this.#ports.send(from, this.#answer(lease, hold, true, 0));',
  },
  {
    ...LEASES,
    id: 'vote-after-restart',
    text: 'A restarted voter votes for another candidate at once.',
    file: 'src/core/election/leases/voter.ts',
    find: 'if (!lease.isFree)',
    replace: 'if (false)',
  },
  {
    ...LEASES,
    id: 'lease-from-answer',
    text: 'A holder counts the lease time from the answer and not from its question.',
    file: 'src/core/election/leases/candidate.ts',
    find: 'this.#votes[seat] = { incarnation, number, sentMs, state };',
    replace: 'this.#votes[seat] = { incarnation, number, sentMs: now.monoMs, state };',
  },
  {
    ...LEASES,
    id: 'lease-from-newest',
    text: 'A holder counts the lease time from its latest question, which only one voter has answered.',
    file: 'src/core/election/leases/candidate.ts',
    find: 'sent[quorumSize - 1]',
    replace: 'sent[0]',
  },
  // Its plan has clocks that drift, but at other nodes or times, or within the tolerance. They must not excuse the overlap.
  {
    ...LEASES,
    id: 'lease-ends-early-at-voter',
    text: 'A voter gives a lease to another candidate after half of its time.',
    file: 'src/core/election/leases/voter.ts',
    find: 'nowMs + leaseMs * VOTER_MARGIN',
    replace: 'nowMs + leaseMs / 2',
  },
  {
    ...LEASES,
    id: 'token-again',
    text: 'A voter votes for another candidate under the same number.',
    file: 'src/core/election/leases/voter.ts',
    find: 'Math.max(lease.number + 1, least)',
    replace: 'Math.max(lease.number, least)',
  },
  {
    ...LEASES,
    id: 'token-without-majority',
    text: 'A candidate wins with votes under different numbers.',
    file: 'src/core/election/leases/candidate.ts',
    find: 'agreeing.find(({ length }) => length >= quorumSize)',
    replace: 'valid.toSorted((a, b) => b.number - a.number)',
  },
  {
    ...LEASES,
    id: 'voter-without-past',
    text: 'A voter that has lost its disk begins with nothing.',
    file: 'src/core/election/recovery/seat-recovery.ts',
    find: 'answers.flatMap((answer) => answer.promised)',
    replace: '[]',
  },
  {
    ...LEASES,
    id: 'old-disk-votes',
    text: 'A returning voter votes at once, although its disk may have gone back in time.',
    file: 'src/core/election/recovery/seat-recovery.ts',
    find: 'if (haveWitnessed(',
    replace: 'if (hasPromises || haveWitnessed(',
  },
  {
    ...LEASES,
    id: 'replaced-voter-returns',
    text: 'A voter that returns with its witnesses draws its incarnation from the clock, and outranks its successor.',
    file: 'src/core/election/recovery/own-seat.ts',
    find: 'voters.nextIncarnation(seat)',
    replace: 'incarnationByClock',
  },
  {
    ...LEASES,
    id: 'state-forgotten',
    text: 'A new holder does not find the newest state.',
    file: 'src/core/election/leases/candidate.ts',
    find: 'state !== undefined && isNewer(state, found) ? state : found',
    replace: 'found ?? state',
  },
  {
    ...LEASES,
    id: 'released-too-early',
    text: 'A voter gives a lease to another candidate although nobody has released it.',
    file: 'src/core/election/leases/voter.ts',
    find: 'const isHeld = nowMs < lease.untilMs;',
    replace: 'const isHeld = nowMs < lease.untilMs - lease.leaseMs / 2;',
  },
  {
    ...LEASES,
    id: 'seats-change-together',
    checker: 'I29',
    text: 'A seat changes hands although the other voters do not vote.',
    file: 'src/core/election/changes/voter-replacement.ts',
    find: 'const wanted = seats.holders.length - quorumSize + 1;',
    replace: 'const wanted = 1;',
  },
]
