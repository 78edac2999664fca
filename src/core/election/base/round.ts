/** Repeats a request to a fixed set of nodes or seats until each has answered, and collects the answers. */

import type { Now } from '../../protocol/step.ts'

/** The interval grows with the age of a round up to this, because the repetitions could saturate a slow line. */
const BACKOFF_MS_MAX = 1_000

interface RoundOptions<Answer> {
  /** The shortest interval. */
  readonly askEveryMs: number
  /** The deadline for `isLate`, monotonic ms. By default there is none. */
  readonly untilMs?: number
  /** An answer that is not final is kept, but its sender is asked again. By default every answer is final. */
  isFinal?(answer: Answer): boolean
}

export class Round<Answer, Target = string> {
  readonly #answers = new Map<Target, Answer>()
  readonly #targets: readonly Target[]
  readonly #ask: (target: Target, now: Now) => void
  readonly #options: RoundOptions<Answer>
  #firstAskedMs: number | undefined
  #askDueMs = Number.NEGATIVE_INFINITY

  constructor(targets: readonly Target[], ask: (target: Target, now: Now) => void, options: RoundOptions<Answer>) {
    this.#targets = targets
    this.#ask = ask
    this.#options = options
  }

  get answers(): ReadonlyMap<Target, Answer> {
    return this.#answers
  }

  /** The targets without a final answer. */
  get missing(): readonly Target[] {
    return this.#targets.filter((target) => {
      const answer = this.#answers.get(target)
      return answer === undefined || this.#options.isFinal?.(answer) === false
    })
  }

  isLate({ monoMs }: Now): boolean {
    return monoMs >= (this.#options.untilMs ?? Number.POSITIVE_INFINITY)
  }

  /** Ignores a sender that is not a target, or has already given its final answer. */
  answered(from: Target, answer: Answer): void {
    if (this.missing.includes(from)) this.#answers.set(from, answer)
  }

  askIfDue(now: Now): void {
    if (now.monoMs < this.#askDueMs) return
    this.#firstAskedMs ??= now.monoMs
    const backoffMs = Math.min((now.monoMs - this.#firstAskedMs) / 4, BACKOFF_MS_MAX)
    this.#askDueMs = now.monoMs + Math.max(this.#options.askEveryMs, backoffMs)
    for (const target of this.missing) this.#ask(target, now)
  }
}
