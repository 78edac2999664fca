/**
 * The rule `patience`: a member that has timed out may only be cut off, so a short `forgetAfterMs` does not end the sparing
 * for it. The losses name no members, and each simply lasts for three days. All times are HLC.
 */

import { HLC_PER_MS } from '../model/hybrid-clock.ts'
import type { MemberNotesRecord } from '../protocol/log-record.ts'
import { type Loss, MESSAGE_LOSSES_MAX } from '../protocol/message.ts'
import type { Effects } from '../state/effects.ts'
import { cutsOf, keptLosses, lossesOf, recordOf } from './losses.ts'

/** The default of `forgetAfterMs`. */
export const PATIENCE_MS: number = 72 * 60 * 60_000

export class Patience {
  readonly #effects: Effects
  readonly #slack: number
  #losses: readonly Loss[] = []

  /** `slack`: a member may have received writes for this long after it was last heard. */
  constructor(effects: Effects, slack: number) {
    this.#effects = effects
    this.#slack = slack
  }

  get cuts(): number[] {
    return cutsOf(this.#losses, this.#slack)
  }

  recover(record: MemberNotesRecord): void {
    this.#losses = lossesOf(record, MESSAGE_LOSSES_MAX)
  }

  /** The records for a checkpoint. */
  records(): readonly MemberNotesRecord[] {
    return this.#losses.length === 0 ? [] : [recordOf('patience', this.#losses)]
  }

  add(losses: readonly Loss[]): void {
    this.#set(keptLosses([...this.#losses, ...losses], this.#slack, MESSAGE_LOSSES_MAX))
  }

  /** A peer that never knew the lost members would drop what this node spares for them. */
  sendTo(peer: string): void {
    if (this.#losses.length > 0) this.#effects.send([peer], { kind: 'losses', losses: this.#losses })
  }

  /** Adopts the losses of a peer that this node has not noticed itself. */
  receive(losses: readonly Loss[]): void {
    const isKnown = ({ to }: Loss): boolean => this.#losses.some((own) => Math.abs(own.to - to) <= this.#slack)
    this.add(losses.filter((loss) => !isKnown(loss)))
  }

  /** Called before each collection. After the clocks were set back, a loss may lie in the future. */
  settle(clock: number): void {
    this.#set(this.#losses.filter(({ to }) => Math.abs(clock - to) < PATIENCE_MS * HLC_PER_MS))
  }

  #set(losses: readonly Loss[]): void {
    const isSame = losses.length === this.#losses.length && losses.every((loss, at) => loss === this.#losses[at])
    this.#losses = losses
    if (!isSame) this.#effects.append(recordOf('patience', losses))
  }
}
