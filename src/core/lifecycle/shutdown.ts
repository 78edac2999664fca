/**
 * Shuts a node down cleanly. Its disk may never be read again, so the node first waits until another member has all of
 * its writes. It does not wait if no member is alive, and never longer than `SHUTDOWN_MS_MAX`; in those cases it logs
 * how many writes may exist only on this node. An automatic voter hands over its seat within the same time.
 */

import type { ReplicaContext } from '../context/replica-context.ts'
import type { Election } from '../election/election.ts'
import { isPresent } from '../membership/member-table.ts'
import { nameOf, type OriginId } from '../model/origin.ts'
import type { Now } from '../protocol/step.ts'
import type { HandOver } from './hand-over.ts'
import { MEET_MS } from './readiness.ts'

/** The timeout of the hand-over. Supervisors kill a process that takes much longer to stop. */
export const SHUTDOWN_MS_MAX = 3_000

type StoppingElection = Pick<Election, 'depart' | 'isHandingOver'>

export class Shutdown {
  readonly #context: ReplicaContext
  readonly #handOver: HandOver
  readonly #election: StoppingElection
  #op: number | undefined
  #untilMs = 0

  constructor(context: ReplicaContext, handOver: HandOver, election: StoppingElection) {
    this.#context = context
    this.#handOver = handOver
    this.#election = election
  }

  begin(op: number, now: Now): void {
    const { run, state, membership, options } = this.#context
    this.#op = op
    this.#untilMs = now.monoMs + SHUTDOWN_MS_MAX
    const writes = state.coverage.latestWrites.toEntries().filter(([origin]) => this.#isOwn(origin))
    // Peers do not answer a forgotten run, which has handed over everything when it left.
    if (membership.forgottenRuns.covers(run.origin)) {
      this.#end()
      return
    }
    if (writes.length > 0) this.#handOver.begin(writes, now)
    this.#election.depart(options.isVolatile === true ? 'retiring' : 'stopping', now)
  }

  /** Called after each step. Completes the shutdown when there is nothing left to wait for, or at the timeout. */
  settle(now: Now): void {
    if (this.#op === undefined) return
    const isConfirmed = !this.#handOver.isInProgress || this.#isConfirmed
    const awaitsWrites = !isConfirmed && this.#hasLivingMember(now)
    // The rule `depart`.
    const awaitsVoters = this.#election.isHandingOver(now)
    if ((awaitsWrites || awaitsVoters) && now.monoMs < this.#untilMs) return
    if (!isConfirmed) this.#logOwnWrites()
    if (awaitsVoters)
      this.#context.effects.log('warn', {}, 'This node stops before the voters have finished their change')
    this.#end()
  }

  #end(): void {
    this.#handOver.end()
    if (this.#op !== undefined) this.#context.effects.done(this.#op)
    this.#op = undefined
  }

  /** Whether a member has confirmed all writes of this node. */
  get #isConfirmed(): boolean {
    const members = [...this.#context.membership.members.values()]
    return members.some(({ name, status }) => status !== 'dead' && this.#handOver.isConfirmedBy(name))
  }

  /**
   * Whether any member is worth waiting for. An alive or suspect member may reconnect soon. One that is known only from
   * the log may be long gone, so it counts only just after this node has started.
   */
  #hasLivingMember({ monoMs }: Now): boolean {
    const members = [...this.#context.membership.members.values()]
    return (
      this.#handOver.peers().length > 0 ||
      members.some(
        ({ status, heardMs, knownMs }) => isPresent(status) && (heardMs > knownMs || monoMs < knownMs + MEET_MS),
      )
    )
  }

  #logOwnWrites(): void {
    const { membership, state, effects } = this.#context
    const members = [...membership.members.values()]
    if (members.length === 0) return
    const heldUpTo = Math.max(...members.map(({ comparedUpTo }) => comparedUpTo))
    const get = (origin: OriginId): number => (this.#isOwn(origin) ? heldUpTo : Number.POSITIVE_INFINITY)
    const writes = state.store.originIndex.countNotCoveredBy({ get })
    if (writes === 0) return
    // The last node of a cluster that stops as a whole has no member to ask.
    const level = members.every(({ status }) => status === 'left') ? 'info' : 'warn'
    const text = 'No other member has confirmed the latest writes of this node: they may be on this node alone'
    effects.log(level, { writes }, text)
  }

  #isOwn(origin: OriginId): boolean {
    return nameOf(origin) === this.#context.options.name
  }
}
