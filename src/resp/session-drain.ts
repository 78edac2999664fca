/**
 * The state of a session that answers its last commands. Input that arrives meanwhile is set aside, because a busy
 * client would otherwise never let the session finish.
 */

export class SessionDrain {
  readonly #end = Promise.withResolvers<void>()
  /** Resolves when the session has sent its last reply, or has lost its client. */
  readonly finished: Promise<void> = this.#end.promise
  readonly finish: () => void = this.#end.resolve
  lateBytes = 0
  readonly #lateChunks: Buffer[] = []

  setAside(chunk: Buffer): void {
    this.#lateChunks.push(chunk)
    this.lateBytes += chunk.length
  }

  takeChunk(): Buffer | undefined {
    const chunk = this.#lateChunks.shift()
    this.lateBytes -= chunk?.length ?? 0
    return chunk
  }
}
