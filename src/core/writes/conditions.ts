/**
 * Checks the conditions of a write against what a reader would find on this node. The caller applies the write in the
 * same step, so of several writes with the same condition only the first succeeds.
 */

import type { Refusal } from '../errors.ts'
import type { Entry, Version } from '../model/entry.ts'
import { type Change, elementNamedBy, isCounterRevert, meetsCondition } from '../model/write-request.ts'
import type { Now, WriteInput } from '../protocol/step.ts'
import type { ValueLayer } from '../values/value-layer.ts'

/** Returns a refusal unless the conditions of all changes hold, and that of the whole write too. */
export function refusalOfConditions(
  { changes, options }: WriteInput,
  values: ValueLayer,
  now: Now,
): Refusal | undefined {
  for (const change of changes)
    if (!isAsExpected(change, values, now)) return changed(`the version of ${change.key} is not the expected one`)
  const condition = options?.condition
  if (condition === undefined) return undefined
  return condition === null
    ? refusalOfElements(changes, values, now)
    : refusalOfVersion(changes, condition, values, now)
}

function isAsExpected(change: Change, values: ValueLayer, now: Now): boolean {
  if (isCounterRevert(change) && !values.isLatestReset(change.key, change.reverts)) return false
  return change.ifVersion === undefined || meetsCondition(change, shownAt(change.key, values, now))
}

function refusalOfElements(changes: readonly Change[], values: ValueLayer, now: Now): Refusal | undefined {
  const taken = changes.find((change) => {
    const element = elementNamedBy(change)
    return element !== undefined && values.hasElement(change.key, element, now)
  })
  return taken && changed(`${taken.key} already has this field or member`)
}

/** A version belongs to one key, so at most one can have it. */
function refusalOfVersion(
  changes: readonly Change[],
  ifVersion: Version,
  values: ValueLayer,
  now: Now,
): Refusal | undefined {
  const isMet = changes.some(({ key }) => meetsCondition({ ifVersion }, shownAt(key, values, now)))
  return isMet ? undefined : changed('no key of the batch has the expected version')
}

function shownAt(key: string, values: ValueLayer, now: Now): Entry | undefined {
  return values.visible.read(key, () => now)
}

function changed(reason: string): Refusal {
  return { code: 'ERR_VERSION_CHANGED', reason }
}
