/**
 * An output stream of a verb, with backpressure. A reader that closes the output, as in `hearsay ls | head -1`, is
 * normal. An output that rejects data, such as a file on a full disk, is a failure.
 */

import type { Writable } from 'node:stream'
import { escapeUnsafe } from '../../diagnosis/safe-text.ts'

/** The control characters of the program itself: line ends, tabs, and the escapes for colours and progress. */
const OWN_CONTROLS = '\n\t\r\u001b'
/** Windows may report a closed pipe as `EOF`, and macOS as `ENOTCONN`. */
const READER_GONE_CODES: ReadonlySet<string | undefined> = new Set(['EPIPE', 'EOF', 'ENOTCONN'])

export class OutputFailed extends Error {
  override readonly name: string = 'OutputFailed'

  constructor(cause: unknown) {
    super(`cannot write: ${(cause as Error).message}`, { cause })
  }
}

/** The reader of an output has closed it. */
export class OutputGone extends OutputFailed {
  override readonly name: string = 'OutputGone'
}

/** The prompt has closed an output to end the verb that writes to it. */
export class OutputInterrupted extends OutputGone {
  override readonly name: string = 'OutputInterrupted'
}

function failureOf(error: NodeJS.ErrnoException): OutputFailed {
  if (READER_GONE_CODES.has(error.code)) return new OutputGone(error)
  return error instanceof OutputInterrupted ? error : new OutputFailed(error)
}

/**
 * On a terminal, control characters are escaped, even within JSON. Only `OWN_CONTROLS` pass through, so callers must
 * escape untrusted text with `plain` first.
 */
export class Output {
  readonly isTerminal: boolean
  /** The underlying stream. Code that writes to it directly must respect its backpressure. */
  readonly stream: Writable
  #error: OutputFailed | undefined

  constructor(stream: Writable, isTerminal: boolean) {
    this.stream = stream
    this.isTerminal = isTerminal
    stream.on('error', (error: NodeJS.ErrnoException) => {
      this.#error ??= failureOf(error)
    })
  }

  /** Width of the terminal. `undefined` without a terminal, or if the terminal reports a width of 0. */
  get columns(): number | undefined {
    return (this.isTerminal && (this.stream as Writable & { columns?: number }).columns) || undefined
  }

  /** Resolves when the output accepts more data. Rejects with `OutputGone` or `OutputFailed`. */
  async write(chunk: string | Uint8Array): Promise<void> {
    if (this.#error !== undefined) throw this.#error
    if (!this.stream.write(this.#safe(chunk))) await this.flush()
    if (this.#error !== undefined) throw this.#error
  }

  /** Writes a text, or an object as JSON, and ends the line. */
  async line(content: string | object): Promise<void> {
    await this.write(`${typeof content === 'string' ? content : JSON.stringify(content)}\n`)
  }

  /** Like `line`, but drops the line if the reader has gone. Still rejects with `OutputInterrupted`. */
  async report(content: string | object): Promise<void> {
    try {
      await this.line(content)
    } catch (error) {
      const isUnread = error instanceof OutputGone && !(error instanceof OutputInterrupted)
      if (!isUnread) throw error
    }
  }

  /** Resolves when all data is written, or when the output has failed. */
  flush(): Promise<void> {
    return new Promise((resolve) => {
      if (this.#error !== undefined || this.stream.destroyed) resolve()
      else this.stream.write('', () => resolve())
    })
  }

  /** Like `flush`, but rejects with `OutputFailed` if the output rejected data. A closed output is not a failure. */
  async finish(): Promise<void> {
    await this.flush()
    if (this.#error !== undefined && !(this.#error instanceof OutputGone)) throw this.#error
  }

  /** Writes a message that may get lost: it ignores backpressure and failures. */
  say(text: string): void {
    if (this.#error === undefined) this.stream.write(this.#safe(text))
  }

  #safe(chunk: string | Uint8Array): string | Uint8Array {
    return this.isTerminal && typeof chunk === 'string' ? escapeUnsafe(chunk, OWN_CONTROLS) : chunk
  }
}
