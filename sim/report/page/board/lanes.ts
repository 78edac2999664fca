/**
 * The vertical layout of the picture: the time axis, a few rows of faults, a lane for each node, the strip of their
 * agreement, and a lane for each process and each other client, with as many rows as its calls need. Also computes the states of each node's process as time spans.
 */

import type { RecordedEvent, Recording } from '../../../history/recording.ts'
import { type Activity, type CallRows, callRows, endOfActivity } from './call-rows.ts'
import type { FaultRows } from './fault-rows.ts'
import type { TimeScale } from './time-scale.ts'

/** A straight line in the picture, px. Both ends of a point are equal. */
export interface Segment {
  readonly x0: number
  readonly y0: number
  readonly x1: number
  readonly y1: number
}

interface Stretch {
  readonly fromMs: number
  readonly toMs: number
  readonly state: 'up' | 'starting' | 'down' | 'paused'
}

/** The lane of a process, of a client without one, or of the program's remarks. */
export interface CallerLane {
  readonly name: string
  readonly kind: 'process' | 'client' | 'remarks'
  readonly isOfProgram: boolean
  /** The nodes that have answered its calls. */
  readonly nodes: Set<string>
  top: number
  /** It never shrinks, so that the lanes stay in place while the user zooms in. */
  rowCount: number
}

export const CALL_ROW_PX = 16
/** The lanes share this many rows for calls, but each may have at least `LANE_ROWS_LEAST`. */
const CALL_ROWS = 60
const LANE_ROWS_LEAST = 6
const LANE_ROWS_MOST = 24
/** The simulator's own clients make too many calls for a staircase, and get labels only when the user zooms in. */
const PLANNED_ROWS_MOST = 2
const PLANNED_LABELS_MOST = 20
export const AXIS_PX = 33
export const FAULT_ROW_PX = 20
/** The height of the strip that shows whether the nodes agree, with its label, px. */
const AGREEMENT_PX = 44

export class Lanes {
  faults: FaultRows = { bars: [], omitted: 0, count: 0 }
  /** It never shrinks, so that the lanes stay in place while the user zooms in. */
  faultRows = 0
  /** Node → the states of its process. */
  readonly processes: ReadonlyMap<string, readonly Stretch[]>
  withClients = true
  /** The distance between the lanes of two nodes, px. */
  nodeGap = 72
  readonly callers: readonly CallerLane[]
  /** The calls of the time window. */
  calls: ReadonlyMap<CallerLane, CallRows> = new Map()
  height = 0

  readonly #run: Recording
  /** Name → lane index. */
  readonly #nodes: ReadonlyMap<string, number>
  /** A process may have the name of a client. */
  readonly #clients = new Map<string, CallerLane>()
  readonly #userProcesses = new Map<string, CallerLane>()
  readonly #remarks: CallerLane = newLane('program', 'remarks', true)

  constructor(run: Recording) {
    this.#run = run
    this.#nodes = new Map(run.nodes.map((name, i) => [name, i]))
    for (const { name, clients } of run.program?.processes ?? []) {
      const lane = newLane(name, 'process', true)
      this.#userProcesses.set(name, lane)
      for (const client of clients) this.#clients.set(client, lane)
    }
    const ofProgram = new Set(run.program?.clients)
    for (const name of run.clients)
      if (!this.#clients.has(name)) this.#clients.set(name, newLane(name, 'client', ofProgram.has(name)))
    for (const event of run.events)
      if (event.kind === 'call' && event.node !== '') this.laneOf(event)?.nodes.add(event.node)
    const remarks = run.events.some((event) => 'remark' in event) ? [this.#remarks] : []
    this.callers = [...new Set([...this.#userProcesses.values(), ...this.#clients.values(), ...remarks])]
    this.processes = new Map(run.nodes.map((name) => [name, stretchesOf(run, name)]))
  }

  /** Distributes the lanes over about `roomPx`. `events` are those that pass the filters. */
  fit(roomPx: number, faults: FaultRows, events: readonly RecordedEvent[], scale: TimeScale): void {
    this.faults = faults
    this.faultRows = Math.max(this.faultRows, faults.count)
    this.#arrangeCalls(events, scale)
    const callersPx = this.shownCallers.reduce((px, lane) => px + this.heightOf(lane), 0)
    const rest = roomPx - this.firstNodeTop - AGREEMENT_PX - callersPx
    this.nodeGap = Math.min(Math.max(rest / Math.max(this.#nodes.size, 1), this.#nodes.size > 8 ? 26 : 50), 76)
    let top = this.agreementBottom
    for (const lane of this.shownCallers) {
      lane.top = top
      top += this.heightOf(lane)
    }
    this.height = Math.ceil(top)
  }

  #arrangeCalls(events: readonly RecordedEvent[], scale: TimeScale): void {
    const byLane = new Map(this.shownCallers.map((lane) => [lane, [] as Activity[]]))
    for (const event of events.filter(isActivity)) {
      const lane = this.laneOf(event)
      const isInWindow = scale.visible(event.atMs, endOfActivity(event)) !== undefined
      if (lane !== undefined && isInWindow) byLane.get(lane)?.push(event)
    }
    const share = Math.floor(CALL_ROWS / byLane.size)
    const rowsMax = Math.min(Math.max(share, LANE_ROWS_LEAST), LANE_ROWS_MOST)
    const arrange = (lane: CallerLane, own: readonly Activity[]): CallRows => {
      const plannedRows = own.length > PLANNED_LABELS_MOST ? 0 : PLANNED_ROWS_MOST
      return callRows(own, scale, lane.isOfProgram ? rowsMax : plannedRows)
    }
    this.calls = new Map([...byLane].map(([lane, own]) => [lane, arrange(lane, own)]))
    for (const [lane, { count }] of this.calls) lane.rowCount = Math.max(lane.rowCount, count)
  }

  get hasClients(): boolean {
    return this.callers.length > 0
  }

  get shownCallers(): readonly CallerLane[] {
    return this.withClients ? this.callers : []
  }

  /** The lane of a call, a span, a remark, or the fault of a process. */
  laneOf(event: RecordedEvent): CallerLane | undefined {
    if ('remark' in event) return this.#remarks
    if ('process' in event && event.process !== undefined) return this.#userProcesses.get(event.process)
    return 'client' in event ? this.#clients.get(event.client) : undefined
  }

  isOfProgram(event: RecordedEvent): boolean {
    return this.laneOf(event)?.isOfProgram === true
  }

  heightOf(lane: CallerLane): number {
    return (headRowsOf(lane) + lane.rowCount) * CALL_ROW_PX + 2 * this.#lanePaddingPx
  }

  /** The vertical centre of a row of calls. A process has its runs and outages in row -1. */
  rowY(lane: CallerLane, row: number): number {
    return lane.top + this.#lanePaddingPx + (headRowsOf(lane) + row + 0.5) * CALL_ROW_PX
  }

  /** The vertical centre of the first row. */
  headY(lane: CallerLane): number {
    return this.rowY(lane, -headRowsOf(lane))
  }

  get #lanePaddingPx(): number {
    return this.callers.length > 12 ? 0 : 4
  }

  get firstNodeTop(): number {
    return AXIS_PX + this.faultRows * FAULT_ROW_PX + 4
  }

  get nodesBottom(): number {
    return this.firstNodeTop + this.#nodes.size * this.nodeGap
  }

  get agreementY(): number {
    return this.nodesBottom + 14
  }

  get agreementBottom(): number {
    return this.nodesBottom + AGREEMENT_PX
  }

  /** The nodes that were in this state at some time. */
  nodesEver(state: Stretch['state']): readonly string[] {
    return this.#run.nodes.filter((node) => this.processes.get(node)?.some((stretch) => stretch.state === state))
  }

  isShown(name: string): boolean {
    return this.#nodes.has(name) || (this.withClients && this.#clients.has(name))
  }

  /** The vertical centre of a lane. Events that belong to no node or client are drawn above all lanes. */
  y(name: string | undefined): number {
    const node = this.#nodes.get(name ?? '')
    if (node !== undefined) return this.firstNodeTop + (node + 0.5) * this.nodeGap
    const client = this.#clients.get(name ?? '')
    return client === undefined ? this.firstNodeTop : this.headY(client)
  }

  /** The distance between this lane and the next one, px. */
  gap(name: string): number {
    return this.#clients.has(name) ? CALL_ROW_PX + 2 * this.#lanePaddingPx : this.nodeGap
  }

  faultY(row: number): number {
    return AXIS_PX + (row + 0.5) * FAULT_ROW_PX
  }

  /** The y coordinate at which an event starts. */
  yOf(event: RecordedEvent): number {
    if (event.kind === 'fault') return this.faultY(this.faults.bars.find(({ fault }) => fault === event)?.row ?? 0)
    const lane = this.laneOf(event)
    if (lane !== undefined)
      return isActivity(event) ? this.rowY(lane, this.calls.get(lane)?.rows.get(event) ?? 0) : this.headY(lane)
    if (event.kind === 'note') return this.y(event.node) - (event.node === undefined ? 3 : 12)
    return this.y(event.kind === 'frame' ? event.from : 'client' in event ? event.client : event.node)
  }
}

function newLane(name: string, kind: CallerLane['kind'], isOfProgram: boolean): CallerLane {
  return { name, kind, isOfProgram, nodes: new Set(), top: 0, rowCount: 1 }
}

function headRowsOf({ kind }: CallerLane): number {
  return kind === 'process' ? 1 : 0
}

/** The runs of a process are its lane, rather than something on it. */
export function isActivity(event: RecordedEvent): event is Activity {
  return event.kind === 'call' || (event.kind === 'span' && event.of !== 'run') || 'remark' in event
}

function stretchesOf({ events, endedMs }: Recording, node: string): Stretch[] {
  const stretches: Stretch[] = []
  let fromMs = 0
  // A node without recorded events counts as up. A node that starts later has no state before.
  let state: Stretch['state'] | undefined
  for (const event of events) {
    if (event.kind !== 'process' || event.node !== node) continue
    if (state !== undefined) stretches.push({ fromMs, toMs: event.atMs, state })
    state = event.state === 'resumed' ? 'up' : event.state
    fromMs = event.atMs
  }
  stretches.push({ fromMs, toMs: endedMs, state: state ?? 'up' })
  return stretches
}
