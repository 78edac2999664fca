/**
 * Protects merged values in interactive tools. For example, `get` shows a set as an array. Putting that array back
 * would replace the set with a plain value, in which programs find no members, so the tools refuse such a write.
 */

import type { MergedType } from '../core/values/reading.ts'
import type { Admin } from './admin.ts'
import { textOf } from './codecs/codec.ts'

/** Resolves with `undefined` if the key has a plain value or none. */
export async function mergedTypeAt(admin: Pick<Admin, 'mergedTypes'>, key: string): Promise<MergedType | undefined> {
  return (await admin.mergedTypes({ gte: key, lte: key }).next()).value?.[1]
}

/** Whether a put of this value changes the type of a merged value. A whole number sets a counter, as `counter.set` does. */
export function changesType(type: MergedType | undefined, value: Uint8Array): type is MergedType {
  if (type !== 'counter') return type !== undefined
  const text = textOf(value) ?? ''
  return !/^-?\d{1,16}$/.test(text) || !Number.isSafeInteger(Number(text))
}

/** The error message for such a write. `cure` lists the tool's commands for changing a value of this type. */
export function typeChangeWords(key: string, type: MergedType, cure: string): string {
  return `${key} holds a ${type}, which a plain value would replace: ${cure}; to replace it, delete the key first`
}
