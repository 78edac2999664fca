/**
 * Discards the tombstones of deleted states, by a reconfiguration to the same nodes. That pauses leases and agreed calls
 * briefly, so it happens seldom. A voter first marks its tombstones, and sweeps them when the mark is old enough.
 */

import type { Now } from '../../protocol/step.ts'
import { isTombstone } from '../base/deleted-state.ts'
import { COMMAND_MS_MAX, type ElectionPorts, LEASE_MS_MAX, VOTER_MARGIN } from '../base/election-ports.ts'
import type { Tombstones } from '../base/promises.ts'
import { STATES_MAX, shortageOf } from '../base/state-limits.ts'
import type { Voter } from '../leases/voter.ts'
import type { OwnSeat } from '../recovery/own-seat.ts'
import { Quorum } from '../status/quorum.ts'
import type { Standings } from '../status/standings.ts'
import type { Outcome, ReconfigurationRequest } from './reconfiguration.ts'

/** The rule `aged`: by then, every candidate of an earlier holder has found the tombstone, or has missed its deadline. */
const AGE_MS = LEASE_MS_MAX * VOTER_MARGIN
/** A mark waits until there has been no delete for this long, and until the previous sweep is this old. */
const QUIET_MS = 5_000
const INTERVAL_MS = 600_000
/** With this many tombstones it waits for neither. */
const URGENT_COUNT = STATES_MAX / 4
/** Each voter waits this much longer than the one before it in the list. */
const STAGGER_MS = 5_000
/** The pause after a failure. It doubles with each further one, up to `INTERVAL_MS`. */
const RETRY_MS = 10_000

interface SweeperPorts extends ElectionPorts {
  readonly ownSeat: OwnSeat
  readonly standings: Standings
  reconfigure(request: Omit<ReconfigurationRequest, 'op'>, now: Now): void
}

interface Mark {
  readonly tombstones: Tombstones
  /** The earliest time of the sweep, monotonic ms. */
  dueMs: number
  failures: number
}

export class Sweeper {
  readonly #ports: SweeperPorts
  #mark: Mark | undefined
  #isRunning = false
  /** The number of tombstones at the latest tick, and when it last changed, monotonic ms. */
  #deletedCount = 0
  #changedMs = Number.NEGATIVE_INFINITY
  /** When any voter last swept, monotonic ms. */
  #sweptMs = Number.NEGATIVE_INFINITY

  constructor(ports: SweeperPorts) {
    this.#ports = ports
  }

  /** Called when this node has taken its seat in the next list, if it has one. */
  listChanged({ monoMs }: Now): void {
    const deletedCount = this.#ports.ownSeat.voter?.deletedCount ?? 0
    if (deletedCount >= this.#deletedCount) return
    this.#mark = undefined
    this.#sweptMs = monoMs
  }

  tick(now: Now): void {
    const { voter } = this.#ports.ownSeat
    const deletedCount = voter?.deletedCount ?? 0
    if (deletedCount !== this.#deletedCount) this.#changedMs = now.monoMs
    this.#deletedCount = deletedCount
    if (voter === undefined || deletedCount === 0) this.#mark = undefined
    else if (this.#mark === undefined) this.#markIfDue(voter, now)
    else if (!this.#isRunning && now.monoMs >= this.#mark.dueMs) this.#sweep(this.#mark, voter, now)
  }

  #markIfDue(voter: Voter, { monoMs }: Now): void {
    const isQuiet = monoMs >= Math.max(this.#changedMs + QUIET_MS, this.#sweptMs + INTERVAL_MS)
    const isUrgent = voter.deletedCount >= URGENT_COUNT || shortageOf(voter.usage, 'tombstone') !== undefined
    if (!isQuiet && !isUrgent) return
    const tombstones = voter
      .promises()
      .flatMap(({ name, state }) => (state !== undefined && isTombstone(state.value) ? [[name, state] as const] : []))
    this.#mark = { tombstones: new Map(tombstones), dueMs: monoMs + AGE_MS + voter.seat * STAGGER_MS, failures: 0 }
  }

  #sweep(mark: Mark, voter: Voter, now: Now): void {
    const { voters, reconfigure } = this.#ports
    if (voter.isFrozen || !this.#areAllVotersReady(now)) {
      mark.dueMs = now.monoMs + (voter.seat + 1) * STAGGER_MS
      return
    }
    this.#isRunning = true
    reconfigure(
      {
        untilMs: now.monoMs + COMMAND_MS_MAX,
        goalFor: ({ isAutomatic }) => ({ nodes: voters.names, isAutomatic, swept: mark.tombstones }),
        end: (outcome, later) => this.#ended(mark, outcome, later),
      },
      now,
    )
  }

  #ended(mark: Mark, outcome: Outcome, { monoMs }: Now): void {
    this.#isRunning = false
    mark.dueMs = monoMs + Math.min(RETRY_MS * 2 ** mark.failures, INTERVAL_MS)
    mark.failures++
    if (outcome.kind !== 'reached') return
    this.#mark = undefined
    this.#sweptMs = monoMs
  }

  /** All next voters must take part in a reconfiguration. */
  #areAllVotersReady(now: Now): boolean {
    const { voters, standings, node } = this.#ports
    if (!node.run.isActive || standings.departure !== 'staying') return false
    const quorum = new Quorum(this.#ports, standings, now)
    const { length } = voters.names
    return quorum.voters('ready').length === length && quorum.remaining('ready').length === length - 1
  }
}
