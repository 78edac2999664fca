/** A channel between a requester and a responder that loses, duplicates, delays and reorders messages. */

import * as fc from 'fast-check'
import { ORIGINS } from './arbitraries.ts'

const [, , FIRST_RUN = '', NEXT_RUN = ''] = ORIGINS

export interface ChannelAct {
  /** `change`: a side writes, and `work`: both sides do a slice of background work. */
  readonly verb: 'deliver' | 'double' | 'lose' | 'pass' | 'work' | 'change' | 'restart'
  readonly at: number
}

const anAct = (weight: number, verb: ChannelAct['verb'], max: number) => ({
  weight,
  arbitrary: fc.record({ verb: fc.constant(verb), at: fc.nat({ max }) }),
})

export const someActs: fc.Arbitrary<readonly ChannelAct[]> = fc.array(
  fc.oneof(
    anAct(8, 'deliver', 5),
    anAct(2, 'double', 5),
    anAct(2, 'lose', 5),
    anAct(1, 'pass', 9),
    anAct(4, 'work', 0),
    anAct(3, 'change', 180),
    anAct(1, 'restart', 0),
  ),
  { maxLength: 60 },
)

export abstract class FaultyChannel<Body> {
  readonly flying: Body[] = []
  responderRun = FIRST_RUN
  nowMs = 0

  abstract get isOver(): boolean
  protected abstract receive(body: Body): void
  protected abstract tick(): void
  protected abstract change(at: number): void
  /** The responder forgets all exchanges. The requester does not notice it, since the link stays up. */
  protected abstract forget(): void

  /** Returns false if no side had background work. */
  protected work(): boolean {
    return false
  }

  deliver(place = 0, isKept = false): void {
    const [body] = isKept ? this.flying.slice(place) : this.flying.splice(place, 1)
    if (body !== undefined) this.receive(body)
  }

  pass(ms: number): void {
    this.nowMs += ms
    this.tick()
  }

  /** Suffers these acts, and then completes the exchange without faults. */
  finish(acts: readonly ChannelAct[] = []): void {
    for (const act of acts) if (!this.isOver) this.#suffer(act)
    for (let step = 0; !this.isOver; step++) {
      if (step === 20_000) throw new Error('the exchange never ends')
      if (this.flying.length > 0) this.deliver()
      else if (!this.work()) this.pass(1_000)
    }
  }

  #suffer({ verb, at }: ChannelAct): void {
    const place = at % Math.max(1, this.flying.length)
    if (verb === 'deliver' || verb === 'double') this.deliver(place, verb === 'double')
    else if (verb === 'lose') this.flying.splice(place, 1)
    else if (verb === 'pass') this.pass(at * 500)
    else if (verb === 'work') this.work()
    else if (verb === 'change') this.change(at)
    else if (this.responderRun === FIRST_RUN) {
      this.forget()
      this.responderRun = NEXT_RUN
    }
  }
}
