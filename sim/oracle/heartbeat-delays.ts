/**
 * The true time that heartbeats took to reach each node. Without synchronized clocks, no node can measure the delay that
 * all heartbeats of a member share, or the time that its own clock loses. This file computes that error, which is the
 * only one that I37 accepts.
 *
 * The facts are kept for each process, because a bound outlives the process that has passed it to a starting peer.
 */

import { CLOCK_DRIFT_MAX } from '../../src/core/membership/heartbeat-ages.ts'
import { nameOf, type OriginId } from '../../src/core/model/origin.ts'
import type { Heartbeat, Message } from '../../src/core/protocol/message.ts'
import type { NodeClock } from '../cluster/node-clock.ts'
import type { SimNode } from '../cluster/sim-node.ts'

/** Two times or clock offsets count as equal if they differ by less than this. */
const PRECISION_MS = 0.01

interface Departure {
  /** True time, ms. */
  readonly atMs: number
  /** How far the sender's wall clock was ahead of true time, ms. */
  readonly senderOffsetMs: number
}

interface Arrival {
  readonly departure: Departure
  readonly delayMs: number
  /** The receiver's monotonic clock minus true time, ms. */
  readonly receiverOffsetMs: number
  /** Whether the heartbeat came from its author instead of being relayed. */
  readonly isDirect: boolean
}

/** One process of a node. */
interface Receiver {
  readonly clock: NodeClock
  /** The true time of its first step, ms. */
  readonly startedMs: number
  /** Run of a member → its heartbeats in the order of their arrival. */
  readonly arrivals: Map<OriginId, Arrival[]>
  /** The processes that have sent it their bounds, with the true time of each arrival. */
  readonly vouchers: Measurement[]
}

/** The bounds of a process at a true time. */
interface Measurement {
  readonly receiver: Receiver
  readonly atMs: number
}

/** A write that the member `name` accepted at the true time `acceptedMs`. */
export interface AcceptedWrite {
  readonly name: string
  readonly acceptedMs: number
}

export interface UnmeasurableAge {
  /** By how much the node may underestimate the age of the write. */
  readonly errorMs: number
  /** The clocks that took part in measuring it. */
  readonly clocks: ReadonlySet<NodeClock>
}

export class HeartbeatDelays {
  /** Run → sequence number → the creation of that heartbeat. */
  readonly #departures = new Map<OriginId, Map<number, Departure>>()
  readonly #receiversByHost = new WeakMap<object, Receiver>()
  readonly #receiversByRun = new Map<OriginId, Receiver>()

  /** Records the node's own heartbeat if it is new. `nowMs` is the true time. */
  noteOwn({ host, clock }: SimNode, nowMs: number): void {
    if (host === undefined) return
    const started = (): Receiver => ({ clock, startedMs: nowMs, arrivals: new Map(), vouchers: [] })
    const { heartbeat } = host.replica
    const own = this.#departures.getOrInsertComputed(heartbeat.origin, () => new Map())
    this.#receiversByRun.set(heartbeat.origin, this.#receiversByHost.getOrInsertComputed(host, started))
    if (!own.has(heartbeat.sequence)) own.set(heartbeat.sequence, { atMs: nowMs, senderOffsetMs: clock.offMs })
  }

  /** Returns false for the most frequent message: a push that repeats the latest heartbeat of its sender. */
  mayBringHeartbeat(node: SimNode, { heartbeat, body }: Message): boolean {
    if (body.kind !== 'push' || node.host === undefined) return true
    const latest = this.#receiverOf(node)?.arrivals.get(heartbeat.origin)?.at(-1)
    return latest?.departure !== this.#departures.get(heartbeat.origin)?.get(heartbeat.sequence)
  }

  /** Records the heartbeats of the node's members that are new after a message of the peer `from`. */
  noteReceived(node: SimNode, from: string, nowMs: number): void {
    const receiver = this.#receiverOf(node)
    if (node.host === undefined || receiver === undefined) return
    const receiverOffsetMs = node.clock.monoMs() - nowMs
    for (const { name, heartbeat } of node.host.replica.members.values())
      this.#recordArrival(receiver, heartbeat, nowMs, { receiverOffsetMs, isDirect: name === from })
  }

  /** The node has received the bounds of the run `sender`. */
  noteVoucher(node: SimNode, sender: OriginId, nowMs: number): void {
    const receiver = this.#receiversByRun.get(sender)
    if (receiver !== undefined) this.#receiverOf(node)?.vouchers.push({ receiver, atMs: nowMs })
  }

  /** A process that has started since the write may have adopted the bound of a peer, with the error that it had then. */
  unmeasurableAge(node: SimNode, write: AcceptedWrite, nowMs: number): UnmeasurableAge {
    const clocks = new Set<NodeClock>()
    const errorsMs = new Map<Measurement, number>()
    const errorOf = (measurement: Measurement): number => {
      const { receiver, atMs } = measurement
      clocks.add(receiver.clock)
      const vouchers = receiver.startedMs > write.acceptedMs ? receiver.vouchers.filter((one) => one.atMs < atMs) : []
      const adoptedMs = vouchers.map((voucher) => errorsMs.getOrInsertComputed(voucher, () => errorOf(voucher)))
      const lostMs = lostSinceMs(receiver.startedMs, measurement)
      return Math.max(ownErrorMs(measurement, write), ...adoptedMs.map((errorMs) => errorMs + lostMs))
    }
    const receiver = this.#receiverOf(node)
    // Bounds that have arrived at this instant count too.
    const errorMs = receiver === undefined ? 0 : errorOf({ receiver, atMs: nowMs + PRECISION_MS })
    return { errorMs, clocks }
  }

  #receiverOf({ host }: SimNode): Receiver | undefined {
    return host && this.#receiversByHost.get(host)
  }

  #recordArrival(
    receiver: Receiver,
    { origin, sequence }: Heartbeat,
    nowMs: number,
    how: Pick<Arrival, 'receiverOffsetMs' | 'isDirect'>,
  ): void {
    const departure = this.#departures.get(origin)?.get(sequence)
    if (departure === undefined) return
    const arrivals = receiver.arrivals.getOrInsert(origin, [])
    if (arrivals.at(-1)?.departure === departure) return
    arrivals.push({ departure, delayMs: nowMs - departure.atMs, ...how })
  }
}

/** After a restart of the member, the process may still rely on a heartbeat of the previous run. */
function ownErrorMs(measurement: Measurement, { name, acceptedMs }: AcceptedWrite): number {
  let errorMs = 0
  for (const [run, arrivals] of measurement.receiver.arrivals) {
    if (nameOf(run) !== name) continue
    const arrived = arrivals.filter((arrival) => arrivedMs(arrival) <= measurement.atMs)
    errorMs = Math.max(errorMs, errorOfRunMs(measurement, arrived, acceptedMs))
  }
  return errorMs
}

/**
 * The error in the age of the last heartbeat that a run made before `beforeMs`. It is the delay of the fastest heartbeat
 * since either clock was last disturbed, plus the time that the receiver's monotonic clock has lost since.
 */
function errorOfRunMs(measurement: Measurement, arrivals: readonly Arrival[], beforeMs: number): number {
  const earlier = arrivals.filter(({ departure }) => departure.atMs <= beforeMs)
  const last = earlier.at(-1)
  // A single relayed heartbeat may be of any age, so the node can only rely on a bound that it adopted at its start.
  const isOnlyRelayed = arrivals.length === 1 && last?.isDirect === false
  if (last === undefined || isOnlyRelayed) return lostSinceMs(measurement.receiver.startedMs, measurement)
  const steady = earlier.slice(earlier.findLastIndex((arrival) => !haveSameClocks(arrival, last)) + 1)
  const delaysMs = steady.map(({ departure, delayMs }) => delayMs + CLOCK_DRIFT_MAX * (beforeMs - departure.atMs))
  return Math.min(...delaysMs) + lostSinceMs(arrivedMs(last), measurement)
}

function arrivedMs({ departure, delayMs }: Arrival): number {
  return departure.atMs + delayMs
}

/** The time that a slow monotonic clock has lost since the true time `sinceMs`. */
function lostSinceMs(sinceMs: number, { receiver: { clock }, atMs }: Measurement): number {
  const countedMs = clock.monoMsAt(atMs) - clock.monoMsAt(sinceMs)
  return Math.max(0, atMs - sinceMs - countedMs)
}

function haveSameClocks(one: Arrival, other: Arrival): boolean {
  const isSenderSteady = Math.abs(one.departure.senderOffsetMs - other.departure.senderOffsetMs) < PRECISION_MS
  const isReceiverSteady = Math.abs(one.receiverOffsetMs - other.receiverOffsetMs) < PRECISION_MS
  return isSenderSteady && isReceiverSteady
}
