/** Draws the window of the board as SVG. Highlighted events lie on top. */
/// <reference lib="dom" />
/// <reference lib="dom.iterable" />

import type { JSX } from 'preact'
import type { Board } from '../board/board.ts'
import { drawAgreement } from './draw-agreement.ts'
import { drawCalls } from './draw-calls.ts'
import { drawGround } from './draw-ground.ts'
import { drawLifelines } from './draw-lifelines.ts'
import { drawLosses, drawMarks, drawRibbons } from './draw-marks.ts'
import { drawArrows, drawDensity } from './draw-messages.ts'
import { eventsInWindow } from './in-window.ts'
import { Sheet } from './sheet.ts'

export function pictureOf(board: Board): JSX.Element {
  const sheet = new Sheet()
  const { frames, litFrames, marks, litMarks, hasArrows } = eventsInWindow(board)
  drawGround(sheet, board)
  drawLifelines(sheet, board)
  drawAgreement(sheet, board)
  if (hasArrows) drawArrows(sheet, board, frames, false)
  else drawDensity(sheet, board, frames)
  drawLosses(sheet, board, marks)
  drawMarks(sheet, board, marks, false)
  drawRibbons(sheet, board)
  drawLosses(sheet, board, litMarks)
  drawArrows(sheet, board, litFrames, true)
  drawMarks(sheet, board, litMarks, true)
  drawCalls(sheet, board)
  return svgOf(sheet)
}

export function svgOf({ paths, labels }: Sheet): JSX.Element {
  return (
    <g class="sheet">
      {[...paths].map(([look, shapes]) => (
        <path key={look} class={look} d={[...shapes].join('')} />
      ))}
      {labels.map(({ look, text, x, y }) => (
        <text key={`${x} ${y}`} class={look} x={x} y={y}>
          {text}
        </text>
      ))}
    </g>
  )
}
