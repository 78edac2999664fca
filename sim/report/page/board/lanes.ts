/**
 * The vertical layout of the picture: the time axis, a few rows of faults, a lane for each node, and a thinner lane for
 * each client. Also computes the states of each node's process as time spans.
 */

import type { EventOf, RecordedEvent, Recording } from '../../../history/recording.ts'

/** A straight line in the picture, px. Both ends of a point are equal. */
export interface Segment {
  readonly x0: number
  readonly y0: number
  readonly x1: number
  readonly y1: number
}

export interface FaultBar {
  readonly fault: EventOf<'fault'>
  /** The row of the bar, starting with 0. */
  readonly row: number
  /** The end of the previous bar in this row, and the start of the next one. */
  readonly beforeMs: number
  afterMs: number
}

interface Stretch {
  readonly fromMs: number
  readonly toMs: number
  readonly state: 'up' | 'starting' | 'down' | 'paused'
}

export const AXIS_PX = 33
export const FAULT_ROW_PX = 20
const FAULT_ROWS_MOST = 8
/** Longer labels are truncated. The tooltip shows them in full. */
export const FAULT_LETTERS_MOST = 44
/** The assumed width of a letter, px. */
export const LETTER_PX = 6.4

export class Lanes {
  faults: readonly FaultBar[] = []
  faultRows = 0
  /** Node → the states of its process. */
  readonly processes: ReadonlyMap<string, readonly Stretch[]>
  withClients = true
  /** The distance between the lanes of two nodes, px. */
  nodeGap = 72
  clientGap = 24
  height = 0

  readonly #run: Recording
  /** Name → lane index, for nodes and for clients. */
  readonly #nodes: ReadonlyMap<string, number>
  readonly #clients: ReadonlyMap<string, number>

  constructor(run: Recording) {
    this.#run = run
    this.#nodes = new Map(run.nodes.map((name, i) => [name, i]))
    this.#clients = new Map(run.clients.map((name, i) => [name, i]))
    this.processes = new Map(run.nodes.map((name) => [name, stretchesOf(run, name)]))
  }

  /** Distributes the lanes over about `roomPx`. */
  fit(roomPx: number, widthPx: number): void {
    this.faults = faultBars(this.#run, widthPx)
    this.faultRows = this.faults.reduce((rows, { row }) => Math.max(rows, row + 1), 0)
    const clients = this.withClients ? this.#clients.size : 0
    this.clientGap = clients > 12 ? 15 : 22
    const rest = roomPx - this.firstNodeTop - (clients > 0 ? clients * this.clientGap + 14 : 0)
    this.nodeGap = Math.min(Math.max(rest / Math.max(this.#nodes.size, 1), 26), 96)
    this.height = Math.ceil(this.nodesBottom + (clients > 0 ? 14 + clients * this.clientGap : 0))
  }

  /** The names of all visible lanes. */
  get names(): readonly string[] {
    return [...this.#run.nodes, ...(this.withClients ? this.#run.clients : [])]
  }

  get firstNodeTop(): number {
    return AXIS_PX + this.faultRows * FAULT_ROW_PX + 4
  }

  get nodesBottom(): number {
    return this.firstNodeTop + this.#nodes.size * this.nodeGap
  }

  isClient(name: string): boolean {
    return this.#clients.has(name)
  }

  isShown(name: string): boolean {
    return this.#nodes.has(name) || (this.withClients && this.#clients.has(name))
  }

  /** The vertical centre of a lane. Events that belong to no node or client are drawn above all lanes. */
  y(name: string | undefined): number {
    const node = this.#nodes.get(name ?? '')
    if (node !== undefined) return this.firstNodeTop + (node + 0.5) * this.nodeGap
    const client = this.#clients.get(name ?? '')
    return client === undefined ? this.firstNodeTop : this.nodesBottom + 6 + (client + 0.5) * this.clientGap
  }

  /** The distance between this lane and the next one, px. */
  gap(name: string): number {
    return this.isClient(name) ? this.clientGap : this.nodeGap
  }

  faultY(row: number): number {
    return AXIS_PX + (row + 0.5) * FAULT_ROW_PX
  }

  /** The y coordinate at which an event starts. */
  yOf(event: RecordedEvent): number {
    if (event.kind === 'fault') return this.faultY(this.faults.find(({ fault }) => fault === event)?.row ?? 0)
    if (event.kind === 'note') return this.y(event.node) - (event.node === undefined ? 3 : 12)
    return this.y(event.kind === 'frame' ? event.from : event.kind === 'call' ? event.client : event.node)
  }
}

/** Assigns the faults to rows, so that bars and their texts do not overlap when the whole run is visible. */
function faultBars({ events, endedMs }: Recording, widthPx: number): FaultBar[] {
  const msPerPx = endedMs / Math.max(widthPx, 200)
  /** Row → its last bar, and the end of that bar's text. */
  const rows: { last: FaultBar; wordsEndMs: number }[] = []
  const bars: FaultBar[] = []
  for (const fault of events) {
    if (fault.kind !== 'fault') continue
    const { atMs, untilMs, words } = fault
    const letters = Math.min(words.length, FAULT_LETTERS_MOST)
    let row = rows.findIndex(({ wordsEndMs }) => wordsEndMs <= atMs)
    if (row === -1 && rows.length < FAULT_ROWS_MOST) row = rows.length
    // All rows are in use, so the fault shares the row whose bar ended first, and that bar's text is shortened.
    if (row === -1) {
      const ends = rows.map(({ last }) => last.fault.untilMs)
      row = ends.indexOf(Math.min(...ends))
    }
    const before = rows[row]?.last
    if (before !== undefined) before.afterMs = atMs
    const bar = { fault, row, beforeMs: before?.fault.untilMs ?? 0, afterMs: Infinity }
    bars.push(bar)
    rows[row] = { last: bar, wordsEndMs: Math.max(untilMs, atMs + (letters * LETTER_PX + 22) * msPerPx) }
  }
  return bars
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
