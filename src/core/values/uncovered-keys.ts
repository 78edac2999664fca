/**
 * The rule `uncovered`. If a node or its peer is short of memory during a transfer, the node can hold entries that its
 * version vector does not cover yet: see `room` and `successor` in `../memory/README.md`. No delete marker hides them.
 */

import { isHiddenKey, isRequestKey } from '../model/hidden-key.ts'
import type { ReplicaState } from '../state/replica-state.ts'
import type { Families } from './rows/families.ts'
import type { Value } from './value.ts'

/** The keys of such elements and shards of a value. Usually the whole store has none, and no row is read. */
export function uncoveredKeysOf(
  value: Value,
  families: Families,
  { store, coverage }: ReplicaState,
): readonly string[] {
  const { records, originIndex } = store
  const { versionVector } = coverage
  if ([...value.origins].every((origin) => originIndex.lastTimeOf(origin) <= versionVector.get(origin))) return []
  const keys: string[] = []
  for (const rows of families.rowsOf(value.key))
    for (const row of rows) if (!versionVector.covers(records.headAt(row))) keys.push(records.keyAt(row))
  return keys.filter((key) => isHiddenKey(key) && !isRequestKey(key))
}
