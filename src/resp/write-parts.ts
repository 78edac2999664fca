/**
 * Divides a large command into several writes, which share one log record. Earlier parts are not rolled back if a later
 * one is refused, so everything is validated first. Otherwise `RENAME` could delete a value that it had copied only partly.
 */

import type { ConnectionBudget } from '../budget/connection-budget.ts'
import { BATCH_ENTRIES_MAX, BATCH_TOO_LARGE } from '../core/model/batch-size.ts'
import { checkElement } from '../core/model/hidden-key.ts'
import { type Change, changeSize } from '../core/model/write-request.ts'
import type { Content } from '../core/values/counter.ts'
import { ELEMENT_WRITE_BYTES, elementWriteBytes } from '../core/values/element-cost.ts'
import type { SizeEstimate } from '../core/values/size-estimate.ts'
import { SizeRefusal } from './size-refusal.ts'

/** The limits of one part, which are well within those of a write. */
export const PART_CHANGES = 1_000
const PART_BYTES = 2 * 1024 * 1024
const WRITE_CHANGES_MAX = 10_000
const WRITE_BYTES_MAX = 4 * 1024 * 1024

/** A copied value goes into the store and into the log. */
const VALUE_COPIES = 2

const sizeOf = (change: Change): number => changeSize(change) + ('element' in change ? change.element.length : 0)

/** Throws for too many elements, before a command spends memory on reading them. */
export function checkChangeCount(elements: number): void {
  if (elements > BATCH_ENTRIES_MAX) throw tooLarge()
}

/** Throws if the writes would not fit into one log record. */
export function checkSize(estimate: SizeEstimate): void {
  if (estimate.total().isTooLarge) throw tooLarge()
}

function tooLarge(): SizeRefusal {
  return new SizeRefusal(`ERR ${BATCH_TOO_LARGE.reason}`)
}

/** The number of short elements that need as much memory as this one. `content`: given if it comes from the store. */
export function elementWeight(key: string, name: string | Buffer, content: Content = 0): number {
  const nameWeight = elementWriteBytes(key.length + name.length) / ELEMENT_WRITE_BYTES
  const contentBytes = typeof content === 'number' ? 0 : VALUE_COPIES * content.length
  return nameWeight + Math.floor(contentBytes / ELEMENT_WRITE_BYTES)
}

/** The total weight of the elements that the process has the memory to add or remove in one turn. */
export function turnWeightMax(budget: Pick<ConnectionBudget, 'turnBytesMax'>): number {
  return Math.floor(budget.turnBytesMax / ELEMENT_WRITE_BYTES)
}

export function checkRoomForElements(weight: number, budget: Pick<ConnectionBudget, 'turnBytesMax'>): void {
  const elementsMax = turnWeightMax(budget)
  if (weight > elementsMax)
    throw new SizeRefusal(
      `ERR this node has the memory to change only ${elementsMax} elements at once: change them in parts. Long ones count as several`,
    )
}

/** Returns the parts, or `undefined` if the changes are not to be split. Throws if the node would refuse a part. */
export function partsOf(changes: readonly Change[]): readonly (readonly Change[])[] | undefined {
  if (changes.length === 1) return undefined
  const bytes = changes.reduce((sum, change) => sum + sizeOf(change), 0)
  const areDeletes = changes.length > PART_CHANGES && changes.every(({ kind }) => kind === 'delete')
  const isTooLarge = changes.length > WRITE_CHANGES_MAX || bytes > WRITE_BYTES_MAX
  if (!areDeletes && !(isTooLarge && changes.some((change) => 'element' in change))) return undefined
  checkChangeCount(changes.length)
  const parts: Change[][] = [[]]
  let partBytes = 0
  for (const change of changes) {
    if ('element' in change) checkElement(change.key, change.element)
    const isFull = (parts.at(-1)?.length ?? 0) >= PART_CHANGES || partBytes > PART_BYTES
    // The last change may delete the source of a copy. It must not form its own part, which even a full disk would
    // accept.
    if (isFull && change !== changes.at(-1)) {
      parts.push([])
      partBytes = 0
    }
    parts.at(-1)?.push(change)
    partBytes += sizeOf(change)
  }
  return parts
}
