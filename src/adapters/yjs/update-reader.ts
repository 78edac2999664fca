/** Applies stored updates to the document. No update and no observer of the application can make it throw. */

import * as Y from 'yjs'
import { inCallerContext } from '../../client/calls/caller-context.ts'
import { HearsayError } from '../../core/errors.ts'
import type { StoreChanges, StoredUpdate, StoredUpdates } from './stored-updates.ts'

interface ReaderOptions {
  readonly doc: Y.Doc
  readonly stored: StoredUpdates
  /** The origin of the transactions. */
  readonly origin: object
  report(error: HearsayError): void
}

export class UpdateReader {
  readonly #options: ReaderOptions
  /** Stored updates that have not been applied to the document yet. */
  readonly #unapplied = new Set<StoredUpdate>()
  /** Observers of the document run in the context in which the provider was created. */
  readonly #transact = inCallerContext(Y.transact)

  constructor(options: ReaderOptions) {
    this.#options = options
  }

  note({ added, removed }: StoreChanges): void {
    for (const update of removed) this.#unapplied.delete(update)
    for (const update of added) this.#unapplied.add(update)
  }

  /** Uses one transaction, so that an editor renders once. */
  apply(): void {
    const { doc, stored, origin, report } = this.#options
    const updates = [...this.#unapplied]
    if (updates.length === 0) return
    this.#unapplied.clear()
    try {
      this.#transact(doc, () => stored.applyTo(doc, updates), origin, false)
    } catch (cause) {
      // If an `update` listener throws, Yjs never ends the transaction, and emits no events for later edits.
      doc._transaction = null
      doc._transactionCleanups = []
      report(listenerError('an observer of the document', cause))
    }
  }
}

/** The rule `reported`: an error of the application's own code becomes an `error` event. */
export function listenerError(who: string, cause: unknown): HearsayError {
  const message = cause instanceof Error ? cause.message : String(cause)
  return new HearsayError('ERR_INVALID_ARGUMENT', `${who} threw: ${message}`, { cause })
}
