/** One step of a reconfiguration: it asks some nodes, again and again, and collects one answer from each. */

import type { Now } from '../protocol/step.ts'

interface RoundTimes {
  readonly askEveryMs: number
  /** Monotonic ms. */
  readonly untilMs: number
}

export class Round<Answer> {
  readonly answers: Map<string, Answer> = new Map()
  readonly #nodes: readonly string[]
  readonly #ask: (node: string) => void
  readonly #times: RoundTimes
  #askDueMs = Number.NEGATIVE_INFINITY

  constructor(nodes: readonly string[], ask: (node: string) => void, times: RoundTimes) {
    this.#nodes = nodes
    this.#ask = ask
    this.#times = times
  }

  get missing(): readonly string[] {
    return this.#nodes.filter((node) => !this.answers.has(node))
  }

  isLate({ monoMs }: Now): boolean {
    return monoMs >= this.#times.untilMs
  }

  /** The first answer of each node counts. */
  answered(from: string, answer: Answer): void {
    if (this.missing.includes(from)) this.answers.set(from, answer)
  }

  askIfDue({ monoMs }: Now): void {
    if (monoMs < this.#askDueMs) return
    this.#askDueMs = monoMs + this.#times.askEveryMs
    for (const node of this.missing) this.#ask(node)
  }
}
