/** Operations of a batch that have a property `field` or `member`, and collections at the key `k` for them to meet. */

import type { BatchOperation, BatchPut, BatchTouch, Store } from '../../src/client/store/store.ts'

/** The put of a program's own record, which has a column `member`. */
export function rowOf(key: string): BatchPut<string> {
  const row = { key, value: 'row', member: 'm17' }
  return { type: 'put', ...row }
}

/** What a program may write if it means to change one element. */
export const AT_ONE_FIELD: readonly (BatchOperation | BatchTouch)[] = (
  [{ type: 'del' }, { type: 'put', value: 2 }, { type: 'touch', ttl: 1 }] as const
).flatMap((operation) => [{ field: 'a' }, { member: 'a' }].map((element) => ({ ...operation, key: 'k', ...element })))

export const COLLECTIONS: Readonly<Record<'map' | 'set' | 'ranking', (kv: Store) => Promise<unknown>>> = {
  map: (kv) => Promise.all([kv.map('k').set('a', 1), kv.map('k').set('b', 1)]),
  set: (kv) => kv.set('k').add('a', 'b'),
  ranking: (kv) => Promise.all([kv.ranking('k').set('a', 1), kv.ranking('k').set('b', 1)]),
}
