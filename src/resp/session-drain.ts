/**
 * The state of a session that answers its last commands. Input that arrives meanwhile is set aside, because a busy
 * client would otherwise never let the session finish.
 */

export class SessionDrain {
  /** Resolves when the session has sent its last reply, or has lost its client. */
  readonly finished: Promise<void>
  finish: () => void = () => {}
  lateBytes = 0
  readonly #lateChunks: Buffer[] = []

  constructor() {
    this.finished = new Promise((resolve) => {
      this.finish = resolve
    })
  }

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
