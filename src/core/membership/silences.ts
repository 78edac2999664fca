/**
 * Remembers across restarts and deployments how long each member has been silent, so that a dead member is forgotten
 * after `forgetAfterMs` however often the others are replaced. A node logs each duration as it grows, and reports it to
 * new peers. Its own downtime does not count, or a cluster that was switched off for a week would forget all its
 * members.
 */

import { nameOf } from '../model/origin.ts'
import type { MemberNotesRecord } from '../protocol/log-record.ts'
import { HEARTBEAT_INTERVAL_MS, type Silence } from '../protocol/message.ts'
import type { Effects } from '../state/effects.ts'
import { type Member, type MemberTable, silenceOf } from './member-table.ts'

/** A shorter silence is just the normal gap between heartbeats. */
const SILENCE_MS_MIN = 2 * HEARTBEAT_INTERVAL_MS
/** A crash loses at most this much of a silence: a share of `forgetAfterMs`, and at most a minute. */
const STEP_SHARE = 1 / 100
const STEP_MS_MAX = 60_000

export class Silences {
  readonly #members: MemberTable
  readonly #effects: Effects
  readonly #stepMs: number
  /** The most recently logged silence of each member, in ms. */
  readonly #logged = new WeakMap<Member, number>()

  constructor(members: MemberTable, effects: Effects, forgetAfterMs: number) {
    this.#members = members
    this.#effects = effects
    const stepMs = forgetAfterMs === 0 ? STEP_MS_MAX : Math.min(forgetAfterMs * STEP_SHARE, STEP_MS_MAX)
    this.#stepMs = Math.max(SILENCE_MS_MIN, stepMs)
  }

  recover({ notes }: MemberNotesRecord): void {
    for (const [name, silenceMs] of notes) {
      const member = this.#members.get(name)
      if (member === undefined) continue
      member.previousSilenceMs = silenceMs
      this.#logged.set(member, silenceMs)
    }
  }

  /** Logs each silence that has ended or has grown by `#stepMs`. At shutdown (`isLast`), any growth is logged. */
  log(nowMs: number, isLast = false): void {
    const notes: [string, number][] = []
    for (const member of this.#members.values()) {
      const silenceMs = notableSilenceOf(member, nowMs)
      const growthMs = silenceMs - (this.#logged.get(member) ?? 0)
      if (growthMs >= 0 && growthMs < (isLast ? 1 : this.#stepMs)) continue
      this.#logged.set(member, silenceMs)
      notes.push([member.name, silenceMs])
    }
    if (notes.length > 0) this.#effects.append({ kind: 'memberNotes', topic: 'silenceMs', notes })
  }

  /** The records for a checkpoint. */
  records(): readonly MemberNotesRecord[] {
    const all = Array.from(this.#members.values(), (member) => [member.name, this.#logged.get(member) ?? 0] as const)
    const notes = all.filter(([, silenceMs]) => silenceMs > 0)
    return notes.length === 0 ? [] : [{ kind: 'memberNotes', topic: 'silenceMs', notes }]
  }

  /** Sends a new peer the silences that are long enough to have been logged. */
  sendTo(peer: string, nowMs: number): void {
    const silences = [...this.#members.values()]
      .filter((member) => (this.#logged.get(member) ?? 0) > 0)
      .map((member) => ({ run: member.heartbeat.origin, silenceMs: notableSilenceOf(member, nowMs) }))
    if (silences.length > 0) this.#effects.send([peer], { kind: 'silences', silences })
  }

  /** Adopts the silences that a peer reports, but only for members that this process has never heard from. */
  receive(silences: readonly Silence[], nowMs: number): void {
    for (const { run, silenceMs } of silences) {
      const member = this.#members.get(nameOf(run))
      if (member?.heartbeat.origin !== run || member.previousSilenceMs === undefined) continue
      member.previousSilenceMs += Math.max(0, silenceMs - silenceOf(member, nowMs))
    }
  }
}

function notableSilenceOf(member: Member, nowMs: number): number {
  const silenceMs = Math.round(silenceOf(member, nowMs))
  return silenceMs < SILENCE_MS_MIN ? 0 : silenceMs
}
