/** Bugs that make a checkpoint differ from the state of one instant. `src/storage/README.md` has the rules. */

import type { Mutant } from './mutant.ts'

export const CHECKPOINT_BUGS: readonly Mutant[] = [
  {
    id: 'checkpoint-reads-newer-entries',
    checker: 'I15',
    text: 'A checkpoint reads the stored entries as they are when it reaches them.',
    rule: 'instant',
    file: 'src/core/store/store.ts',
    find: 'this.#held.willChange(row, next);',
    replace: '',
  },
  {
    id: 'checkpoint-drops-copies',
    checker: 'I15',
    text: 'A checkpoint lacks the entries that have changed before it reached them.',
    rule: 'instant',
    file: 'src/core/store/table/table-snapshot.ts',
    find: 'return this.#copyCount > 0;',
    replace: 'return false;',
  },
  {
    id: 'checkpoint-keeps-collected',
    checker: 'I15',
    text: 'A checkpoint contains the entries that the running collection has yet to drop.',
    rule: 'dropped',
    file: 'src/core/store/store.ts',
    find: 'this.#collectionCount === collectionCount && this.#willDrop(row)',
    replace: 'false',
  },
  {
    id: 'cut-before-known-time',
    checker: 'I15',
    text: 'A collection spares keys for a cut that is older than the history in the latest checkpoint.',
    rule: 'known',
    file: 'src/core/state/known-time.ts',
    find: 'Math.max(cut, this.time)',
    replace: 'cut',
  },
  {
    id: 'checkpoint-inside-merge',
    checker: 'I7',
    text: 'A checkpoint begins while the store merges a commit.',
    rule: 'merged',
    file: 'src/storage/checkpoint/checkpoint-schedule.ts',
    find: 'if (state.isMerging())',
    replace: 'if (false)',
    also: [
      {
        file: 'src/core/store/store.ts',
        find: "invariant(!this.isApplying, 'a checkpoint begins between two merges');",
        replace: '',
      },
    ],
  },
  {
    id: 'log-behind-checkpoint',
    checker: 'I0',
    text: 'A checkpoint requires a part of the log that is not synced yet.',
    file: 'src/storage/checkpoint/checkpoint-schedule.ts',
    find: 'syncedPosition: () => positions.synced',
    replace: 'syncedPosition: () => positions.appended',
  },
  {
    id: 'overtaken-checkpoint-kept',
    checker: 'I15',
    text: 'A checkpoint that a pull has overtaken gets its name, although it lacks the unread entries.',
    rule: 'overtaken',
    file: 'src/storage/checkpoint/checkpoint-writer.ts',
    find: 'this.#order.state.isOvertaken === true',
    replace: 'false',
    also: [
      {
        file: 'src/core/lifecycle/checkpoint-entries.ts',
        find: "this.state === 'reading' || this.state === 'complete'",
        replace: 'true',
      },
    ],
  },
]
