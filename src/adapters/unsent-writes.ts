/**
 * Keeps the calls for one key in order when a change must read before it writes. Libraries often do not await such a
 * change, and rely on their next call seeing it, as it would on a Redis connection. Later calls wait only until the
 * write has been passed to the store, so a slow disk or an absent member does not delay them.
 */

export class UnsentWrites {
  /** Contains a key only while a read for it is pending. The promises never reject. */
  readonly #sent = new Map<string, Promise<unknown>>()

  /** Calls `write` with the result of `read`. It must pass its write to the store before it returns. */
  async add<R, T>(key: string, read: Promise<R>, write: (found: R) => Promise<T>): Promise<T> {
    const earlier = this.#sent.get(key)
    // The object keeps this promise from waiting for the outcome of the write.
    const sending = Promise.all([read, earlier]).then(([found]) => ({ outcome: write(found) }))
    const sent = Promise.allSettled([sending, earlier]).then(() => {
      if (this.#sent.get(key) === sent) this.#sent.delete(key)
    })
    this.#sent.set(key, sent)
    return (await sending).outcome
  }

  /** Makes a call after the earlier writes of its key, or immediately if there are none. */
  after<T>(key: string, call: () => Promise<T>): Promise<T> {
    return this.#sent.get(key)?.then(call) ?? call()
  }
}
