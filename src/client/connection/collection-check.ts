/**
 * Checks the changes with `protectsMergedValue` for a node that lacks the feature `spare`, by reading the types of their keys
 * before the write is sent. Unlike the check of a newer node, this is not atomic with the write.
 */

import { invalidArgument } from '../../core/errors.ts'
import { type Change, protectsMergedValue, widenedWords } from '../../core/model/write-request.ts'
import type { Parts } from '../store/byte-store.ts'

/** Resolves with the changes in a form that the node accepts. Rejects with `ERR_INVALID_ARGUMENT`, or as `read` does. */
export async function checkCollections(
  changes: readonly Change[],
  features: readonly string[],
  read: (key: string) => Promise<Parts>,
): Promise<readonly Change[]> {
  const check = async (key: string): Promise<void> => {
    const { type } = await read(key)
    if (type !== 'plain') throw invalidArgument(widenedWords(key, type))
  }
  const keys = new Set(changes.filter(protectsMergedValue).map(({ key }) => key))
  const mayHaveCollections = features.includes('values')
  if (mayHaveCollections) await Promise.all(Array.from(keys, check))
  return withoutSparing(changes)
}

export function withoutSparing(changes: readonly Change[]): readonly Change[] {
  return changes.map((change) => (protectsMergedValue(change) ? { ...change, protectsMergedValue: false } : change))
}
