/** Asks before a revert or an erasure. An unset variable in a script becomes the empty prefix, so that is pointed out. */

import type { VerbIo } from '../command/verb-io.ts'
import { confirmStrictly } from '../terminal/confirm.ts'

export function confirmUnder(prefix: string, what: string, isYes: boolean, io: VerbIo): Promise<boolean> {
  if (prefix !== '') return confirmStrictly(what, isYes, io)
  if (isYes) io.warn('the prefix is empty, so this applies to all keys')
  return confirmStrictly(`${what}, selected from all keys`, isYes, io)
}
