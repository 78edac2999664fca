/**
 * Draws the lanes of clients and processes. A bar is a call, a lease or an open stream, a hollow disc is an event that a
 * stream has delivered, and a flag is a remark of the program.
 */

import type { Board } from '../board/board.ts'
import type { Activity, ActivityLabel } from '../board/call-rows.ts'
import { CALL_ROW_PX } from '../board/lanes.ts'
import { counted } from '../board/words.ts'
import { box, disc, flag, type Sheet } from './sheet.ts'

const BAR_PX = CALL_ROW_PX - 3

export function drawCalls(sheet: Sheet, board: Board): void {
  const { lanes } = board
  for (const [lane, { labels, rows, omitted, count }] of lanes.calls) {
    for (const event of rows.keys()) drawActivity(sheet, board, event)
    for (const label of labels)
      for (const [at, line] of label.lines.entries())
        sheet.place(lookOf(label), line, label.x, lanes.rowY(lane, label.row + at))
    if (omitted > 0 && labels.length > 0)
      sheet.place('minor', `${counted(omitted, 'more call')}: zoom in, or see the list`, 8, lanes.rowY(lane, count - 1))
  }
}

function lookOf({ events: [event], side }: ActivityLabel): string {
  const isAlarming = event?.kind === 'call' && (event.outcome === 'failed' || event.outcome === 'maybe' || event.isLate)
  return [side === 'inside' ? 'plain' : side, isAlarming && 'failed', event?.kind === 'note' && 'remark']
    .filter(Boolean)
    .join(' ')
}

function drawActivity(sheet: Sheet, board: Board, event: Activity): void {
  const { x0, x1, y0 } = board.segmentOf(event)
  // A program has few calls, and those of other keys often explain the highlighted one.
  const isOfProgram = board.lanes.isOfProgram(event)
  const tone = isOfProgram ? '' : board.toneOf(board.lit.has(event))
  const bar = box({ x0: Math.max(x0, -2), x1: Math.min(x1, board.scale.width + 2), y0 }, BAR_PX)
  if (event.kind === 'note') sheet.add('note lit', flag(x0, y0 + 4))
  else if (event.kind === 'span') sheet.add(`span ${event.of}`, bar)
  else if (event.outcome === 'received') sheet.add('shown repair', disc(x0, y0, 3))
  else sheet.add(`call ${event.outcome} ${tone}`, bar)
}
