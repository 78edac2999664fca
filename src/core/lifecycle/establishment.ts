/**
 * The rule `established`: whether this node is known to belong to the cluster that has the data. A node that starts empty
 * is established once it has been ready, or has caught up with an established member. New nodes that reach only each
 * other therefore cannot vouch for one another, whatever clients write to them.
 *
 * A log with a version vector counts as established unless a record denies it. So logs of earlier versions need no
 * migration, and a node that copies from an established member never writes that record.
 */

import type { ReplicaContext } from '../context/replica-context.ts'
import type { LogRecord } from '../protocol/log-record.ts'

export class Establishment {
  /** Once true, it stays true. Other classes only read it. */
  isEstablished = false
  readonly #context: ReplicaContext
  #isDeniedInLog = false

  constructor(context: ReplicaContext) {
    this.#context = context
  }

  recover(record: LogRecord): void {
    if (record.kind === 'establishment') this.#isDeniedInLog = !record.isEstablished
  }

  /** Called once the log has been replayed. */
  start(): void {
    this.isEstablished = !this.#context.run.isJoining && !this.#isDeniedInLog
  }

  establish(): void {
    this.isEstablished = true
    this.#logDenial(false)
  }

  /** Must be called when the log gets a version vector before the node is established. */
  deny(): void {
    this.#logDenial(true)
  }

  /** The records for a checkpoint. */
  records(): readonly LogRecord[] {
    return this.#isDeniedInLog ? [{ kind: 'establishment', isEstablished: false }] : []
  }

  #logDenial(isDenied: boolean): void {
    if (this.#isDeniedInLog === isDenied) return
    this.#isDeniedInLog = isDenied
    this.#context.effects.append({ kind: 'establishment', isEstablished: !isDenied })
  }
}
