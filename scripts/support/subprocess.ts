/**
 * Runs a program in a child process. A caller can wait for a line of its output, pause it, end it, and learn how it
 * ended. `ended` settles in every case, even if the program cannot start, so no caller waits forever.
 */

import { type ChildProcess, type SpawnOptions, spawn } from 'node:child_process'
import { Writable } from 'node:stream'
import { askToStop, whenEnded } from '../../src/local/spawn-node.ts'

/** Flags for a Node.js program that should end with its parent. Its `stdio` must include an `ipc` channel. */
export const EXIT_WITH_PARENT_FLAGS: readonly string[] = [
  '--import',
  new URL('./exit-with-parent.js', import.meta.url).href,
]

/** Characters of output that an error quotes. */
const QUOTED_CHARS = 2_000

export interface Exit {
  readonly code: number | null
  readonly signal: NodeJS.Signals | null
}

export interface SubprocessOptions extends SpawnOptions {
  /** Adds standard error to `stdout` too, in the order of arrival. */
  readonly mergesOutput?: boolean
}

export class Subprocess {
  /** Gives access to the pid, the input and further streams. */
  readonly child: ChildProcess
  /** Stays empty if `stdio` sends the output elsewhere. */
  readonly stdout: Transcript = new Transcript()
  readonly stderr: Transcript
  /** Resolves when the process has ended and all its output has arrived. */
  readonly ended: Promise<Exit>
  readonly #program: string
  readonly #leadsGroup: boolean
  #end: string | undefined

  constructor(program: string, args: readonly string[], { mergesOutput = false, ...options }: SubprocessOptions = {}) {
    const child = spawn(program, args, options)
    this.child = child
    this.#program = program
    this.#leadsGroup = options.detached === true && process.platform !== 'win32'
    this.stderr = mergesOutput ? this.stdout : new Transcript()
    child.stdout?.pipe(this.stdout, { end: !mergesOutput })
    child.stderr?.pipe(this.stderr, { end: !mergesOutput })
    // A program may end before it has read its input.
    child.stdin?.on('error', () => {})
    this.ended = whenEnded(child).then((how) => {
      this.#end = how
      return { code: child.pid === undefined ? null : child.exitCode, signal: child.signalCode }
    })
  }

  /** Describes how the process ended; `undefined` while it runs. */
  get end(): string | undefined {
    return this.#end
  }

  /** Waits for a match in the output. Throws if the program ends without one. */
  async until(pattern: RegExp, output: Transcript = this.stdout): Promise<RegExpExecArray> {
    const match = await Promise.race([output.until(pattern), this.ended.then(() => pattern.exec(output.text))])
    if (match !== null) return match
    const quoted = (this.stderr.text || this.stdout.text).slice(-QUOTED_CHARS)
    throw new Error(`${this.#program} ended (${this.#end}) before it printed ${pattern}:\n${quoted}`)
  }

  write(text: string): void {
    this.child.stdin?.write(text)
  }

  /** SIGSTOP: the process stands still, and its sockets stay open. */
  pause(): void {
    this.child.kill('SIGSTOP')
  }

  resume(): void {
    this.child.kill('SIGCONT')
  }

  /** SIGKILL: the program ends without any clean-up, as after a power loss. */
  kill(): Promise<Exit> {
    this.child.kill('SIGKILL')
    return this.ended
  }

  /** Kills the program. A `detached` one leads a process group, which ends with it. Windows has no such groups. */
  async [Symbol.asyncDispose](): Promise<void> {
    const { pid } = this.child
    if (this.#leadsGroup && pid !== undefined && this.#end === undefined) process.kill(-pid, 'SIGKILL')
    await this.kill()
  }

  /** SIGTERM, then SIGKILL if the program has not ended after `waitMs`. */
  async stop(waitMs: number): Promise<Exit> {
    askToStop(this.child)
    const timer = setTimeout(() => this.child.kill('SIGKILL'), waitMs)
    const exit = await this.ended
    clearTimeout(timer)
    return exit
  }
}

/**
 * Collects the output of a program, so that a reader can wait for a line and look at earlier ones. It keeps all output,
 * so use it only for programs that end or print little.
 */
export class Transcript extends Writable {
  readonly #chunks: Buffer[] = []
  #waiting: (() => void)[] = []

  get bytes(): Buffer {
    return Buffer.concat(this.#chunks)
  }

  get text(): string {
    return this.bytes.toString()
  }

  /** Resolves when the text contains a match. */
  async until(pattern: RegExp): Promise<RegExpExecArray> {
    while (true) {
      const match = pattern.exec(this.text)
      if (match !== null) return match
      await new Promise<void>((resolve) => this.#waiting.push(resolve))
    }
  }

  override _write(chunk: Buffer, _: unknown, done: () => void): void {
    this.#chunks.push(Buffer.from(chunk))
    for (const wake of this.#waiting.splice(0)) wake()
    done()
  }
}
