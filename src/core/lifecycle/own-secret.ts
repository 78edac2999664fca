/**
 * Remembers in the log with which secret this node has last served, so that a restarted node can tell whether its own
 * setting has changed. The note has only the public id of the secret. The rule `halt` depends on it.
 */

import type { ReplicaContext } from '../context/replica-context.ts'
import type { LogRecord } from '../protocol/log-record.ts'

export class OwnSecret {
  readonly #context: Pick<ReplicaContext, 'options' | 'effects'>
  /** `undefined` if the node has served without demanding a secret, or its log comes from an earlier version. */
  #notedId: string | undefined

  constructor(context: Pick<ReplicaContext, 'options' | 'effects'>) {
    this.#context = context
  }

  recover(record: LogRecord): void {
    if (record.kind === 'secret') this.#notedId = record.id
  }

  /** Whether the node has neither a secret nor the word `none`. */
  get isUnset(): boolean {
    return this.#context.options.secrets?.() === undefined
  }

  /** Whether the node admits clients without a credential. */
  get isOpen(): boolean {
    return this.#demandedId === undefined
  }

  /** Whether the node used to demand a secret, and now has no setting at all. It must then not start. */
  get isLost(): boolean {
    return this.isUnset && this.#notedId !== undefined
  }

  /** Whether the node demands a secret, and is not known to have served with any of its present ones. */
  get isNew(): boolean {
    const secrets = this.#context.options.secrets?.()?.all ?? []
    return !this.isOpen && !secrets.some(({ id }) => id === this.#notedId)
  }

  /** Only a serving node may call this, because a second start with a wrong secret must find the same note as the first. */
  note(): void {
    const id = this.#demandedId
    if (id === this.#notedId) return
    this.#notedId = id
    this.#context.effects.append({ kind: 'secret', id })
  }

  /** The records for a checkpoint. */
  records(): readonly LogRecord[] {
    return this.#notedId === undefined ? [] : [{ kind: 'secret', id: this.#notedId }]
  }

  get #demandedId(): string | undefined {
    const secrets = this.#context.options.secrets?.()
    return secrets === undefined || secrets.acceptsNone ? undefined : secrets.all[0]?.id
  }
}
