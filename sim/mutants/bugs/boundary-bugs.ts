/** Bugs that let a mirror, a watch or a device show a part of a batch. */

import type { Mutant } from './mutant.ts'

const FEED = 'src/server/watch-feed.ts'
const DEVICE_ENTRIES = 'src/offline/node-entries.ts'

const BUGS: readonly Omit<Mutant, 'checker'>[] = [
  {
    id: 'boundary-inside-pull',
    text: 'A feed reports a boundary after each slice of a large pull.',
    file: FEED,
    find: 'if (reads.isInsideBatch)\n            this.#awaitEndOfBatch();',
    replace: ';',
  },
  {
    id: 'boundary-after-each-frame',
    text: 'A feed reports a boundary where it has cut a large batch into frames.',
    file: FEED,
    find: 'isLast && group.endsAtBoundary',
    replace: 'group.endsAtBoundary',
  },
  {
    id: 'boundary-before-ready',
    text: 'A mirror shows each part of its first load, of a resume and of a reset as it arrives.',
    file: 'src/client/connection/remote-watches.ts',
    find: 'watch.lostMs === undefined && watch.sink.boundary !== undefined',
    replace: 'watch.sink.boundary !== undefined',
  },
  {
    id: 'boundary-inside-transaction',
    text: 'A feed reports a boundary after each command of a transaction.',
    scenario: 'mirrored-transactions',
    file: 'src/host/local-reads.ts',
    find: 'this.#openBatches > 0 ||',
    replace: '',
  },
  {
    id: 'boundary-before-large-value',
    text: 'A feed reports a boundary while it still delays a large map of the same transaction.',
    scenario: 'mirrored-transactions',
    file: FEED,
    find: "this.#pacing = 'splitsBatch';",
    replace: ';',
  },
  {
    id: 'ready-before-all-changes',
    text: 'A resumed watch becomes ready without the first of the changes that it has missed.',
    scenario: 'moving-watches',
    file: FEED,
    find: 'changes.map(queuedEntry)',
    replace: 'changes.slice(1).map(queuedEntry)',
  },
  {
    id: 'device-restores-staged',
    rule: 'wholeBatch',
    text: 'After a reload, a device shows the entries of a download that was interrupted.',
    file: DEVICE_ENTRIES,
    find: '!message.ready &&',
    replace: 'false &&',
  },
]

export const BOUNDARY_BUGS: readonly Mutant[] = BUGS.map((bug) => ({
  checker: 'I44',
  scenario: 'mirrored-batches',
  ...bug,
}))
