/**
 * The picture with the names of its lanes, the selected time and event, and a card that describes the event under the
 * pointer. Moving the pointer does not draw the events again.
 */

import type { JSX } from 'preact'
import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks'
import { escapeUnsafe } from '../../../../src/diagnosis/safe-text.ts'
import type { RecordedEvent } from '../../../history/recording.ts'
import type { Board } from '../board/board.ts'
import { faultRows } from '../board/fault-rows.ts'
import { AXIS_PX, type CallerLane } from '../board/lanes.ts'
import { arrowed, inSeconds, pageLineOf } from '../board/words.ts'
import { shadeFault } from '../drawing/draw-ground.ts'
import { pictureOf, svgOf } from '../drawing/picture.tsx'
import { flag, line, Sheet, upright } from '../drawing/sheet.ts'
import { listenForGestures } from './gestures.ts'

/** The height of the window that is reserved for the parts above and below the picture, px. */
const AROUND_PX = 350
const LEAST_PX = 330
/** The least width of the column with the names of the lanes, and its margin on the right, px. */
const NAMES_PX = 52
const NAMES_MARGIN_PX = 8
const NAME_LETTER_PX = 6.8
const NAME_LETTERS_MOST = 12

export function Stage({ board }: { readonly board: Board }): JSX.Element {
  const { lanes, scale, hovered } = board
  const plot = useRef<HTMLDivElement>(null)
  const [width, setWidth] = useState(0)
  useLayoutEffect(() => {
    if (plot.current === null) return
    listenForGestures(board, plot.current)
    new ResizeObserver(([box]) => setWidth(box?.contentRect.width ?? 0)).observe(plot.current)
  }, [])
  const picture = useMemo(() => {
    // The width is unknown until the first layout.
    if (width === 0) return undefined
    scale.width = width
    const roomPx = Math.max(window.innerHeight - AROUND_PX, LEAST_PX)
    lanes.fit(roomPx, faultRows(board.outcome.faults, scale), board.visible, scale)
    return pictureOf(board)
  }, [board.visible, scale.fromMs, scale.toMs, width])
  const names = new Sheet()
  const letters = lanes.callers.reduce(
    (most, lane) => Math.max(most, ...namesOf(lane).map((name = '') => name.length)),
    0,
  )
  const namesPx = Math.max(letters * NAME_LETTER_PX + 2 * NAMES_MARGIN_PX, NAMES_PX)
  const namesX = namesPx - NAMES_MARGIN_PX
  if (lanes.faultRows > 0) names.label('minor', 'faults', namesX, lanes.faultY(0))
  names.label('minor', 'data', namesX, lanes.agreementY)
  for (const name of board.run.nodes) names.place('node', name, namesX, lanes.y(name))
  for (const lane of lanes.shownCallers) {
    const [name, node] = namesOf(lane)
    names.place(lane.kind === 'process' ? 'caller' : 'minor', name, namesX, lanes.headY(lane))
    if (node !== undefined) names.place('minor', node, namesX, lanes.rowY(lane, 0))
  }
  return (
    <div id="stage">
      <svg id="names" width={namesPx} height={lanes.height} aria-hidden="true">
        {svgOf(names)}
      </svg>
      <div
        id="plot"
        ref={plot}
        class={hovered && 'pointing'}
        tabindex={0}
        role="application"
        aria-label="Lanes of nodes over time"
        aria-describedby="keys-help"
      >
        <svg id="picture" height={lanes.height} aria-hidden="true">
          {picture}
          {svgOf(selectionOf(board))}
        </svg>
        {hovered && <Card board={board} event={hovered} />}
      </div>
    </div>
  )
}

/** A lane also names its node, if it has used only one. A process has a second row for that. */
function namesOf({ name, kind, nodes, isOfProgram }: CallerLane): readonly [name: string, node?: string] {
  const [node] = nodes
  if (nodes.size !== 1 || !isOfProgram) return [shortName(name)]
  return kind === 'process' ? [shortName(name), `at ${node}`] : [`${name} at ${node}`]
}

/** Names often differ only in a number at their end. */
function shortName(name: string): string {
  return escapeUnsafe(
    name.length > NAME_LETTERS_MOST ? `${name.slice(0, NAME_LETTERS_MOST - 5)}…${name.slice(-4)}` : name,
  )
}

function selectionOf(board: Board): Sheet {
  const { run, lanes, scale, momentMs, selected, hovered } = board
  const sheet = new Sheet()
  for (const bar of lanes.faults.bars) if ([selected, hovered].includes(bar.fault)) shadeFault(sheet, board, bar)
  // The violation has its own, more prominent line, and the end of the run needs none.
  if (momentMs !== (run.violation?.atMs ?? run.endedMs)) {
    sheet.add('note lit', flag(scale.x(momentMs), AXIS_PX - 1))
    sheet.add('moment', upright(scale.x(momentMs), AXIS_PX - 4, lanes.height))
  }
  for (const event of [selected, hovered]) if (event !== undefined) sheet.add('chosen', line(board.segmentOf(event)))
  return sheet
}

/** A tooltip next to the event, on the side with more space. */
function Card({ board, event }: { readonly board: Board; readonly event: RecordedEvent }): JSX.Element {
  const { lanes, scale } = board
  const { x1: x, y1: y } = board.segmentOf(event)
  const beside = (px: number): string => `${Math.max(px, 0) + 16}px`
  const style = {
    ...(x < scale.width / 2 ? { left: beside(x) } : { right: beside(scale.width - x) }),
    ...(y < lanes.height / 2 ? { top: beside(y) } : { bottom: beside(lanes.height - y) }),
  }
  const { where, text } = pageLineOf(event)
  return (
    <div id="card" style={style}>
      <span class="time">{inSeconds(event.atMs)} s</span>
      <b>{arrowed(where)}</b>
      <p>{text}</p>
    </div>
  )
}
