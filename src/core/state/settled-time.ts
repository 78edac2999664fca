/**
 * The *settled time* is a confirmed stable time that survives a restart. Invariant: this node has every agreed write
 * whose author had missed an entry or an expiry up to it. `../agreement/README.md` says how reads rely on that.
 */

import type { MemberNotesRecord } from '../protocol/log-record.ts'
import { ConfirmedStableTime } from './confirmed-stable-time.ts'

export class SettledTime {
  /** HLC; 0 before the first one. */
  time = 0
  /** The time in the log, which is only raised while an entry or the floor is ahead of it. */
  loggedTime = 0
  #confirmed = new ConfirmedStableTime()

  /** `clock`: the latest time on the hybrid clock of any member. */
  advance(stableTime: number, clock: number): void {
    this.time = Math.max(this.time, this.#confirmed.confirm(stableTime, stableTime, clock))
  }

  /** After the clocks were set back, new writes have timestamps before the former settled time. */
  clear(): void {
    this.time = 0
    this.loggedTime = 0
    this.#confirmed = new ConfirmedStableTime()
  }

  recover({ topic, notes }: MemberNotesRecord): void {
    if (topic !== 'settled') return
    this.time = new Map(notes).get('time') ?? 0
    this.loggedTime = this.time
  }

  records(): readonly MemberNotesRecord[] {
    return this.time === 0 ? [] : [{ kind: 'memberNotes', topic: 'settled', notes: [['time', this.time]] }]
  }
}
