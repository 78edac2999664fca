/**
 * The state that the user controls: the time window, the highlighted key, the filters, and the selected time and event.
 * The page draws itself again after each change. This file draws nothing.
 */

import type { EventOf, RecordedEvent, Recording } from '../../../history/recording.ts'
import { Lanes, type Segment } from './lanes.ts'
import { TimeScale } from './time-scale.ts'
import { eventMentions } from './words.ts'

/** Hidden by default: these messages arrive every second and explain little. */
const NOISE: ReadonlySet<string> = new Set(['gossip', 'rows', 'digest', 'inSync', 'probe', 'probeAck', 'ping', 'pong'])

/** A lost frame has no arrival time, so its arrow spans this duration and this fraction of the way to the receiver. */
const LOST_MS = 9
const LOST_SHARE = 0.62

export function endMs(event: RecordedEvent): number {
  if (event.kind === 'frame') return event.arrivedMs ?? event.atMs + LOST_MS
  return event.kind === 'fault' ? event.untilMs : event.kind === 'call' ? (event.endedMs ?? event.atMs) : event.atMs
}

export class Board {
  readonly run: Recording
  readonly lanes: Lanes
  readonly scale: TimeScale
  /** The key to highlight, as typed; empty for none. */
  key = ''
  /** The events that mention this key. */
  lit: ReadonlySet<RecordedEvent> = new Set()
  /** The events that pass the filters, in order of time. */
  visible: readonly RecordedEvent[] = []
  /** Hidden kinds of frames between nodes. */
  readonly hiddenWhats: Set<string> = new Set()
  withClientFrames = false
  withReceived = true
  selected: RecordedEvent | undefined
  hovered: RecordedEvent | undefined
  momentMs: number
  /** Redraws the page. Must be called after changing the time window or a filter. */
  changed: () => void = () => {}

  constructor(run: Recording) {
    this.run = run
    this.lanes = new Lanes(run)
    this.scale = new TimeScale(run.endedMs)
    this.momentMs = run.violation?.atMs ?? run.endedMs
    for (const { what } of this.frameKinds()) if (NOISE.has(what)) this.hiddenWhats.add(what)
    this.highlight(run.violation?.key ?? '')
  }

  highlight(key: string): void {
    this.key = key
    this.lit = new Set(key === '' ? [] : this.run.events.filter((event) => eventMentions(event, key)))
    this.refilter()
  }

  /** Selects an event and its time. */
  select(event: RecordedEvent | undefined): void {
    this.selected = event
    this.setMoment(event?.atMs ?? this.momentMs)
  }

  setMoment(ms: number): void {
    this.momentMs = Math.min(Math.max(ms, 0), this.run.endedMs)
    this.changed()
  }

  /** The coordinates of an event's start and end, used for drawing, hit testing and selection. */
  segmentOf(event: RecordedEvent): Segment {
    const [x0, x1] = [this.scale.x(event.atMs), this.scale.x(endMs(event))]
    const y0 = this.lanes.yOf(event)
    if (event.kind !== 'frame') return { x0, y0, x1, y1: y0 }
    return { x0, y0, x1, y1: y0 + (this.lanes.y(event.to) - y0) * (event.arrivedMs === undefined ? LOST_SHARE : 1) }
  }

  /** While a key is highlighted, its events stand out and all others are dim. */
  toneOf(isLit: boolean): 'lit' | 'dim' | '' {
    return isLit ? 'lit' : this.lit.size > 0 ? 'dim' : ''
  }

  #isClientFrame({ from, to }: EventOf<'frame'>): boolean {
    return this.lanes.isClient(from) || this.lanes.isClient(to)
  }

  /** The kinds of frames between nodes, most frequent first, with those in `NOISE` at the end. */
  frameKinds(): readonly { readonly what: string; readonly count: number }[] {
    const counts = new Map<string, number>()
    for (const event of this.run.events)
      if (event.kind === 'frame' && !this.#isClientFrame(event))
        counts.set(event.what, (counts.get(event.what) ?? 0) + 1)
    return [...counts]
      .map(([what, count]) => ({ what, count }))
      .sort((a, b) => Number(NOISE.has(a.what)) - Number(NOISE.has(b.what)) || b.count - a.count)
  }

  /** Must be called after a change of the filters. */
  refilter(): void {
    this.visible = this.run.events.filter((event) => this.#passes(event))
    this.changed()
  }

  /** Events of the highlighted key bypass the filters, unless their lane is hidden. */
  #passes(event: RecordedEvent): boolean {
    switch (event.kind) {
      case 'frame':
        if (!this.lanes.isShown(event.from) || !this.lanes.isShown(event.to)) return false
        if (this.lit.has(event)) return true
        return this.#isClientFrame(event) ? this.withClientFrames : !this.hiddenWhats.has(event.what)
      case 'shown':
        return this.withReceived || this.lit.has(event)
      case 'call':
        return this.lanes.isShown(event.client)
      case 'fault':
      case 'write':
      case 'process':
      case 'note':
        return true
      case 'state':
        return false
    }
  }
}
