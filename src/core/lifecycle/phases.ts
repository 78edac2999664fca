/** The current phase of a procedure, which changes only along the declared transitions. */

import { invariant } from '../errors.ts'

/** Phase → the phases that may follow it. */
export type Transitions<Phase extends { readonly kind: string }> = Readonly<
  Record<Phase['kind'], readonly Phase['kind'][]>
>

export class Phases<Phase extends { readonly kind: string }> {
  readonly #transitions: Transitions<Phase>
  #current: Phase

  constructor(transitions: Transitions<Phase>, first: Phase) {
    this.#transitions = transitions
    this.#current = first
  }

  get current(): Phase {
    return this.#current
  }

  is(kind: Phase['kind']): boolean {
    return this.#current.kind === kind
  }

  enter(next: Phase): void {
    const from: Phase['kind'] = this.#current.kind
    invariant(this.#transitions[from].includes(next.kind), `the phase ${next.kind} never follows ${from}`)
    this.#current = next
  }
}
