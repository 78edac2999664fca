/**
 * The rule `halt`: a returning node serves nothing while the refusals of its seeds show that it is wrong itself, rather
 * than they or the line. `README.md` in this folder lists the cases, and the legitimate set-ups that resemble them.
 */

import type { ReplicaContext } from '../context/replica-context.ts'
import { isDialOnly } from '../membership/member-table.ts'
import type { OwnSecret } from './own-secret.ts'

/** One seed may have the wrong clock itself. */
const CLOCK_WITNESSES_MIN = 2

type Context = Pick<ReplicaContext, 'options' | 'seeds'>

export class Halt {
  readonly #context: Context
  readonly #secret: OwnSecret
  readonly #isServing: () => boolean

  constructor(context: Context, secret: OwnSecret, isServing: () => boolean) {
    this.#context = context
    this.#secret = secret
    this.#isServing = isServing
  }

  applies(nowMs: number): boolean {
    const { seeds, options } = this.#context
    // A shop must sell even if it has missed a rotation. Without any setting, it may be open by mistake.
    if (isDialOnly(options)) return this.#lacksSecret && this.#secret.isUnset
    const hasWrongSecret = this.#secret.isNew && seeds.countRefusing('otherSecret', nowMs) > 0
    const isClockAhead = seeds.countRefusing('clockAhead', nowMs) >= CLOCK_WITNESSES_MIN
    return this.#lacksSecret || hasWrongSecret || isClockAhead
  }

  /**
   * Whether the node checks the proofs of peers although it is open. Over `wss://`, members with a secret trust its
   * certificate and dial it. Their link would end its wait, and carry the writes of strangers.
   */
  get checksProofs(): boolean {
    if (this.#isServing() || !this.#secret.isOpen) return false
    return this.#context.seeds.hasUnanswered || this.#lacksSecret
  }

  get #lacksSecret(): boolean {
    return this.#secret.isOpen && this.#context.seeds.hasDemandedSecret
  }
}
