/** Bugs that make a revert harm newer work, or miscount. */

import type { Mutant } from './mutant.ts'

const FOUND_BY = { checker: 'I50', scenario: 'reverts' } as const

export const REVERT_BUGS: readonly Mutant[] = [
  {
    ...FOUND_BY,
    id: 'revert-puts-total',
    rule: 'exact',
    text: 'A revert puts the total of a counter that it has read, and so cancels increments.',
    file: 'src/undo/verdict.ts',
    find: 'if (canRevertCounters)\n        return { to, amount };',
    replace: 'if (canRevertCounters)\n        return { to };',
  },
  {
    ...FOUND_BY,
    id: 'revert-adds-to-shard',
    rule: 'rebase',
    text: 'A revert adds to its own shard, so two concurrent reverts count twice.',
    file: 'src/core/values/merged-values.ts',
    find: 'addToBase(value, change.by)',
    replace: "add(value, '', change.by)",
  },
  {
    ...FOUND_BY,
    id: 'revert-ignores-reset',
    rule: 'rebase',
    text: 'A revert adds to a counter that somebody has just set.',
    file: 'src/core/values/merged-values.ts',
    find: 'Math.max(baseTime, resetTime) <= version.time',
    replace: 'true',
  },
  {
    ...FOUND_BY,
    id: 'revert-keeps-wrong-expiry',
    text: 'A counter with the right total keeps a mistaken expiry.',
    file: 'src/undo/verdict.ts',
    find: ' && isSameExpiry(to, current)',
    replace: '',
  },
  {
    ...FOUND_BY,
    id: 'revert-ignores-equal-write',
    rule: 'newer',
    text: 'A revert replaces a value that somebody has put again during its question.',
    file: 'src/undo/reverter.ts',
    find: 'if (isOutdated)',
    replace: 'if (false)',
  },
  {
    ...FOUND_BY,
    id: 'revert-frees-lock',
    rule: 'locks',
    text: 'A revert deletes a lock that somebody holds.',
    file: 'src/undo/verdict.ts',
    find: 'return REASONS.lock;',
    replace: 'return undefined;',
  },
  {
    ...FOUND_BY,
    id: 'revert-deletes-moved-value',
    rule: 'kept',
    text: 'A revert deletes a value that was moved in from a key without a history.',
    file: 'src/undo/undo.ts',
    find: 'if (isMovedIn)',
    replace: 'if (false)',
  },
  {
    ...FOUND_BY,
    id: 'revert-breaks-document',
    rule: 'documents',
    text: 'A revert deletes a Yjs update on which a later one depends.',
    file: 'src/undo/yjs-documents.ts',
    find: 'needed.add(undo);',
    replace: ';',
  },
]
