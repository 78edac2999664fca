/** Bugs in agreed batches: one for each of their rules in `src/core/agreement/README.md`. */

import type { Mutant } from './mutant.ts'

const BATCHES = { checker: 'I32', scenario: 'agreed-batches' } as const
const COMPLETION = 'src/core/agreement/batch-completion.ts'
const PROPOSAL = 'src/core/agreement/batch-proposal.ts'
const NOTICES = 'src/core/agreement/notices.ts'
const VOTER = 'src/core/agreement/range-voter.ts'

export const BATCH_BUGS: readonly Mutant[] = [
  {
    ...BATCHES,
    id: 'claim-before-disk',
    rule: 'announced',
    text: 'A voter grants a claim before the notice is on its disk.',
    file: VOTER,
    find: 'notice === undefined || durable.covers(notice)',
    replace: 'true',
  },
  {
    ...BATCHES,
    id: 'notice-blocks-no-range',
    rule: 'blocked',
    text: 'A voter grants a range on a key of an unfinished batch.',
    file: VOTER,
    find: 'notices.blockerOfRange(key, begin)',
    replace: 'undefined',
  },
  {
    ...BATCHES,
    id: 'checked-key-not-blocked',
    rule: 'checked',
    text: 'A key that an unfinished batch has checked can be changed.',
    file: NOTICES,
    find: 'notice.announcedAt <= begin',
    replace: 'notice.announcedAt <= begin && notice.writes.includes(key)',
  },
  {
    ...BATCHES,
    id: 'claimed-range-stays-open',
    rule: 'closed',
    text: 'After an aborted batch, a read writes its keys back.',
    file: VOTER,
    find: "this.#grant(key, request, 'batch', now)",
    replace: "this.#grant(key, request, 'writes', now)",
  },
  {
    ...BATCHES,
    id: 'check-not-final',
    rule: 'final',
    text: 'A batch relies on a checked entry that a late write can still replace.',
    file: PROPOSAL,
    find: '!this.#isFinal(key, attempt, now)',
    replace: 'false',
  },
  {
    ...BATCHES,
    id: 'values-before-decision',
    rule: 'decided',
    text: 'A coordinator writes the values before the voters have confirmed its commit.',
    file: COMPLETION,
    find: 'const verdict = attempt.verdict(now);',
    replace: "const verdict = phase.kind === 'deciding' ? 'yes' : attempt.verdict(now);",
  },
  {
    ...BATCHES,
    id: 'repair-aborts-commit',
    rule: 'repair',
    text: 'A repair aborts a batch although it is committed.',
    file: COMPLETION,
    find: ', ifVersion: null }',
    replace: ' }',
  },
  {
    ...BATCHES,
    id: 'batch-written-again',
    rule: 'once',
    text: 'A repair writes the values of a batch that the voters have already.',
    file: COMPLETION,
    find: 'else if (this.#notice?.isApplied === true)',
    replace: 'else if (false)',
    also: [
      { file: COMPLETION, find: 'this.#notice?.isApplied === false', replace: 'this.#notice !== undefined' },
      { file: COMPLETION, find: 'outcome === undefined && !notice.isApplied', replace: 'outcome === undefined' },
    ],
  },
  {
    ...BATCHES,
    id: 'adopted-batch-written-back',
    rule: 'adopted',
    text: 'A repair writes back the keys of a batch although no range is open on them.',
    file: COMPLETION,
    find: 'this.#first.writes.filter(isOpen)',
    replace: 'this.#first.writes',
  },
  {
    ...BATCHES,
    checker: 'I29',
    id: 'future-notice-is-rival',
    rule: 'rival',
    text: 'A notice from a clock that is far ahead blocks the repair of another batch, whose keys are never freed.',
    file: NOTICES,
    find: ' && announcedAt < latestEnd',
    replace: '',
  },
  {
    ...BATCHES,
    id: 'older-write-supersedes-batch',
    rule: 'superseded',
    text: 'A batch leaves a key as it is because of an agreed write from before its notice.',
    file: COMPLETION,
    find: ' && madeAtOf(held) > this.#first.announcedAt',
    replace: '',
  },
  {
    ...BATCHES,
    id: 'notice-deleted-unconfirmed',
    rule: 'keep',
    text: 'A repair deletes the notice of a committed batch, although the voters lack its values.',
    file: COMPLETION,
    find: 'notice.writes.length === 0',
    replace: 'true',
  },
  {
    ...BATCHES,
    id: 'commit-taken-as-orphan',
    rule: 'orphan',
    text: 'A voter deletes an old commit whose notice still lives.',
    file: 'src/core/agreement/batches.ts',
    find: 'notices.living.has(noticeKeyOf(key)) ||',
    replace: '',
  },
]
