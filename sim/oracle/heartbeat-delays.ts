/**
 * The true time that heartbeats took to reach each node. Without synchronized clocks, no node can measure the delay that
 * all heartbeats of a member share. This file computes that delay, which is the only error that I37 accepts.
 */

import { CLOCK_DRIFT_MAX } from '../../src/core/membership/heartbeat-ages.ts'
import { nameOf, type OriginId } from '../../src/core/model/origin.ts'
import type { Heartbeat, Message } from '../../src/core/protocol/message.ts'
import type { SimNode } from '../cluster/sim-node.ts'
import { getOrInsert } from '../get-or-insert.ts'

/** Two clock offsets count as equal if they differ by less than this. */
const SAME_OFFSET_MS = 0.01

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

export class HeartbeatDelays {
  /** Run → sequence number → the creation of that heartbeat. */
  readonly #departures = new Map<OriginId, Map<number, Departure>>()
  /** Process → run of a member → its heartbeats in the order of their arrival. */
  readonly #arrivals = new WeakMap<object, Map<OriginId, Arrival[]>>()
  /** Process → its monotonic clock minus true time at its first step, ms. */
  readonly #startOffsetsMs = new WeakMap<object, number>()

  /** Records the node's own heartbeat if it is new. `nowMs` is the true time. */
  noteOwn({ host, clock }: SimNode, nowMs: number): void {
    if (host === undefined) return
    getOrInsert(this.#startOffsetsMs, host, () => clock.monoMs() - nowMs)
    const { heartbeat } = host.replica
    const own = getOrInsert(this.#departures, heartbeat.origin, () => new Map())
    if (!own.has(heartbeat.sequence)) own.set(heartbeat.sequence, { atMs: nowMs, senderOffsetMs: clock.offMs })
  }

  /** Returns false for the most frequent message: a push that repeats the latest heartbeat of its sender. */
  mayBringHeartbeat({ host }: SimNode, { heartbeat, body }: Message): boolean {
    if (body.kind !== 'push' || host === undefined) return true
    const latest = this.#arrivals.get(host)?.get(heartbeat.origin)?.at(-1)
    return latest?.departure !== this.#departures.get(heartbeat.origin)?.get(heartbeat.sequence)
  }

  /** Records the heartbeats of the node's members that are new after a message of the peer `from`. */
  noteReceived({ host, clock }: SimNode, from: string, nowMs: number): void {
    if (host === undefined) return
    const receiverOffsetMs = clock.monoMs() - nowMs
    for (const { name, heartbeat } of host.replica.members.values())
      this.#recordArrival(host, heartbeat, nowMs, { receiverOffsetMs, isDirect: name === from })
  }

  /** The runs of this name whose heartbeats have reached the node's process. */
  runsHeard({ host }: SimNode, name: string): readonly OriginId[] {
    return [...((host && this.#arrivals.get(host)?.keys()) ?? [])].filter((run) => nameOf(run) === name)
  }

  /**
   * By how much `node` may underestimate the age of a write that the member `name` accepted at the true time `beforeMs`.
   * After a restart of the member, the node may still rely on a heartbeat of the previous run.
   */
  unmeasurableMs(node: SimNode, name: string, beforeMs: number, nowMs: number): number {
    const runs = this.runsHeard(node, name)
    return Math.max(0, ...runs.map((run) => this.#unmeasurableOfRunMs(node, run, beforeMs, nowMs)))
  }

  /**
   * The same for the last heartbeat that `run` made before `beforeMs`. This is the delay of the fastest heartbeat since either clock was last disturbed, plus the time that the node's
   * monotonic clock has lost since.
   */
  #unmeasurableOfRunMs({ host, clock }: SimNode, run: OriginId, beforeMs: number, nowMs: number): number {
    const arrivals = (host && this.#arrivals.get(host)?.get(run)) ?? []
    const earlier = arrivals.filter(({ departure }) => departure.atMs <= beforeMs)
    const last = earlier.at(-1)
    // A single relayed heartbeat may be of any age, so the node can only rely on a bound that it adopted at its start.
    const isOnlyRelayed = arrivals.length === 1 && last?.isDirect === false
    const lostSinceMs = (offsetMs = 0): number => Math.max(0, offsetMs - (clock.monoMs() - nowMs))
    if (last === undefined || isOnlyRelayed) return lostSinceMs(host && this.#startOffsetsMs.get(host))
    const steady = earlier.slice(earlier.findLastIndex((arrival) => !haveSameClocks(arrival, last)) + 1)
    const lostMs = lostSinceMs(last.receiverOffsetMs)
    const delaysMs = steady.map(({ departure, delayMs }) => delayMs + CLOCK_DRIFT_MAX * (beforeMs - departure.atMs))
    return Math.min(...delaysMs) + lostMs
  }

  #recordArrival(
    receiver: object,
    { origin, sequence }: Heartbeat,
    nowMs: number,
    how: Pick<Arrival, 'receiverOffsetMs' | 'isDirect'>,
  ): void {
    const departure = this.#departures.get(origin)?.get(sequence)
    if (departure === undefined) return
    const byRun = getOrInsert(this.#arrivals, receiver, () => new Map<OriginId, Arrival[]>())
    const arrivals = getOrInsert(byRun, origin, () => [])
    if (arrivals.at(-1)?.departure === departure) return
    arrivals.push({ departure, delayMs: nowMs - departure.atMs, ...how })
  }
}

function haveSameClocks(one: Arrival, other: Arrival): boolean {
  const isSenderSteady = Math.abs(one.departure.senderOffsetMs - other.departure.senderOffsetMs) < SAME_OFFSET_MS
  const isReceiverSteady = Math.abs(one.receiverOffsetMs - other.receiverOffsetMs) < SAME_OFFSET_MS
  return isSenderSteady && isReceiverSteady
}
