/**
 * The state that the user controls: the time window, the highlighted key, the filters, and the selected time and event.
 * The page draws itself again after each change. This file draws nothing.
 */

import { isHiddenKey } from '../../../../src/core/model/hidden-key.ts'
import type { EventOf, MessageGroup, RecordedEvent, Recording } from '../../../history/recording.ts'
import { endOfActivity } from './call-rows.ts'
import { Lanes, type Segment } from './lanes.ts'
import { Outcome } from './outcome.ts'
import { TimeScale } from './time-scale.ts'
import { eventMentions, isOneValue, MESSAGE_GROUPS } from './words.ts'

/** The overview of a run that has passed ends this much later than its last event of interest. */
const OVERVIEW_STRETCH = 1.15
/** With more calls than this, the lanes of the clients are hidden at first, unless the run has a program. */
const FEW_CALLS = 60

/** A lost frame has no arrival time, so its arrow spans this duration and this fraction of the way to the receiver. */
const LOST_MS = 9
const LOST_SHARE = 0.62

export function endMs(event: RecordedEvent): number {
  if (event.kind === 'frame') return event.arrivedMs ?? event.atMs + LOST_MS
  if (event.kind === 'call' || event.kind === 'span') return endOfActivity(event)
  return event.kind === 'fault' ? event.untilMs : event.atMs
}

export class Board {
  readonly run: Recording
  readonly outcome: Outcome
  readonly lanes: Lanes
  readonly scale: TimeScale
  /** The key to highlight, as typed; empty for none. */
  key = ''
  /** The events that mention this key. */
  lit: ReadonlySet<RecordedEvent> = new Set()
  /** The changes that ribbons show. Empty if the highlighted key is a merged value with several parts. */
  ribbonChanges: readonly EventOf<'write' | 'shown'>[] = []
  /** The events that pass the filters, in order of time. */
  visible: readonly RecordedEvent[] = []
  /** The groups of messages that are shown. */
  readonly groups: Set<MessageGroup> = new Set()
  withReceived = false
  withNotes = false
  selected: RecordedEvent | undefined
  hovered: RecordedEvent | undefined
  momentMs: number
  /** Redraws the page. Must be called after changing the time window or a filter. */
  changed: () => void = () => {}

  constructor(run: Recording) {
    this.run = run
    this.outcome = new Outcome(run)
    this.lanes = new Lanes(run)
    const hasFailed = run.violation !== undefined
    this.scale = new TimeScale(run.endedMs, hasFailed ? run.endedMs : this.outcome.endMs * OVERVIEW_STRETCH)
    const calls = run.events.filter(({ kind }) => kind === 'call').length
    // Many violations concern what a client has seen.
    this.lanes.withClients = this.lanes.hasClients && (hasFailed || calls <= FEW_CALLS || run.program !== undefined)
    // The final checks write and stop nodes without waiting for the others.
    this.momentMs = run.violation?.atMs ?? run.finalChecksMs ?? run.endedMs
    const { keys } = this.outcome
    const onlyKey = keys.length === 1 ? keys.find((key) => !isHiddenKey(key)) : undefined
    this.highlight(run.violation?.key ?? onlyKey ?? '')
  }

  highlight(key: string): void {
    this.key = key
    this.lit = new Set(key === '' ? [] : this.run.events.filter((event) => eventMentions(event, key)))
    const changes = [...this.lit].filter((event) => event.kind === 'write' || event.kind === 'shown')
    this.ribbonChanges = isOneValue(changes) ? changes : []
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

  /** The groups of which this run has messages, with their numbers. */
  messageCounts(): ReadonlyMap<MessageGroup, number> {
    const counts = new Map((Object.keys(MESSAGE_GROUPS) as MessageGroup[]).map((group) => [group, 0]))
    for (const event of this.run.events)
      if (event.kind === 'frame') counts.set(event.group, (counts.get(event.group) ?? 0) + 1)
    return new Map([...counts].filter(([, count]) => count > 0))
  }

  /** The requests of clients need the lanes of the clients. */
  showGroup(group: MessageGroup, isShown: boolean): void {
    if (isShown) this.groups.add(group)
    else this.groups.delete(group)
    if (isShown && group === 'clients') this.lanes.withClients = true
    this.refilter()
  }

  /** Must be called after a change of the filters. */
  refilter(): void {
    this.visible = this.run.events.filter((event) => this.#passes(event))
    this.changed()
  }

  /** The highlighted key always shows when the nodes received it. */
  #passes(event: RecordedEvent): boolean {
    switch (event.kind) {
      case 'frame':
        return this.groups.has(event.group) && this.lanes.isShown(event.from) && this.lanes.isShown(event.to)
      case 'shown':
        return this.withReceived || this.lit.has(event)
      case 'call':
      case 'span':
        return this.lanes.withClients
      case 'write':
        return this.outcome.writes.has(event) || this.withReceived || this.lit.has(event)
      case 'note':
        return event.remark === undefined ? this.withNotes : this.lanes.withClients
      case 'fault':
      case 'process':
        return true
      case 'state':
        return false
    }
  }
}
