/** The geometry of a chart: the scale of its value axis, and the line through its samples. */

export interface Point {
  readonly atMs: number
  readonly value: number | undefined
}

export interface ChartArea {
  readonly width: number
  readonly height: number
  readonly fromMs: number
  readonly toMs: number
  /** The value at the upper edge. */
  readonly max: number
}

export type Quantity = 'rate' | 'duration' | 'bytes'

interface Unit {
  /** The size of the unit in events per second, milliseconds or bytes. */
  readonly factor: number
  readonly suffix: string
}

const UNITS: Readonly<Record<Quantity, readonly [Unit, ...Unit[]]>> = {
  rate: [
    { factor: 1, suffix: '/s' },
    { factor: 1_000, suffix: 'k/s' },
  ],
  duration: [
    { factor: 1, suffix: ' ms' },
    { factor: 1_000, suffix: ' s' },
    { factor: 60_000, suffix: ' min' },
    { factor: 3_600_000, suffix: ' h' },
  ],
  bytes: [
    { factor: 1, suffix: ' B' },
    { factor: 2 ** 10, suffix: ' KiB' },
    { factor: 2 ** 20, suffix: ' MiB' },
    { factor: 2 ** 30, suffix: ' GiB' },
  ],
}

function unitOf(quantity: Quantity, value: number): Unit {
  return UNITS[quantity].findLast(({ factor }) => factor <= value) ?? UNITS[quantity][0]
}

export function formatValue(quantity: Quantity, value: number, unit: Unit = unitOf(quantity, value)): string {
  return (value / unit.factor).toLocaleString('en-US', { maximumSignificantDigits: 3 }) + unit.suffix
}

/** An axis from 0 to a round value that includes `peak`. Its labels run from top to bottom, and share one unit. */
export function valueAxis(
  quantity: Quantity,
  peak: number,
): { readonly max: number; readonly labels: readonly string[] } {
  const unit = unitOf(quantity, peak)
  const max = roundedUp(peak / unit.factor) * unit.factor
  return { max, labels: [max, max / 2, 0].map((value) => formatValue(quantity, value, unit)) }
}

/** Rounds up to 1, 2 or 5 times a power of ten. */
export function roundedUp(value: number): number {
  if (!(value > 0)) return 1
  const unit = 10 ** Math.floor(Math.log10(value))
  return [1, 2, 5, 10].map((step) => step * unit).find((step) => step >= value * 0.999) ?? 10 * unit
}

/** An SVG path that breaks wherever values are more than `gapMs` apart. An isolated value appears as a short dash. */
export function pathOf(points: readonly Point[], area: ChartArea, gapMs: number): string {
  const { width, height, fromMs, toMs, max } = area
  let path = ''
  let latestMs = Number.NEGATIVE_INFINITY
  for (const { atMs, value } of points) {
    if (value === undefined || atMs < fromMs) continue
    const x = ((atMs - fromMs) / (toMs - fromMs)) * width
    const y = height - (Math.min(value, max) / max) * height
    const position = `${x.toFixed(1)} ${y.toFixed(1)}`
    path += atMs - latestMs > gapMs ? `M${position}m-1 0h2` : `L${position}`
    latestMs = atMs
  }
  return path
}
