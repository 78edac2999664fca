/**
 * The rule `established`: whether this node is known to belong to the cluster that has the data. A node that starts empty
 * is established once it has been ready, or has caught up with an established member. New nodes that reach only each
 * other therefore cannot vouch for one another, whatever clients write to them.
 *
 * Without a record, a log implies that its node is established if it has writes, or if the node has no seeds. So logs
 * of earlier versions need no migration. The node writes a record only where that implication would be wrong.
 */

import type { ReplicaContext } from '../context/replica-context.ts'
import type { LogRecord } from '../protocol/log-record.ts'

export class Establishment {
  readonly #context: ReplicaContext
  /** What the latest record says. */
  #logged: boolean | undefined

  constructor(context: ReplicaContext) {
    this.#context = context
  }

  recover(record: LogRecord): void {
    if (record.kind === 'establishment') this.#logged = record.isEstablished
  }

  /** Called once the log has been replayed. */
  start(): void {
    this.#context.run.isEstablished = !this.#context.run.isJoining && (this.#logged ?? this.#isImplied)
  }

  establish(): void {
    this.#context.run.isEstablished = true
    if (!(this.#logged ?? this.#isImplied)) this.#log(true)
  }

  /** Must be called before a write can enter the log of a node that is not established. */
  deny(): void {
    if (this.#logged !== false) this.#log(false)
  }

  /** The records for a checkpoint. */
  records(): readonly LogRecord[] {
    const { isEstablished } = this.#context.run
    const isNeeded = isEstablished ? !this.#isImplied : this.#logged === false
    return isNeeded ? [{ kind: 'establishment', isEstablished }] : []
  }

  get #isImplied(): boolean {
    const { options, state } = this.#context
    return !options.hasSeeds || state.coverage.latestWrites.size > 0
  }

  #log(isEstablished: boolean): void {
    this.#logged = isEstablished
    this.#context.effects.append({ kind: 'establishment', isEstablished })
  }
}
