/**
 * The members for which a node spares garbage. The log restores the members and the version vector, and a node that starts
 * counts as returning, so a restart does not end the rule `outnumbered`.
 */

import type { ReplicaContext } from '../context/replica-context.ts'
import { isPresent, type Member } from '../membership/member-table.ts'
import { HLC_PER_MS } from '../model/hybrid-clock.ts'
import { nameOf } from '../model/origin.ts'

export class AbsentMembers {
  readonly #context: ReplicaContext
  /** Set at a start and when half of the members are lost. Cleared once this node has caught up with all present members. */
  #isReturning = true

  constructor(context: ReplicaContext) {
    this.#context = context
  }

  /** Called with each heartbeat. */
  follow(): void {
    const { present, silent } = this.#running
    const hasLostHalf = this.#largestLossOf(silent) > present.length
    if (hasLostHalf || this.#context.membership.forgetting.minority.missesMembers) this.#isReturning = true
    else this.#isReturning &&= this.outnumberThisNode
  }

  get #running(): { readonly present: Member[]; readonly silent: Member[] } {
    const members = [...this.#context.membership.members.values()]
    const running = members.filter(({ status, heartbeat }) => status !== 'left' && !heartbeat.joining)
    return {
      present: running.filter(({ status }) => isPresent(status)),
      silent: running.filter(({ status }) => !isPresent(status)),
    }
  }

  /** The members whose writes of the last `backlogKeepMs` this node lacks. An early collection does not wait for them. */
  get lagging(): Member[] {
    const { membership, options } = this.#context
    return [...membership.members.values()].filter((member) => this.#lagsBy(options.backlogKeepMs, member))
  }

  /** The names of the silent and the lagging members, and of those that this node misses. */
  get names(): string[] {
    const { missedRuns } = this.#context.membership.forgetting
    const members = new Set([...this.#running.silent, ...this.lagging])
    return [...members.values().map(({ name }) => name), ...missedRuns.map(nameOf)]
  }

  /**
   * The rule `outnumbered`: whether this node misses members, or has lost at least as many at one time as its side still
   * has. That lasts until it has caught up with those that are back.
   */
  get outnumberThisNode(): boolean {
    const { membership, effects, options } = this.#context
    if (membership.forgetting.minority.missesMembers) return true
    const { present, silent } = this.#running
    // Of the members that return together, the idle ones seem caught up first.
    const healthyLagMsMax = Math.max(options.backlogKeepMs, options.backlogSlackMs)
    const caughtUp = present.filter((member) => !this.#lagsBy(healthyLagMsMax, member))
    if (this.#isReturning && caughtUp.length < present.length) return true
    // A member that has restarted meanwhile may have touches of its previous run, which only its view shows.
    const ownSide = caughtUp.filter(({ heartbeat }) => heartbeat.viewHash === effects.heartbeat.viewHash)
    const lostCount = this.#largestLossOf(silent) + present.length - ownSide.length
    return lostCount > ownSide.length
  }

  #lagsBy(ms: number, member: Member): boolean {
    return this.#cutOf(member) < this.#context.state.clock.last - ms * HLC_PER_MS
  }

  /** The greatest number of these members that fell silent together, each within the slack of the next. */
  #largestLossOf(silent: readonly Member[]): number {
    const slack = this.#context.options.backlogSlackMs * HLC_PER_MS
    const cuts = silent.map((member) => this.#cutOf(member)).sort((one, other) => one - other)
    let largest = 0
    let size = 0
    for (const [at, cut] of cuts.entries()) {
      size = cut - (cuts[at - 1] ?? cut) > slack ? 1 : size + 1
      largest = Math.max(largest, size)
    }
    return largest
  }

  #cutOf({ heartbeat }: Member): number {
    return this.#context.state.coverage.versionVector.get(heartbeat.origin)
  }
}
