/** The verdict on a run without a violation. It must not claim more than the simulator has checked. */

import type { Recording } from '../../../history/recording.ts'

export function passedVerdictOf({ finalChecksMs }: Recording): string {
  return finalChecksMs === undefined ? 'Final checks skipped; no violation' : 'All invariants held'
}
