/**
 * The visible time window and its position on the screen. The window exceeds the run only by a small margin, and has a
 * minimum length.
 */

interface Tick {
  readonly ms: number
  readonly text: string
}

const NARROWEST_MS = 2
/** The free margin at both ends, as a share of the whole run. */
const MARGIN = 0.012

export class TimeScale {
  readonly wholeMs: number
  /** The first window ends at this time. The rest of the run is idle, or belongs to the simulator's checks. */
  readonly #overviewMs: number
  fromMs = 0
  toMs = 0
  /** The width of the window on the screen, px. */
  width = 1

  constructor(wholeMs: number, overviewMs: number = wholeMs) {
    this.wholeMs = Math.max(wholeMs, NARROWEST_MS)
    this.#overviewMs = Math.min(Math.max(overviewMs, NARROWEST_MS), this.wholeMs)
    this.fromMs = -this.#overviewMs * MARGIN
    this.toMs = this.#overviewMs * (1 + MARGIN)
  }

  get spanMs(): number {
    return this.toMs - this.fromMs
  }

  get isZoomedIn(): boolean {
    return this.spanMs < this.#overviewMs * (1 + 2 * MARGIN) * 0.9999
  }

  x(ms: number): number {
    return ((ms - this.fromMs) / this.spanMs) * this.width
  }

  ms(x: number): number {
    return this.fromMs + (x / this.width) * this.spanMs
  }

  contains(ms: number): boolean {
    return ms >= this.fromMs && ms <= this.toMs
  }

  /** The part of a time span that the window shows, px; `undefined` if it shows none. */
  visible(fromMs: number, toMs: number): { readonly x0: number; readonly x1: number } | undefined {
    const [x0, x1] = [Math.max(this.x(fromMs), 0), Math.min(this.x(toMs), this.width)]
    return x0 <= x1 ? { x0, x1 } : undefined
  }

  show(fromMs: number, toMs: number): void {
    const [least, most] = [-this.wholeMs * MARGIN, this.wholeMs * (1 + MARGIN)]
    const span = Math.min(Math.max(toMs - fromMs, NARROWEST_MS), most - least)
    const middle = (fromMs + toMs) / 2
    this.fromMs = Math.min(Math.max(middle - span / 2, least), most - span)
    this.toMs = this.fromMs + span
  }

  showWhole(): void {
    this.fromMs = -this.wholeMs * MARGIN
    this.toMs = this.wholeMs * (1 + MARGIN)
  }

  /** Changes the length of the window by `factor`. The time at `x` keeps its position. */
  zoom(factor: number, x: number = this.width / 2): void {
    const fixed = this.ms(x)
    const share = x / this.width
    const span = Math.min(Math.max(this.spanMs * factor, NARROWEST_MS), this.wholeMs * (1 + 2 * MARGIN))
    this.show(fixed - share * span, fixed + (1 - share) * span)
  }

  pan(px: number): void {
    const ms = (px / this.width) * this.spanMs
    this.show(this.fromMs + ms, this.toMs + ms)
  }
}

/** The smallest round duration of at least `ms`: 1, 2 or 5 times a power of ten. */
export function roundMs(ms: number): number {
  const power = 10 ** Math.floor(Math.log10(ms))
  for (const times of [1, 2, 5]) if (power * times >= ms) return power * times
  return power * 10
}

export function ticksOf(scale: TimeScale): Tick[] {
  const step = roundMs((scale.spanMs / scale.width) * Math.min(88, scale.width / 5))
  const digits = Math.max(0, Math.min(6, -Math.floor(Math.log10(step / 1000) + 1e-9)))
  const ticks: Tick[] = []
  for (let n = Math.ceil(Math.max(scale.fromMs, 0) / step); n * step <= Math.min(scale.toMs, scale.wholeMs); n++)
    ticks.push({ ms: n * step, text: `${((n * step) / 1000).toFixed(digits)} s` })
  return ticks
}
