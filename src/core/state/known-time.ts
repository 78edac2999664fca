/**
 * The rule `known` of `storage/README.md`. Every member had all writes up to the *known time*, so checkpoints do not
 * record when a key with an older value was first stored. Invariant: the cut of no ended run depends on that.
 */

import type { MemberNotesRecord } from '../protocol/log-record.ts'

export class KnownTime {
  /** HLC; 0 before the first checkpoint. Other classes only read it. */
  time = 0

  advance(time: number): void {
    this.time = Math.max(this.time, time)
  }

  /** After the clocks were set back, new writes have timestamps before the former known time. */
  clear(): void {
    this.time = 0
  }

  /** The cut that a collection uses for an ended run. The cut 0 spares no key, and stays. */
  raised(cut: number): number {
    return cut === 0 ? 0 : Math.max(cut, this.time)
  }

  recover({ topic, notes }: MemberNotesRecord): void {
    if (topic === 'known') this.advance(new Map(notes).get('time') ?? 0)
  }

  /** The records for a checkpoint. */
  records(): readonly MemberNotesRecord[] {
    return this.time === 0 ? [] : [{ kind: 'memberNotes', topic: 'known', notes: [['time', this.time]] }]
  }
}
