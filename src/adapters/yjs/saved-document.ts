/**
 * The document from which edits are encoded. That is the application's own, until it changes while the provider is closing. The
 * last writes and the last compaction then use a copy, or they would drop content that was deleted after `destroy`.
 */

import * as Y from 'yjs'
import type { HearsayError } from '../../core/errors.ts'
import { encodingError } from './update-encoding.ts'

export class SavedDocument {
  #doc: Y.Doc
  #copyError: HearsayError | undefined

  constructor(doc: Y.Doc) {
    this.#doc = doc
  }

  /** Read this again after each `await`. */
  get doc(): Y.Doc {
    return this.#doc
  }

  /** Returns `doc` to a caller that encodes its content. Throws if the document has changed and could not be copied. */
  forEncoding(): Y.Doc {
    if (this.#copyError !== undefined) throw this.#copyError
    return this.#doc
  }

  /** The rule `endsAtDestroy`. A copy costs as much as opening the document, so it is made only before a change. */
  freeze(): void {
    if (this.#doc._transaction === null) this.#doc.on('beforeTransaction', this.#copy)
    else this.#copy()
  }

  /** Nothing is encoded any more, so no copy is needed. */
  release(): void {
    this.#doc.off('beforeTransaction', this.#copy)
  }

  readonly #copy = (): void => {
    this.release()
    const { gc, gcFilter } = this.#doc
    const copy = new Y.Doc({ gc, gcFilter })
    try {
      Y.applyUpdate(copy, Y.encodeStateAsUpdate(this.#doc))
      this.#doc = copy
    } catch (cause) {
      // An exception here would leave the transaction of the application open for ever.
      this.#copyError = encodingError(cause)
    }
  }
}
