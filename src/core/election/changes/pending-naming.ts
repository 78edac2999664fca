/**
 * A pending request for fixed voters, from the option `voters` or from `setVoters` of an embedded node. Nodes start in
 * any order, so it waits while there is an obstacle, retries after temporary errors, and logs the reason for a long
 * wait. `first-voters.ts` defines the obstacles.
 */

import type { ErrorCode, Refusal } from '../../errors.ts'
import type { Now } from '../../protocol/step.ts'
import { FOUND_BY_PEERS_MS } from '../base/former-peers.ts'
import type { FirstVotersPorts } from './first-voters-ports.ts'

/** A wait is logged after this time, which is longer than the normal wait for former peers. */
const NOTICE_MS = FOUND_BY_PEERS_MS + 500
/** After these errors a later attempt may succeed. */
const TEMPORARY: readonly ErrorCode[] = [
  'ERR_TIMEOUT',
  'ERR_NO_SUCH_MEMBER',
  'ERR_NOT_READY',
  'ERR_NO_VOTERS',
  'ERR_NO_MAJORITY',
]

export interface NamingRequest {
  readonly nodes: readonly string[]
  readonly isAgain: boolean
  /** No further attempt begins after this time, monotonic ms. */
  readonly untilMs: number
  /** Why a new list must not be bootstrapped yet. */
  obstacle(now: Now): string | undefined
  /** Called once. */
  end(refusal: Refusal | undefined): void
}

interface Wait {
  readonly reason: string
  /** When to log the reason, monotonic ms; `undefined` once it has been logged. */
  noticeMs: number | undefined
}

export class PendingNaming {
  readonly #ports: FirstVotersPorts
  readonly #request: NamingRequest
  #state: 'waiting' | 'trying' | 'over' = 'waiting'
  /** The failure of the latest attempt, until the next tick handles it. */
  #failure: Refusal | undefined
  #wait: Wait | undefined
  /** Why no further attempt may begin. */
  #cancellation: Refusal | undefined

  constructor(ports: FirstVotersPorts, request: NamingRequest) {
    this.#ports = ports
    this.#request = request
  }

  tick(now: Now): void {
    if (this.#state === 'waiting' && this.#failure !== undefined) this.#waitFor(this.#failure, now)
    this.#failure = undefined
    if (this.#state !== 'waiting') return
    const { nodes, isAgain } = this.#request
    const { election } = this.#ports
    // Confirming or reconfiguring existing voters preserves their promises, so it need not wait.
    const isEpoch = !election.hasVoters || isAgain
    const obstacle = isEpoch ? this.#request.obstacle(now) : undefined
    if (obstacle !== undefined) {
      this.#waitFor({ reason: obstacle }, now)
      return
    }
    this.#state = 'trying'
    election.nameVoters(nodes, isAgain, (refusal) => this.#tried(refusal), now)
  }

  /** An attempt in progress is allowed to finish, so that the caller learns whether it took effect. */
  cancel(refusal: Refusal): void {
    this.#cancellation = refusal
    if (this.#state === 'waiting') this.#end({ ...this.#failure, ...refusal })
  }

  #tried(refusal: Refusal | undefined): void {
    this.#state = 'waiting'
    if (refusal === undefined || !TEMPORARY.includes(refusal.code)) this.#end(refusal)
    else if (this.#cancellation !== undefined) this.#end({ ...refusal, ...this.#cancellation })
    else this.#failure = refusal
  }

  #waitFor(cause: Omit<Refusal, 'code'>, { monoMs }: Now): void {
    const { reason } = cause
    const { nodes, untilMs } = this.#request
    if (monoMs >= untilMs) {
      this.#end({ ...cause, code: 'ERR_TIMEOUT', reason: `naming the voters took too long: ${reason}` })
      return
    }
    if (this.#wait?.reason !== reason) this.#wait = { reason, noticeMs: monoMs + NOTICE_MS }
    if (this.#wait.noticeMs === undefined || monoMs < this.#wait.noticeMs) return
    this.#wait.noticeMs = undefined
    this.#ports.node.effects.log('warn', { voters: nodes }, `The node is waiting to name the voters: ${reason}`)
  }

  #end(refusal: Refusal | undefined): void {
    this.#state = 'over'
    this.#request.end(refusal)
  }
}
