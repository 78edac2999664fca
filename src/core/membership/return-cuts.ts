/**
 * Part of the rule `ended` of `memory/README.md`: keeps the earliest cut of each member that has returned, until that
 * member has shared this node's view. Its catch-up may break off, so these cuts are exempt from the limits of
 * `ended-cuts.ts`. There is at most one for each member. All times are HLC.
 */

import type { MemberNotesRecord } from '../protocol/log-record.ts'
import type { Effects } from '../state/effects.ts'

/** The number in the note that removes a cut. */
const NO_CUT = 0

export class ReturnCuts {
  readonly #effects: Effects
  readonly #times = new Map<string, number>()

  constructor(effects: Effects) {
    this.#effects = effects
  }

  /** The name of each member, and its cut. */
  get all(): (readonly [name: string, time: number])[] {
    return [...this.#times]
  }

  recover({ notes }: MemberNotesRecord): void {
    for (const [name, time] of notes) {
      if (time === NO_CUT) this.#times.delete(name)
      else this.#times.set(name, time)
    }
  }

  /** The records for a checkpoint. */
  records(): readonly MemberNotesRecord[] {
    return this.#times.size === 0 ? [] : [recordOf(this.all)]
  }

  add(name: string, time: number): void {
    if (time < (this.#times.get(name) ?? Number.POSITIVE_INFINITY)) this.#change([[name, time]])
  }

  remove(names: readonly string[]): void {
    if (names.length > 0) this.#change(names.map((name) => [name, NO_CUT]))
  }

  #change(notes: MemberNotesRecord['notes']): void {
    const record = recordOf(notes)
    this.recover(record)
    this.#effects.append(record)
  }
}

function recordOf(notes: MemberNotesRecord['notes']): MemberNotesRecord {
  return { kind: 'memberNotes', topic: 'returnCuts', notes }
}
