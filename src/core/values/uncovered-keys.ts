/**
 * The rule `uncovered`. A node that is short of memory can hold entries that its version vector does not cover yet: see
 * `room` and `successor` in `../memory/README.md`. A delete marker cannot hide them.
 */

import { isHiddenKey, isMarkerKey, isRequestKey, ownerOf } from '../model/hidden-key.ts'
import type { ReplicaState } from '../state/replica-state.ts'
import type { Value } from './value.ts'

/** The keys of such elements and shards of a value. Usually the whole store has none. */
export function uncoveredKeysOf({ store, coverage }: ReplicaState, value: Value): readonly string[] {
  const keys: string[] = []
  for (const origin of value.origins)
    store.originIndex.walkAbove(origin, coverage.versionVector.get(origin), (row) => {
      const key = store.records.keyAt(row)
      if (isHiddenKey(key) && ownerOf(key) === value.key && !isMarkerKey(key) && !isRequestKey(key)) keys.push(key)
      return true
    })
  return keys
}
