/**
 * Arranges the faults of the time window in rows, so that each has room for its bar and its whole label. A label is never
 * truncated. If the rows run out, the remaining faults are only counted, and appear when the user zooms in.
 */

import type { EventOf } from '../../../history/recording.ts'
import type { TimeScale } from './time-scale.ts'

export interface FaultBar {
  readonly fault: EventOf<'fault'>
  /** The row of the bar, starting with 0. */
  readonly row: number
  /** The visible part of the bar, and the start of its label, px. */
  readonly x0: number
  readonly x1: number
  readonly labelX: number
}

export interface FaultRows {
  readonly bars: readonly FaultBar[]
  /** The number of faults in the window that found no room. */
  readonly omitted: number
  /** The number of rows, including the one that counts the omitted faults. */
  readonly count: number
}

/** The assumed width of a letter, px. */
export const LETTER_PX = 6.4
const ROWS_MAX = 18
const PADDING_PX = 7

/** The width of a label including trailing padding, px. */
export function widthOf(text: string): number {
  return (text.length + 1) * LETTER_PX
}

export function faultRows(faults: readonly EventOf<'fault'>[], scale: TimeScale): FaultRows {
  /** Row → the right edge of its last bar and label, px. */
  const edges: number[] = []
  const bars: FaultBar[] = []
  let omitted = 0
  for (const fault of faults) {
    const span = scale.visible(fault.atMs, fault.untilMs)
    if (span === undefined) continue
    const { x0, x1 } = span
    const labelPx = widthOf(fault.label)
    // A label that would cross the right edge moves left: before its bar if there is room, and otherwise across it.
    const isCrossing = x0 + PADDING_PX + labelPx > scale.width
    const labelX = isCrossing ? Math.max(x0 - labelPx, 0) : x0 + PADDING_PX
    const free = edges.findIndex((edge) => edge <= Math.min(x0, labelX))
    const row = free === -1 ? edges.length : free
    if (row === ROWS_MAX) {
      omitted++
      continue
    }
    edges[row] = Math.max(x1, labelX + labelPx) + PADDING_PX
    bars.push({ fault, row, x0, x1, labelX })
  }
  return { bars, omitted, count: edges.length + (omitted > 0 ? 1 : 0) }
}
