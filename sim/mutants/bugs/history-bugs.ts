/** Bugs in the history of keys. Most leave a write without a revision, and without a gap that says so. */

import type { Mutant } from './mutant.ts'

const FOUND_BY = { checker: 'I49', scenario: 'key-history' } as const

export const HISTORY_BUGS: readonly Mutant[] = [
  {
    ...FOUND_BY,
    id: 'agreed-write-unrecorded',
    rule: 'together',
    text: 'Agreed writes bypass the history.',
    file: 'src/core/agreement/key-calls.ts',
    find: 'end, now, true, recorded)',
    replace: 'end, now, true)',
  },
  {
    ...FOUND_BY,
    id: 'skip-without-gap',
    rule: 'manifest',
    text: 'A node that cannot record a write reports no gap.',
    file: 'src/core/history/recorder.ts',
    find: 'manifest.noteSkipped(cause, key, atMs);',
    replace: '',
  },
  {
    ...FOUND_BY,
    id: 'drop-without-gap',
    rule: 'oldest',
    text: 'A node drops the oldest revisions, and reports no gap.',
    file: 'src/core/history/key-history.ts',
    find: "noteRemoval(manifest, 'dropped', entry);",
    replace: ';',
  },
  {
    ...FOUND_BY,
    id: 'unrecording-run-unnoticed',
    rule: 'known',
    text: 'A run without a manifest is not reported as a gap.',
    file: 'src/core/history/gap-report.ts',
    find: 'manifest.keepMs) : lastWriteMs',
    replace: 'manifest.keepMs) : 0',
  },
  {
    ...FOUND_BY,
    checker: 'I33',
    id: 'history-refuses-write',
    rule: 'yield',
    text: 'A node refuses a write because of the memory that its history takes.',
    file: 'src/core/memory/memory-guard.ts',
    find: 'reclaimableBytes() + parts.historyBytes()',
    replace: 'reclaimableBytes()',
  },
]
