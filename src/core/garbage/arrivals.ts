/**
 * Part of the rule `ended`: remembers the members that have joined or returned, until they have
 * shared this node's view. If such a member is absent again, the catch-up with it has broken off. All times are HLC.
 */

import type { MemberNotesRecord } from '../protocol/log-record.ts'
import type { Effects } from '../state/effects.ts'

export class Arrivals {
  readonly #effects: Effects
  /** Member → when it arrived. */
  readonly #times = new Map<string, number>()

  constructor(effects: Effects) {
    this.#effects = effects
  }

  /** The latest arrival with which this node has not caught up; `-Infinity` if there is none. */
  get latest(): number {
    return Math.max(...this.#times.values())
  }

  recover({ topic, notes }: MemberNotesRecord): void {
    if (topic === 'arrivals') for (const [name, time] of notes) this.#times.set(name, time)
    if (topic === 'caughtUp') for (const [name] of notes) this.#times.delete(name)
  }

  /** The records for a checkpoint. */
  records(): readonly MemberNotesRecord[] {
    return this.#times.size === 0 ? [] : [{ kind: 'memberNotes', topic: 'arrivals', notes: [...this.#times] }]
  }

  /** Only the first arrival counts, or a member that keeps crashing would preserve the cuts of all its runs. */
  add(name: string, time: number): void {
    if (!this.#times.has(name)) this.#change({ kind: 'memberNotes', topic: 'arrivals', notes: [[name, time]] })
  }

  removeIf(isCaughtUp: (name: string) => boolean): void {
    const notes = [...this.#times].filter(([name]) => isCaughtUp(name))
    if (notes.length > 0) this.#change({ kind: 'memberNotes', topic: 'caughtUp', notes })
  }

  #change(record: MemberNotesRecord): void {
    this.recover(record)
    this.#effects.append(record)
  }
}
