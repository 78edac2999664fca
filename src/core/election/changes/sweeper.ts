/**
 * Discards the tombstones of deleted states, by a reconfiguration to the same nodes. That pauses leases and agreed calls,
 * so it happens only if the tombstones take up much room, or on request. A voter first marks its tombstones, and sweeps
 * them when the mark is old enough.
 */

import type { Now } from '../../protocol/step.ts'
import { isTombstone, PURGE_LEASE } from '../base/deleted-state.ts'
import { COMMAND_MS_MAX, type ElectionPorts, LEASE_MS_MAX, VOTER_MARGIN } from '../base/election-ports.ts'
import { isNewer, type Tombstones } from '../base/promises.ts'
import { needsSweep } from '../base/state-limits.ts'
import type { Voter } from '../leases/voter.ts'
import type { OwnSeat } from '../recovery/own-seat.ts'
import { Quorum } from '../status/quorum.ts'
import type { Standings } from '../status/standings.ts'
import type { Outcome, ReconfigurationRequest } from './reconfiguration.ts'

/** The rule `aged`: by then, every candidate of an earlier holder has found the tombstone, or has missed its deadline. */
const AGE_MS = LEASE_MS_MAX * VOTER_MARGIN
/** Each voter waits this much longer than the one before it in the list. */
const STAGGER_MS = 5_000
/** The pause after a failure. It doubles with each further one. */
const RETRY_MS = 10_000
const RETRY_MS_MAX = 600_000
/** The pause after a freeze that has led to no new list, and may have cost leases. It quadruples with each further one. */
const RESPITE_MS = 600_000
const RESPITE_MS_MAX = 86_400_000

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
  /** The number of tombstones at the latest tick. */
  #deletedCount = 0
  /** No sweep begins before `untilMs`, monotonic ms. */
  #respite: { readonly untilMs: number; readonly lengthMs: number } | undefined

  constructor(ports: SweeperPorts) {
    this.#ports = ports
  }

  /** Called when this node has taken its seat in the next list, if it has one. */
  listChanged(): void {
    this.#respite = undefined
    const deletedCount = this.#ports.ownSeat.voter?.deletedCount ?? 0
    if (deletedCount < this.#deletedCount) this.#mark = undefined
  }

  tick(now: Now): void {
    const { voter } = this.#ports.ownSeat
    this.#deletedCount = voter?.deletedCount ?? 0
    const request = voter?.stateOf(PURGE_LEASE)
    const isRequested = request !== undefined && isTombstone(request.value)
    if (voter === undefined || !(isRequested || needsSweep(voter.usage))) {
      this.#mark = undefined
      return
    }
    if (isRequested && isNewer(request, this.#mark?.tombstones.get(PURGE_LEASE))) {
      this.#mark = undefined
      this.#respite = undefined
    }
    this.#mark ??= markOf(voter, now)
    if (voter.isFrozen) this.#beginRespite(voter, now)
    const dueMs = Math.max(this.#mark.dueMs, this.#respite?.untilMs ?? Number.NEGATIVE_INFINITY)
    if (!this.#isRunning && now.monoMs >= dueMs) this.#sweep(this.#mark, voter, now)
  }

  /** Every voter sees the freeze, so none of them repeats what another has just failed to do. */
  #beginRespite({ seat }: Voter, { monoMs }: Now): void {
    const former = this.#respite
    if (former !== undefined && monoMs < former.untilMs - former.lengthMs / 2) return
    const lengthMs = former === undefined ? RESPITE_MS : Math.min(4 * former.lengthMs, RESPITE_MS_MAX)
    this.#respite = { untilMs: monoMs + lengthMs + seat * STAGGER_MS, lengthMs }
  }

  #sweep(mark: Mark, voter: Voter, now: Now): void {
    const { voters, reconfigure } = this.#ports
    if (!this.#areAllVotersReady(now)) {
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
    mark.dueMs = monoMs + Math.min(RETRY_MS * 2 ** mark.failures, RETRY_MS_MAX)
    mark.failures++
    if (outcome.kind === 'reached') this.#mark = undefined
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

function markOf(voter: Voter, { monoMs }: Now): Mark {
  const tombstones = voter
    .promises()
    .flatMap(({ name, state }) => (state !== undefined && isTombstone(state.value) ? [[name, state] as const] : []))
  return { tombstones: new Map(tombstones), dueMs: monoMs + AGE_MS + voter.seat * STAGGER_MS, failures: 0 }
}
