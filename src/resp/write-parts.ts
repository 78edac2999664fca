/**
 * Splits a command that is too large for one write of the node. The node undoes no part when it refuses another one, so
 * all checks come first: otherwise `RENAME` could delete a value of which it has copied only some parts.
 */

import { checkElement } from '../core/model/hidden-key.ts'
import { type Change, changeSize } from '../core/model/write-request.ts'
import { SizeRefusal } from './size-refusal.ts'

/** Changes and bytes of one part. A write of the node takes 10,000 and 4 MiB. */
export const PART_CHANGES = 1_000
const PART_BYTES = 2 * 1024 * 1024
const WRITE_CHANGES_MAX = 10_000
const WRITE_BYTES_MAX = 4 * 1024 * 1024
/** A command holds the node for all its parts, and the log takes 64 MiB in one turn. */
export const COMMAND_CHANGES_MAX = 250_000
const COMMAND_MIB_MAX = 48
const TOO_LARGE = `ERR one command changes at most ${COMMAND_CHANGES_MAX} elements and ${COMMAND_MIB_MAX} MiB: change them in parts`

const sizeOf = (change: Change): number => changeSize(change) + ('element' in change ? change.element.length : 0)

/** Throws for too many elements, before a command spends memory on reading them. */
export function checkChangeCount(elements: number): void {
  if (elements > COMMAND_CHANGES_MAX) throw new SizeRefusal(TOO_LARGE)
}

/** `undefined`: the changes make one write. Throws if the node would refuse a part. */
export function partsOf(changes: readonly Change[]): readonly (readonly Change[])[] | undefined {
  if (changes.length === 1) return undefined
  const bytes = changes.reduce((sum, change) => sum + sizeOf(change), 0)
  const areDeletes = changes.length > PART_CHANGES && changes.every(({ kind }) => kind === 'delete')
  const isTooLarge = changes.length > WRITE_CHANGES_MAX || bytes > WRITE_BYTES_MAX
  if (!areDeletes && !(isTooLarge && changes.some((change) => 'element' in change))) return undefined
  if (!areDeletes && (changes.length > COMMAND_CHANGES_MAX || bytes > COMMAND_MIB_MAX * 1024 * 1024))
    throw new SizeRefusal(TOO_LARGE)
  const parts: Change[][] = [[]]
  let partBytes = 0
  for (const change of changes) {
    if ('element' in change) checkElement(change.key, change.element)
    const isFull = (parts.at(-1)?.length ?? 0) >= PART_CHANGES || partBytes > PART_BYTES
    // A full disk takes a delete that comes alone, so the delete of a source, which comes last, stays with a part of its copy.
    if (isFull && change !== changes.at(-1)) {
      parts.push([])
      partBytes = 0
    }
    parts.at(-1)?.push(change)
    partBytes += sizeOf(change)
  }
  return parts
}
