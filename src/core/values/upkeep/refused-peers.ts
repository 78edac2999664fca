/**
 * Acts on an exchange that the rule `rejoin` has refused: it stops this node if that is the one to give way, and otherwise
 * tells the operator, and pauses the exchanges with that peer.
 */

import type { ReplicaContext } from '../../context/replica-context.ts'
import type { OriginId } from '../../model/origin.ts'
import type { Now } from '../../protocol/step.ts'

/** The pause doubles with each refusal, because every attempt transfers all differences again. */
const FIRST_PAUSE_MS = 500
const PAUSE_MS_MAX = 60_000

export const FOLDER_ADVICE =
  'To export its data, run `hearsay restore FOLDER COPY --cluster copy --name copy`, then `hearsay serve --data-dir COPY --cluster copy --name copy --listen 127.0.0.1:7099`, and meanwhile `hearsay export --url 127.0.0.1:7099 --cluster copy --out FILE`. To rejoin without that data, empty its data folder, and start it with seeds'
const RUNNING_ADVICE =
  'Save its data with `hearsay export --url ITS_ADDRESS --out FILE`, stop it, empty its data folder if it has one, and start it with seeds'
const OWN_RESET_TEXT = `This node exchanges no data with a peer, because its reset of a counter would cancel increments that it has never seen. The smaller side must give way, normally this node. ${RUNNING_ADVICE}`
const OTHER_RESET_TEXT = `This node refuses the data of a peer, whose reset of a counter would cancel increments that it has never seen. The smaller side must give way, normally that peer. Unless it stops by itself: ${RUNNING_ADVICE}`

interface Pause {
  readonly run: OriginId
  readonly lengthMs: number
  readonly untilMs: number
}

export class RefusedPeers {
  readonly #context: ReplicaContext
  /** By name. A pause applies only to the refused run, so an emptied node need not wait. */
  readonly #pauses = new Map<string, Pause>()

  constructor(context: ReplicaContext) {
    this.#context = context
  }

  /** Whether this node must not begin an exchange with the peer yet. */
  isPaused(peer: string, nowMs: number): boolean {
    const pause = this.#pauses.get(peer)
    return pause !== undefined && nowMs < pause.untilMs && this.#context.membership.members.isCurrent(pause.run)
  }

  /** `key`: the contested value. `isOwnReset`: whether the context of this node would cancel the sum of the peer. */
  refuse(peer: string, key: string, isOwnReset: boolean, now: Now): void {
    const { effects, membership, options } = this.#context
    const { members } = membership
    // A node without a disk keeps running, or nobody could export its data.
    if (isOwnReset && options.isVolatile !== true && this.#isOutnumberedBy(peer)) {
      const reason = `this node cannot rejoin its cluster: while it was away, it has reset the counter ${JSON.stringify(key)}, which would now cancel increments on ${peer} that it has never seen. ${FOLDER_ADVICE}`
      effects.add({ kind: 'stop', code: 'ERR_CANNOT_REJOIN', reason })
      return
    }
    for (const [name, { run }] of this.#pauses) if (!members.isCurrent(run)) this.#pauses.delete(name)
    const former = this.#pauses.get(peer)
    const lengthMs = former === undefined ? FIRST_PAUSE_MS : Math.min(2 * former.lengthMs, PAUSE_MS_MAX)
    const run = members.get(peer)?.heartbeat.origin
    if (run !== undefined) this.#pauses.set(peer, { run, lengthMs, untilMs: now.monoMs + lengthMs })
    if (former === undefined) effects.log('warn', { peer, key }, isOwnReset ? OWN_RESET_TEXT : OTHER_RESET_TEXT)
  }

  /** Whether at least half of the running nodes share the view of the peer. A cluster must not stop for a single node. */
  #isOutnumberedBy(peer: string): boolean {
    const { members } = this.#context.membership
    const view = members.get(peer)?.heartbeat.viewHash
    const running = [...members.values()].filter(({ status }) => status === 'alive' || status === 'suspect')
    const otherSide = running.filter(({ heartbeat }) => heartbeat.viewHash === view)
    return 2 * otherSide.length >= running.length + 1
  }
}
