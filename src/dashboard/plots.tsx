/** The last 15 minutes of all nodes. The nodes keep the samples, so the plots are there when the page opens. */

import type { JSX, TargetedPointerEvent } from 'preact'
import { useState } from 'preact/hooks'
import type { SampleReport } from '../core/protocol/report.ts'
import { duration, NAMES_MAX } from '../diagnosis/words.ts'
import type { History } from './parts/server-call.ts'
import { pathOf, roundedUp } from './plot-line.ts'

const SPAN_MS_MAX = 900_000
/** The plots of a young cluster show at least this time. */
const SPAN_MS_LEAST = 60_000
/** A node that was away for this long leaves a gap. */
const GAP_MS = 12_000
const WIDTH = 300
const HEIGHT = 80
/** The lines of a plot differ by colour and by their dashes. */
const STYLES = 7

interface Plot {
  readonly title: string
  readonly value: (sample: SampleReport) => number | undefined
  readonly words: (value: number) => string
}

const figure = (value: number): string => value.toLocaleString('en-US', { maximumSignificantDigits: 3 })
const bytes = (value: number): string =>
  value < 1e6 ? `${figure(value / 1e3)} kB` : value < 1e9 ? `${figure(value / 1e6)} MB` : `${figure(value / 1e9)} GB`
const ms = (value: number): string => (value < 10 ? `${figure(value)} ms` : duration(value))

const PLOTS: readonly Plot[] = [
  { title: 'Keys written a second', value: ({ writesPerSecond }) => writesPerSecond, words: figure },
  { title: 'Reads a second', value: ({ readsPerSecond }) => readsPerSecond, words: figure },
  { title: 'Maximum staleness', value: ({ stalenessMs }) => stalenessMs, words: ms },
  { title: 'Write, median', value: ({ writeMs }) => writeMs?.p50, words: ms },
  { title: 'Write, slowest of 100', value: ({ writeMs }) => writeMs?.p99, words: ms },
  { title: 'Sync of the disk, median', value: ({ syncMs }) => syncMs?.p50, words: ms },
  { title: 'Disk sync time, 99th percentile', value: ({ syncMs }) => syncMs?.p99, words: ms },
  { title: 'Entries in memory', value: ({ entryBytes }) => entryBytes, words: bytes },
  { title: 'Log on disk', value: ({ logBytes }) => logBytes, words: bytes },
]

export function Plots({ nodes }: Pick<History, 'nodes'>): JSX.Element | null {
  const [only, setOnly] = useState<string>()
  const latest = Math.max(0, ...nodes.flatMap(({ samples }) => samples.at(-1)?.atMs ?? 0))
  if (latest === 0) return null
  const first = Math.min(latest, ...nodes.flatMap(({ samples }) => samples[0]?.atMs ?? latest))
  const spanMs = Math.min(SPAN_MS_MAX, Math.max(SPAN_MS_LEAST, latest - first))
  return (
    <section>
      <h2>The last {duration(spanMs)}</h2>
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
      <ul class="cards plots">
        {PLOTS.map((plot) => (
          <PlotCard key={plot.title} plot={plot} nodes={nodes} only={only} toMs={latest} spanMs={spanMs} />
        ))}
      </ul>
    </section>
  )
}

function PlotCard({
  plot: { title, value, words },
  nodes,
  only,
  toMs,
  spanMs,
}: Pick<History, 'nodes'> & {
  readonly plot: Plot
  /** The one node to show. */
  readonly only: string | undefined
  readonly toMs: number
  readonly spanMs: number
}): JSX.Element | null {
  const [aimMs, setAim] = useState<number>()
  const lines = nodes.flatMap(({ name, samples }, at) => {
    if (only !== undefined && name !== only) return []
    return { name, at, points: samples.map((sample) => ({ atMs: sample.atMs, value: value(sample) })) }
  })
  const values = lines.flatMap(({ points }) => points.flatMap((point) => point.value ?? []))
  if (values.length === 0) return null
  const area = { width: WIDTH, height: HEIGHT, fromMs: toMs - spanMs, toMs, most: roundedUp(Math.max(...values)) }
  const atMs = aimMs ?? toMs
  const readings = lines.flatMap(({ name, points }) => {
    const near = points.findLast((point) => point.atMs <= atMs + GAP_MS / 4)
    return near?.value === undefined || atMs - near.atMs > GAP_MS ? [] : [{ name, value: near.value }]
  })
  const reading =
    readings.length > NAMES_MAX
      ? `${rangeOf(readings.map((one) => one.value))
          .map(words)
          .join(' to ')} at ${readings.length} nodes`
      : readings.map((one) => `${one.name} ${words(one.value)}`).join(', ')
  const aim = (event: TargetedPointerEvent<SVGSVGElement>): void => {
    const { left, width } = event.currentTarget.getBoundingClientRect()
    setAim(area.fromMs + ((event.clientX - left) / width) * spanMs)
  }
  return (
    <li class="card">
      <h3>{title}</h3>
      <svg
        class="plot"
        viewBox={`0 0 ${WIDTH} ${HEIGHT}`}
        preserveAspectRatio="none"
        role="img"
        aria-label={`${title}: ${reading}`}
        onPointerMove={aim}
        onPointerLeave={() => setAim(undefined)}
      >
        <path class="grid" d={`M0 0H${WIDTH}M0 ${HEIGHT / 2}H${WIDTH}M0 ${HEIGHT}H${WIDTH}`} />
        {aimMs !== undefined && <path class="aim" d={`M${((aimMs - area.fromMs) / spanMs) * WIDTH} 0V${HEIGHT}`} />}
        {lines.map(({ name, at, points }) => (
          <path key={name} class={`series series-${at % STYLES}`} d={pathOf(points, area, GAP_MS)} />
        ))}
      </svg>
      <p class="quiet">
        up to {words(area.most)}; {aimMs === undefined ? 'now' : `${duration(toMs - aimMs)} ago`}:{' '}
        {reading || 'nothing'}
      </p>
    </li>
  )
}

/** The least and the greatest value, or one value if all are equal. */
function rangeOf(values: readonly number[]): readonly number[] {
  return [...new Set([Math.min(...values), Math.max(...values)])]
}
