/**
 * Runs a module of these scripts in a child process. The parent calls the functions that it exports, several
 * concurrently. Arguments and results are copied as by `structuredClone`. If the child ends, every open call fails.
 */

import { join } from 'node:path'
import type { Scope } from './scope.ts'
import { Subprocess } from './subprocess.ts'

/** A module that does not answer a call within this time is killed, ms. Some calls write a million keys. */
const SILENCE_MS_MAX = 600_000
const MAIN = join(import.meta.dirname, 'remote-main.js')

export interface Answer {
  /** The id of the call. A report has none. */
  readonly id?: number
  readonly value?: unknown
  readonly error?: unknown
}

type Arguments<F> = F extends (...args: infer A) => unknown ? A : never
type Result<F> = F extends (...args: never[]) => infer R ? Awaited<R> : never

export class RemoteModule<Exports> extends Subprocess {
  /** Prefix of error messages. */
  readonly name: string
  readonly #waiting = new Map<number | undefined, (answer: Answer) => void>()
  #calls = 0

  /**
   * `inside`: a command that starts the child, such as `ip netns exec`. It must not fork. `errors`: with `pipe`, its
   * standard error is collected in `stderr`.
   */
  constructor(
    scope: Scope,
    name: string,
    module: URL,
    inside: readonly string[] = [],
    errors: 'inherit' | 'pipe' = 'inherit',
  ) {
    const [program = '', ...args] = [...inside, process.execPath, '--expose-gc', MAIN, module.href]
    super(program, args, { stdio: ['ignore', 'inherit', errors, 'ipc'], serialization: 'advanced' })
    this.name = name
    scope.keep(this)
    this.child.on('message', (answer: Answer) => this.#waiting.get(answer.id)?.(answer))
    void this.ended.then(() => {
      for (const answer of this.#waiting.values()) answer({ error: `ended: ${this.end}` })
    })
  }

  ask<Name extends keyof Exports>(name: Name, ...args: Arguments<Exports[Name]>): Promise<Result<Exports[Name]>> {
    const id = ++this.#calls
    if (this.end === undefined) this.child.send({ id, name, args })
    return this.#answerTo(id)
  }

  /** Resolves with the `value` that the module sends next without a call. Only one caller may wait at a time. */
  report<T>(): Promise<T> {
    return this.#answerTo(undefined)
  }

  async #answerTo<T>(id: number | undefined): Promise<T> {
    if (this.end !== undefined) throw new Error(`${this.name}: ended: ${this.end}`)
    const silence = { error: `no answer within ${SILENCE_MS_MAX} ms` }
    const timer = setTimeout(() => this.#waiting.get(id)?.(silence), SILENCE_MS_MAX)
    const answer = await new Promise<Answer>((resolve) => this.#waiting.set(id, resolve))
    clearTimeout(timer)
    this.#waiting.delete(id)
    if (answer === silence) await this.kill()
    if ('error' in answer) throw new Error(`${this.name}: ${answer.error}`, { cause: answer.error })
    return answer.value as T
  }
}
