/** Which changes an operator has selected. */

import type { Revision } from '../core/history/revision.ts'
import { nameOf } from '../core/model/origin.ts'

export interface Selection {
  /** In Unix ms, and infinite without the flag. */
  readonly fromMs: number
  readonly toMs: number
  readonly by: string | undefined
  /** Whether the same command would select another period later. */
  readonly isSliding: boolean
}

export function isSelected({ fromMs, toMs, by }: Selection, revision: Revision): boolean {
  const writer = revision.by ?? nameOf(revision.version.origin)
  const isInPeriod = revision.atMs >= fromMs && revision.atMs <= toMs
  return isInPeriod && (by === undefined || by === writer)
}
