/**
 * Arranges the calls, leases and streams of one lane in rows, so that each has room for its bar and its label. Calls that
 * are close together form a staircase in order of time. If the rows run out, the remaining calls lose only their labels.
 */

import type { EventOf } from '../../../history/recording.ts'
import { LETTER_PX, widthOf } from './fault-rows.ts'
import type { TimeScale } from './time-scale.ts'
import { activityLabel } from './words.ts'

/** An event in the lane of a client or process. Only a remark of the program is such a note. */
export type Activity = EventOf<'call' | 'span' | 'note'>

export interface ActivityLabel {
  /** The event, and its repetitions that follow too closely for labels of their own. */
  readonly events: readonly Activity[]
  readonly lines: readonly string[]
  /** The start of the lines, or their end if they are left of the bar, px. */
  readonly x: number
  /** The row of the bar and of the first line. */
  readonly row: number
  readonly side: 'inside' | 'right' | 'left'
}

export interface CallRows {
  readonly labels: readonly ActivityLabel[]
  readonly rows: ReadonlyMap<Activity, number>
  /** The number of events without a label. They share the last row. */
  readonly omitted: number
  readonly count: number
}

interface Series {
  readonly events: Activity[]
  readonly text: string
  readonly x0: number
  x1: number
}

const PADDING_PX = 7
const LABEL_LETTERS_MAX = 90
const LINES_MAX = 3
/** Fewer equal calls keep their own labels, since a retry or a second read may be the bug. */
const SERIES_CALLS_MIN = 4

export function endOfActivity(event: Activity): number {
  return event.kind === 'span' ? event.untilMs : event.kind === 'call' ? (event.endedMs ?? event.atMs) : event.atMs
}

/** `events` are in order of time. Leases and streams get the first rows, so that calls never take their room. */
export function callRows(events: readonly Activity[], scale: TimeScale, rowsMax: number): CallRows {
  const spans = seriesOf(
    events.filter(({ kind }) => kind === 'span'),
    scale,
  )
  const calls = seriesOf(
    events.filter(({ kind }) => kind !== 'span'),
    scale,
  )
  const ofSpans = arrange(spans, scale, 0, rowsMax)
  const ofCalls = arrange(calls, scale, rowCountOf(ofSpans), rowsMax)
  const labels = [...ofSpans, ...ofCalls]
  const rows = new Map(labels.flatMap(({ events, row }) => events.map((event) => [event, row] as const)))
  const labelledRows = rowCountOf(labels)
  const omitted = [...spans, ...calls].flatMap(({ events }) => events).filter((event) => !rows.has(event))
  for (const event of omitted) rows.set(event, labelledRows)
  // The note that counts them has a row of its own, unless the lane has no labels at all.
  const extraRows = omitted.length === 0 ? 0 : labelledRows === 0 ? 1 : 2
  return { labels, rows, omitted: omitted.length, count: Math.max(1, labelledRows + extraRows) }
}

function rowCountOf(labels: readonly ActivityLabel[]): number {
  return labels.reduce((count, { row, lines }) => Math.max(count, row + lines.length), 0)
}

/** Joins equal calls, such as those of a loop that polls, while each begins within the label of the previous one. */
function seriesOf(events: readonly Activity[], scale: TimeScale): Series[] {
  const all: Series[] = []
  const latest = new Map<string, Series>()
  const singleOf = (event: Activity, text: string): Series[] => {
    const span = scale.visible(event.atMs, endOfActivity(event))
    return span === undefined ? [] : [{ events: [event], text, ...span }]
  }
  for (const event of events)
    for (const single of singleOf(event, activityLabel(event))) {
      const before = latest.get(single.text)
      const continues = before !== undefined && single.x0 < before.x1 + widthOf(single.text) + 2 * PADDING_PX
      if (continues) {
        before.events.push(event)
        before.x1 = Math.max(before.x1, single.x1)
      } else {
        latest.set(single.text, single)
        all.push(single)
      }
    }
  const split = (series: Series): Series[] =>
    series.events.length >= SERIES_CALLS_MIN ? [series] : series.events.flatMap((event) => singleOf(event, series.text))
  const order = new Map(events.map((event, at) => [event, at]))
  const placeOf = ({ events: [first] }: Series): number => (first && order.get(first)) ?? 0
  return all.flatMap(split).sort((a, b) => placeOf(a) - placeOf(b))
}

function arrange(all: readonly Series[], scale: TimeScale, firstRow: number, rowsMax: number): ActivityLabel[] {
  /** Row → the right edge of its last bar and label, px. */
  const edges: number[] = []
  const labels: ActivityLabel[] = []
  let lastRow = 0
  for (const series of rowsMax === 0 ? [] : all) {
    const { lines, x, side } = labelOf(series, scale)
    const labelPx = Math.max(...lines.map(widthOf))
    const leftX = side === 'left' ? x - labelPx : series.x0
    const rightX = side === 'right' ? x + labelPx : series.x1
    const isFree = (row: number): boolean => (edges[row] ?? Number.NEGATIVE_INFINITY) <= leftX
    const hasRoom = (row: number): boolean => row + lines.length <= rowsMax && lines.every((_, at) => isFree(row + at))
    // While the previous label is in the way, go down, so that a staircase reads from top to bottom.
    const below = isFree(lastRow) ? 0 : lastRow + 1
    const row = Array.from({ length: rowsMax }, (_, step) => (below + step) % rowsMax).find(hasRoom)
    if (row === undefined) continue
    lastRow = row + lines.length - 1
    for (let taken = row; taken <= lastRow; taken++) edges[taken] = rightX + PADDING_PX
    labels.push({ events: series.events, lines, x, side, row: firstRow + row })
  }
  return labels
}

/** The label lies on a bar that is long enough. Otherwise it is beside the bar, on several lines if neither side has room. */
function labelOf(series: Series, { width }: TimeScale): Pick<ActivityLabel, 'lines' | 'x' | 'side'> {
  const { events, x0, x1 } = series
  const whole = series.text.length > LABEL_LETTERS_MAX ? `${series.text.slice(0, LABEL_LETTERS_MAX)}…` : series.text
  const text = events.length > 1 ? `${whole} (${events.length} times)` : whole
  const places = [
    { side: 'inside', x: x0 + PADDING_PX, roomPx: x1 - x0 - PADDING_PX },
    { side: 'right', x: x1 + PADDING_PX, roomPx: width - x1 - PADDING_PX },
    { side: 'left', x: x0 - PADDING_PX, roomPx: x0 - PADDING_PX },
  ] as const
  // The bars of a series would show through its label.
  const fits = ({ side, roomPx }: (typeof places)[number]): boolean =>
    roomPx >= widthOf(text) && (side !== 'inside' || events.length === 1)
  const { side, x, roomPx } = places.find(fits) ?? places.reduce((a, b) => (b.roomPx > a.roomPx ? b : a))
  return { lines: wrapped(text, Math.max(Math.floor(roomPx / LETTER_PX) - 1, 2)), x, side }
}

function wrapped(text: string, letters: number): string[] {
  const lines: string[] = []
  let rest = text
  while (rest.length > letters && lines.length < LINES_MAX - 1) {
    const space = rest.lastIndexOf(' ', letters)
    const end = space > letters / 3 ? space : letters
    lines.push(rest.slice(0, end))
    rest = rest.slice(end).trimStart()
  }
  return [...lines, rest.length > letters ? `${rest.slice(0, letters - 1)}…` : rest]
}
