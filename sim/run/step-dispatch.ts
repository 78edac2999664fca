/**
 * Passes each step of a node to the checkers that handle its input or one of its effects. Most steps concern only a few
 * checkers, and calling the others needlessly would cost a tenth of the run time.
 */

import type { Effect, Input, Now } from '../../src/core/protocol/step.ts'
import type { SimNode } from '../cluster/sim-node.ts'
import type { Checker } from '../oracle/checker.ts'

type Stepped = NonNullable<Checker['stepped']>

/** Limited by the width of a bit mask. */
const CHECKERS_MAX = 32

export class StepDispatch {
  readonly #stepped: Stepped[] = []
  /** Kind → a bit mask of the checkers that handle it, by their index in `#stepped`. */
  readonly #byInput = new Map<string, number>()
  readonly #byEffect = new Map<string, number>()
  #everyStep = 0
  /** Serves the checkers that do not fit into the masks. */
  readonly #next: StepDispatch | undefined

  constructor(checkers: readonly Checker[]) {
    for (const [at, checker] of checkers.entries()) {
      const { stepped, handles } = checker
      if (stepped === undefined) continue
      if (this.#stepped.length === CHECKERS_MAX) {
        this.#next = new StepDispatch(checkers.slice(at))
        break
      }
      const bit = 1 << (this.#stepped.push(stepped.bind(checker)) - 1)
      if (handles === undefined) this.#everyStep |= bit
      for (const kind of handles?.inputs ?? []) this.#byInput.set(kind, (this.#byInput.get(kind) ?? 0) | bit)
      for (const kind of handles?.effects ?? []) this.#byEffect.set(kind, (this.#byEffect.get(kind) ?? 0) | bit)
    }
  }

  step(node: SimNode, now: Now, input: Input, effects: readonly Effect[]): void {
    let mask = this.#everyStep | (this.#byInput.get(input.kind) ?? 0)
    if (input.kind === 'message') mask |= this.#byInput.get(input.message.body.kind) ?? 0
    for (const effect of effects) {
      mask |= this.#byEffect.get(effect.kind) ?? 0
      if (effect.kind === 'append') mask |= this.#byEffect.get(effect.record.kind) ?? 0
      else if (effect.kind === 'send') mask |= this.#byEffect.get(effect.message.body.kind) ?? 0
    }
    for (let at = 0; mask !== 0; mask >>>= 1, at++) if (mask & 1) this.#stepped[at]?.(node, now, input, effects)
    this.#next?.step(node, now, input, effects)
  }
}
