/** Draws the first row of a process's lane: a line for each run of its `main`, and a box for each crash and pause. */

import type { EventOf } from '../../../history/recording.ts'
import type { Board } from '../board/board.ts'
import { widthOf } from '../board/fault-rows.ts'
import { CALL_ROW_PX, type CallerLane } from '../board/lanes.ts'
import { box, cross, line, type Sheet, upright } from './sheet.ts'

export function drawLifelines(sheet: Sheet, board: Board): void {
  const { visible, lanes } = board
  for (const event of lanes.withClients ? visible : []) {
    const lane = event.kind === 'span' && event.of === 'run' ? lanes.laneOf(event) : undefined
    if (event.kind === 'span' && lane !== undefined) drawRun(sheet, board, lane, event)
  }
  // The boxes cover the lines.
  for (const fault of lanes.withClients ? board.outcome.faults : []) {
    const lane = lanes.laneOf(fault)
    if (lane !== undefined) drawOutage(sheet, board, lane, fault)
  }
}

function drawRun(sheet: Sheet, { lanes, scale }: Board, lane: CallerLane, run: EventOf<'span'>): void {
  const span = scale.visible(run.atMs, run.untilMs)
  if (span === undefined) return
  const y = Math.round(lanes.headY(lane)) + 0.5
  sheet.add('lane up', line({ ...span, y0: y, y1: y }))
  for (const ms of run.end === undefined ? [run.atMs] : [run.atMs, run.untilMs])
    sheet.add('lane up', upright(scale.x(ms), y - 5, y + 5))
}

/** Also shades the whole lane, which shows the calls and leases that the outage has met. */
function drawOutage(sheet: Sheet, { lanes, scale }: Board, lane: CallerLane, fault: EventOf<'fault'>): void {
  const span = scale.visible(fault.atMs, fault.untilMs)
  if (span === undefined) return
  const isCrash = fault.family === 'processCrash'
  const height = lanes.heightOf(lane)
  const y = lanes.headY(lane)
  sheet.add('outage', box({ ...span, y0: lane.top + height / 2 }, height))
  sheet.add(`stopped ${isCrash ? 'down' : 'paused'} of-process`, box({ ...span, y0: y }, CALL_ROW_PX - 2))
  if (isCrash) sheet.add('cross of-process', cross(scale.x(fault.atMs), y))
  const text = isCrash ? 'crashed' : 'paused'
  const spare = span.x1 - span.x0 - widthOf(text)
  if (spare >= 0) sheet.label('plain', text, span.x0 + spare / 2 + 3, y)
}
