/** Counts and words what a revert does, for its question and for its result. */

import { revisionBytesOf } from '../../core/history/recorder.ts'
import type { Restoration, Verdict } from '../../undo/verdict.ts'

export class RevertTally {
  /** `restored` is the sum of the last three. */
  readonly counts = { restored: 0, skipped: 0, unchanged: 0, changed: 0, recreated: 0, deleted: 0 }
  /** The memory that the history needs to record these writes. */
  revisionBytes = 0

  add(verdict: Verdict): void {
    this.counts[verdict.kind]++
    if (verdict.kind !== 'restored') return
    this.counts[effectOf(verdict)]++
    this.revisionBytes += revisionBytesOf(verdict.key, verdict.from, verdict.to)
  }

  get isEmpty(): boolean {
    return Object.values(this.counts).every((keys) => keys === 0)
  }

  get planWords(): string {
    const { changed, recreated, deleted, skipped } = this.counts
    return `change ${changed}, recreate ${recreated}, delete ${deleted}, skip ${skipped}`
  }

  get resultWords(): string {
    const { changed, recreated, deleted, skipped } = this.counts
    return `${changed} changed, ${recreated} recreated, ${deleted} deleted, ${skipped} skipped`
  }
}

function effectOf({ from, to }: Restoration): 'changed' | 'recreated' | 'deleted' {
  if (to.kind === 'absent') return 'deleted'
  return from.kind === 'absent' ? 'recreated' : 'changed'
}
