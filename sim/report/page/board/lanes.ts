/**
 * The vertical layout of the picture: the time axis, a few rows of faults, a lane for each node, the strip of their
 * agreement, and a thinner lane for each client. Also computes the states of each node's process as time spans.
 */

import type { RecordedEvent, Recording } from '../../../history/recording.ts'
import type { FaultRows } from './fault-rows.ts'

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
  fit(roomPx: number, faults: FaultRows): void {
    this.faults = faults
    this.faultRows = Math.max(this.faultRows, faults.count)
    const clients = this.withClients ? this.#clients.size : 0
    this.clientGap = clients > 12 ? 15 : 22
    const rest = roomPx - this.firstNodeTop - AGREEMENT_PX - (clients > 0 ? clients * this.clientGap + 14 : 0)
    this.nodeGap = Math.min(Math.max(rest / Math.max(this.#nodes.size, 1), this.#nodes.size > 8 ? 26 : 50), 76)
    this.height = Math.ceil(this.agreementBottom + (clients > 0 ? 14 + clients * this.clientGap : 0))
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
    return client === undefined ? this.firstNodeTop : this.agreementBottom + 6 + (client + 0.5) * this.clientGap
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
    if (event.kind === 'fault') return this.faultY(this.faults.bars.find(({ fault }) => fault === event)?.row ?? 0)
    if (event.kind === 'note') return this.y(event.node) - (event.node === undefined ? 3 : 12)
    return this.y(event.kind === 'frame' ? event.from : event.kind === 'call' ? event.client : event.node)
  }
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
