/** Draws a strip below the nodes that shows when they held the same data, and marks when they agreed again. */

import type { Board } from '../board/board.ts'
import { widthOf } from '../board/fault-rows.ts'
import { roughSeconds } from '../board/words.ts'
import { box, type Sheet, upright } from './sheet.ts'

const STRIP_PX = 16
/** With more agreements in the window, only the last one is marked. */
const MARKED_AGREEMENTS_MOST = 3

export function drawAgreement(sheet: Sheet, board: Board): void {
  const { run, lanes, scale, outcome } = board
  const y0 = lanes.agreementY
  const observedMs = run.finalChecksMs ?? run.endedMs
  const whole = scale.visible(0, observedMs)
  if (whole !== undefined) sheet.add('agreement', box({ ...whole, y0 }, STRIP_PX))
  for (const { fromMs, toMs = observedMs } of run.divergences) {
    const span = scale.visible(fromMs, toMs)
    if (span !== undefined) sheet.add('divergence', box({ ...span, y0 }, STRIP_PX))
  }
  const agreementsMs = outcome.longDivergences.flatMap(({ toMs }) => toMs ?? []).filter((ms) => scale.contains(ms))
  const markedMs = agreementsMs.length <= MARKED_AGREEMENTS_MOST ? agreementsMs : agreementsMs.slice(-1)
  // The latest label takes precedence.
  for (const atMs of markedMs.reverse()) drawAgreedAgain(sheet, board, atMs)
  let agreedMs = 0
  const label = (text: string, fromMs: number, toMs: number): void => {
    const { x0 = 0, x1 = 0 } = scale.visible(fromMs, toMs) ?? {}
    const spare = x1 - x0 - widthOf(text)
    if (spare > 0) sheet.label('plain', text, x0 + spare / 2 + 3, y0)
  }
  for (const { fromMs, toMs = observedMs } of run.divergences) {
    label('agree', agreedMs, fromMs)
    label('differ', fromMs, toMs)
    agreedMs = toMs
  }
  label('agree', agreedMs, observedMs)
}

/** The label is below the strip, and moves left at the right edge. */
function drawAgreedAgain(sheet: Sheet, { lanes, scale }: Board, atMs: number): void {
  const text = `agreed again at ${roughSeconds(atMs)}`
  const x = scale.x(atMs)
  const textX = Math.max(Math.min(x - widthOf(text) / 2, scale.width - widthOf(text) - 10), 2)
  const hasRoom = sheet.label('agreed', text, textX, lanes.agreementY + STRIP_PX + 3)
  if (hasRoom) sheet.add('agreed', upright(x, lanes.firstNodeTop, lanes.agreementY + STRIP_PX / 2 + 3))
}
