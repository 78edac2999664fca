/** Bugs that let a `getMany` show a part of a batch. */

import type { Mutant } from './mutant.ts'

const COMMON = { checker: 'I43', scenario: 'read-batches' }

export const GET_MANY_BUGS: readonly Mutant[] = [
  {
    ...COMMON,
    id: 'get-many-as-gets',
    text: 'A client sends one get for each key of a getMany.',
    file: 'src/client/connection/remote-store.ts',
    find: 'keys.length <= 1',
    replace: 'true',
  },
  {
    ...COMMON,
    id: 'get-many-of-two-nodes',
    text: 'After a failover, a getMany keeps the replies of the previous node.',
    file: 'src/client/connection/pending-calls.ts',
    find: 'call.entryReplies = undefined;',
    replace: '',
  },
]
