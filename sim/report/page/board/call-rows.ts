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
  readonly text: string
  readonly x: number
  readonly row: number
  /** Whether the label lies on its bar. */
  readonly isInside: boolean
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

const PADDING_PX = 5
const LABEL_LETTERS_MAX = 76
/** Fewer equal calls keep their own labels, since a retry or a second read may be the bug. */
const SERIES_CALLS_MIN = 4
/** Labels for more events than this would hide the few that matter. */
const LABELLED_MAX = 150

export function endOfActivity(event: Activity): number {
  return event.kind === 'span' ? event.untilMs : event.kind === 'call' ? (event.endedMs ?? event.atMs) : event.atMs
}

/** `events` are in order of time. Leases and streams get the first rows, so that they never lack a label. */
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
  const ofCalls = arrange(calls, scale, rowCountOf(ofSpans), calls.length > LABELLED_MAX ? 0 : rowsMax)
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
  return labels.reduce((count, { row }) => Math.max(count, row + 1), 0)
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
  for (const series of all) {
    const { events, x0, x1 } = series
    const { text, x, isInside } = labelOf(series, scale)
    const isFree = (edge: number): boolean => edge <= Math.min(x0, x)
    // While the label of the previous call is in the way, go down, so that a staircase reads from top to bottom.
    const previous = (labels.at(-1)?.row ?? firstRow) - firstRow
    const below = isFree(edges[previous] ?? 0) ? 0 : previous + 1
    const order = Array.from({ length: rowsMax }, (_, step) => (below + step) % rowsMax)
    const row = order.find((one) => isFree(edges[one] ?? 0))
    if (row === undefined) continue
    edges[row] = Math.max(x1, x + widthOf(text)) + PADDING_PX
    labels.push({ events, text, x, row: firstRow + row, isInside })
  }
  return labels
}

/** The label lies on a bar that is long enough, and otherwise on the side with room for it. */
function labelOf({ events, text: whole, x0, x1 }: Series, { width }: TimeScale): Omit<ActivityLabel, 'events' | 'row'> {
  const times = events.length > 1 ? ` (${events.length} times)` : ''
  const fitted = (roomPx: number): string => {
    const letters = Math.min(Math.floor(roomPx / LETTER_PX) - 1, LABEL_LETTERS_MAX) - times.length
    return (whole.length > letters ? `${whole.slice(0, letters - 1)}…` : whole) + times
  }
  const text = fitted(width - PADDING_PX)
  const labelPx = widthOf(text)
  if (events.length === 1 && labelPx + PADDING_PX <= x1 - x0) return { text, x: x0 + PADDING_PX, isInside: true }
  if (x1 + PADDING_PX + labelPx <= width) return { text, x: x1 + PADDING_PX, isInside: false }
  return { text, x: Math.max(x0 - labelPx - 1, 2), isInside: false }
}
