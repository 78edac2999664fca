/** Charts of the last 15 minutes. The nodes keep the samples, so the charts include the time before the page opened. */

import type { JSX, TargetedPointerEvent } from 'preact'
import { useState } from 'preact/hooks'
import type { SampleReport } from '../core/protocol/report.ts'
import { duration, NAMES_MAX } from '../diagnosis/words.ts'
import { formatValue, pathOf, type Quantity, valueAxis } from './chart-geometry.ts'
import type { History } from './parts/server-call.ts'

const SPAN_MS_MAX = 900_000
/** The minimum length of the time axis, for a cluster that has just started. */
const SPAN_MS_MIN = 60_000
/** Samples that are further apart are not connected. */
const GAP_MS = 12_000
const WIDTH = 300
const HEIGHT = 80
/** The number of line styles in page.css. They differ in colour and dash pattern. */
const STYLES = 7
const NO_BREAK_SPACE = '\u00a0'

interface Chart {
  readonly title: string
  readonly value: (sample: SampleReport) => number | undefined
  readonly quantity: Quantity
}

const CHARTS: readonly Chart[] = [
  { title: 'Write rate (keys)', quantity: 'rate', value: (sample) => sample.writesPerSecond },
  { title: 'Read rate (keys)', quantity: 'rate', value: (sample) => sample.readsPerSecond },
  { title: 'Maximum staleness', quantity: 'duration', value: (sample) => sample.stalenessMs },
  { title: 'Write latency (p50)', quantity: 'duration', value: (sample) => sample.writeMs?.p50 },
  { title: 'Write latency (p99)', quantity: 'duration', value: (sample) => sample.writeMs?.p99 },
  { title: 'Data size (keys and values)', quantity: 'bytes', value: (sample) => sample.entryBytes },
  { title: 'Disk sync latency (p50)', quantity: 'duration', value: (sample) => sample.syncMs?.p50 },
  { title: 'Disk sync latency (p99)', quantity: 'duration', value: (sample) => sample.syncMs?.p99 },
  { title: 'Log size on disk', quantity: 'bytes', value: (sample) => sample.logBytes },
]

export function Charts({ nodes }: Pick<History, 'nodes'>): JSX.Element | null {
  const [only, setOnly] = useState<string>()
  const latest = Math.max(0, ...nodes.flatMap(({ samples }) => samples.at(-1)?.atMs ?? 0))
  if (latest === 0) return null
  const first = Math.min(latest, ...nodes.flatMap(({ samples }) => samples[0]?.atMs ?? latest))
  const spanMs = Math.min(SPAN_MS_MAX, Math.max(SPAN_MS_MIN, latest - first))
  return (
    <section>
      <h2>Metrics, last {duration(spanMs)}</h2>
      <p class="legend">
        {nodes.map(({ name }, at) => (
          <button
            key={name}
            type="button"
            aria-pressed={only === name}
            onClick={() => setOnly(only === name ? undefined : name)}
          >
            <svg aria-hidden="true" width="24" height="8">
              <path class={`series series-${at % STYLES}`} d="M0 4L24 4" />
            </svg>{' '}
            {name}
          </button>
        ))}
      </p>
      <ul class="cards charts">
        {CHARTS.map((chart) => (
          <ChartCard key={chart.title} chart={chart} nodes={nodes} only={only} toMs={latest} spanMs={spanMs} />
        ))}
      </ul>
    </section>
  )
}

function ChartCard({
  chart: { title, value, quantity },
  nodes,
  only,
  toMs,
  spanMs,
}: Pick<History, 'nodes'> & {
  readonly chart: Chart
  /** The one node to show. */
  readonly only: string | undefined
  readonly toMs: number
  readonly spanMs: number
}): JSX.Element | null {
  const [cursorMs, setCursorMs] = useState<number>()
  const lines = nodes.flatMap(({ name, samples }, at) => {
    if (only !== undefined && name !== only) return []
    return { name, at, points: samples.map((sample) => ({ atMs: sample.atMs, value: value(sample) })) }
  })
  const values = lines.flatMap(({ points }) => points.flatMap((point) => point.value ?? []))
  if (values.length === 0) return null
  const { max, labels } = valueAxis(quantity, Math.max(...values))
  const area = { width: WIDTH, height: HEIGHT, fromMs: toMs - spanMs, toMs, max }
  const atMs = cursorMs ?? toMs
  const readings = lines.flatMap(({ name, points }) => {
    const near = points.findLast((point) => point.atMs <= atMs + GAP_MS / 4)
    return near?.value === undefined || atMs - near.atMs > GAP_MS ? [] : [{ name, value: near.value }]
  })
  const summary = summaryOf(readings, quantity)
  const moveCursor = (event: TargetedPointerEvent<SVGSVGElement>): void => {
    const { left, width } = event.currentTarget.getBoundingClientRect()
    setCursorMs(area.fromMs + ((event.clientX - left) / width) * spanMs)
  }
  return (
    <li class="card">
      <h3>{title}</h3>
      <div class="chart-frame">
        <Axis kind="value" labels={labels} />
        <svg
          class="chart"
          viewBox={`0 0 ${WIDTH} ${HEIGHT}`}
          preserveAspectRatio="none"
          role="img"
          aria-label={`${title}: ${summary}`}
          onPointerMove={moveCursor}
          onPointerLeave={() => setCursorMs(undefined)}
        >
          <path class="grid" d={`M0 0H${WIDTH}M0 ${HEIGHT / 2}H${WIDTH}M0 ${HEIGHT}H${WIDTH}`} />
          {cursorMs !== undefined && (
            <path class="cursor" d={`M${((cursorMs - area.fromMs) / spanMs) * WIDTH} 0V${HEIGHT}`} />
          )}
          {lines.map(({ name, at, points }) => (
            <path key={name} class={`series series-${at % STYLES}`} d={pathOf(points, area, GAP_MS)} />
          ))}
        </svg>
        <Axis kind="time" labels={[area.fromMs, toMs - spanMs / 2, toMs].map(timeOfDay)} />
      </div>
      <small>
        {cursorMs === undefined ? 'Latest' : timeOfDay(cursorMs)}: {summary}
      </small>
    </li>
  )
}

/** The labels are HTML, because text inside the SVG would be stretched with it. */
function Axis({ kind, labels }: { readonly kind: 'value' | 'time'; readonly labels: readonly string[] }): JSX.Element {
  return (
    <div class={`axis ${kind}-axis`}>
      {labels.map((label) => (
        <span key={label}>{label}</span>
      ))}
    </div>
  )
}

function timeOfDay(atMs: number): string {
  return new Date(atMs).toLocaleTimeString('en-GB')
}

/** The value of each node, or their range if there are many nodes. */
function summaryOf(readings: readonly { readonly name: string; readonly value: number }[], quantity: Quantity): string {
  const format = (value: number): string => formatValue(quantity, value)
  if (readings.length === 0) return 'no data'
  if (readings.length <= NAMES_MAX)
    return readings.map(({ name, value }) => `${name} ${format(value)}`.replaceAll(' ', NO_BREAK_SPACE)).join(', ')
  const values = readings.map(({ value }) => value)
  const range = new Set([format(Math.min(...values)), format(Math.max(...values))])
  return `${[...range].join(' to ')} across ${readings.length} nodes`
}
