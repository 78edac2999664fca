/**
 * Reads one page of the names with saved state. The rule `listing`: it merges the pages of a quorum, tombstones included,
 * so it has every confirmed state, and none whose delete was confirmed.
 */

import type { Refusal } from '../../errors.ts'
import { compareKeys } from '../../model/key.ts'
import type { ListedState, Promised, StateList, StateRange } from '../../protocol/election-message.ts'
import type { LeaseStatePage } from '../../protocol/report.ts'
import type { Now } from '../../protocol/step.ts'
import { isTombstone } from '../base/deleted-state.ts'
import { CONFIGURATION_LEASE, type ElectionPorts, LISTED_STATES_MAX } from '../base/election-ports.ts'
import { runsPreviousRelease, runsThisRelease } from '../base/previous-release.ts'
import { isNewer } from '../base/promises.ts'
import { Round } from '../base/round.ts'
import type { VoterCall } from '../base/voter-call.ts'

const ASK_EVERY_MS = 500

interface ListingRequest {
  readonly op: number
  readonly range: StateRange
  /** Monotonic ms. */
  readonly untilMs: number
  listed(page: LeaseStatePage): void
  /** Without a refusal, too few voters have answered in time. */
  failed(refusal: Refusal | undefined, now: Now): void
}

/** The answer of one voter. */
export function firstStatesIn({ prefix, after }: StateRange, promised: readonly Promised[]): ListedState[] {
  const isInRange = (name: string): boolean =>
    name.startsWith(prefix) && compareKeys(name, after) > 0 && name !== CONFIGURATION_LEASE
  const states = promised.flatMap(({ name, state }) => {
    if (state === undefined || !isInRange(name)) return []
    const { number, count, value } = state
    return { name, number, count, bytes: isTombstone(value) ? undefined : value.length }
  })
  return states.sort(byName).slice(0, LISTED_STATES_MAX)
}

export class StateListing implements VoterCall {
  readonly #ports: ElectionPorts
  readonly #request: ListingRequest
  /** Call ids repeat after a restart, and the answer to an earlier run may be about another range. */
  readonly #attempt: number
  #round: Round<StateList>

  constructor(ports: ElectionPorts, request: ListingRequest) {
    this.#ports = ports
    this.#request = request
    this.#attempt = ports.randomId()
    this.#round = this.#newRound()
  }

  tick(now: Now): void {
    const { names, quorumSize } = this.#ports.voters
    const older = names.filter((voter) => runsPreviousRelease(this.#ports, voter))
    if (names.length - older.length < quorumSize) {
      const reason = `the previous release cannot list the states of leases: upgrade ${older.join(', ')}`
      this.#request.failed({ code: 'ERR_PROTOCOL', reason }, now)
    } else if (this.#round.isLate(now)) this.#request.failed(undefined, now)
    else this.#round.askIfDue(now)
  }

  listChanged(): void {
    this.#round = this.#newRound()
  }

  /** Only the empty answer to a question for a voter's release arrives here. */
  held(): void {}

  receiveStates(from: string, answer: StateList): void {
    if (answer.attempt !== this.#attempt || !this.#isCurrent(from, answer)) return
    this.#round.answered(from, answer)
    const valid = [...this.#round.answers].filter(([voter, one]) => this.#isCurrent(voter, one))
    if (valid.length >= this.#ports.voters.quorumSize) this.#request.listed(pageOf(valid.map(([, one]) => one)))
  }

  #isCurrent(voter: string, { seats, incarnation }: StateList): boolean {
    const { voters } = this.#ports
    return seats.epoch === voters.seats.epoch && voters.isCurrent(voter, incarnation)
  }

  #newRound(): Round<StateList> {
    const options = { askEveryMs: ASK_EVERY_MS, untilMs: this.#request.untilMs }
    return new Round(this.#ports.voters.names, (voter) => this.#ask(voter), options)
  }

  #ask(voter: string): void {
    const question = { candidate: this.#request.op, attempt: this.#attempt }
    if (runsThisRelease(this.#ports, voter))
      this.#ports.send(voter, { kind: 'stateQuery', ...question, ...this.#request.range })
    // Any answer reveals the release of a voter that this node has not met.
    else this.#ports.send(voter, { kind: 'query', ...question, name: CONFIGURATION_LEASE, sentMs: 0 })
  }
}

/** A full answer says nothing about later names. Each of the first names of the merged answers lies within all of them. */
function pageOf(answers: readonly StateList[]): LeaseStatePage {
  const newest = new Map<string, ListedState>()
  for (const state of answers.flatMap(({ states }) => states))
    if (isNewer(state, newest.get(state.name))) newest.set(state.name, state)
  const page = [...newest.values()].sort(byName).slice(0, LISTED_STATES_MAX)
  const states = page.flatMap(({ name, bytes }) => (bytes === undefined ? [] : { name, bytes }))
  return { states, last: page.length === LISTED_STATES_MAX ? page.at(-1)?.name : undefined }
}

function byName(one: ListedState, other: ListedState): number {
  return compareKeys(one.name, other.name)
}
