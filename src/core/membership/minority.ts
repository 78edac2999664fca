/**
 * The rule `minority`: a node that forgets silent members without hearing a majority may itself be the one that is cut
 * off. It keeps their runs as *missed*, and claims no staleness while it misses any. `README.md` in this folder says how
 * that state spreads and ends.
 */

import { unixMsFromHlc } from '../model/hybrid-clock.ts'
import { nameOf, type OriginId, parseOrigin } from '../model/origin.ts'
import type { LogRecord } from '../protocol/log-record.ts'
import type { Now } from '../protocol/step.ts'
import type { Effects } from '../state/effects.ts'
import { isAbove } from './forgotten-runs.ts'
import { isPresent, MEMBERS_MAX, type Member, type MemberTable, silenceOf } from './member-table.ts'
import type { SeedTable } from './seed-table.ts'

/** A new node counts towards a majority after this time at the latest. A deploy adds nodes for less than that. */
const NEW_NODE_MS_MAX = 10 * 60_000
/** A longer time between two heartbeats is a pause of the process, in which it has heard nobody. */
const HEARTBEAT_GAP_MS_MAX = 2_000

/** Whether the rule ignores this member. A seed is expected back, and may have restarted behind a partition. */
export function isScaledDown(member: Member, seeds: SeedTable): boolean {
  return member.status === 'left' && !seeds.mayLeadTo(member)
}

export class Minority {
  readonly #members: MemberTable
  readonly #effects: Effects
  readonly #forgetAfterMs: number
  /** Name → its forgotten run. Further runs than `MEMBERS_MAX` would not change any verdict. */
  #missed = new Map<string, OriginId>()
  /** The latest step that began with missed members, in monotonic ms. */
  #missedMs = Number.NEGATIVE_INFINITY
  /** For how long this node has heard a majority since it last missed a run, and the monotonic time up to which that is counted. */
  #wait = { ms: 0, untilMs: 0 }

  constructor(members: MemberTable, effects: Effects, forgetAfterMs: number) {
    this.#members = members
    this.#effects = effects
    this.#forgetAfterMs = forgetAfterMs === 0 ? Number.POSITIVE_INFINITY : forgetAfterMs
  }

  get missesMembers(): boolean {
    return this.#missed.size > 0
  }

  get missedRuns(): OriginId[] {
    return [...this.#missed.values()]
  }

  beforeStep(nowMs: number): void {
    if (this.missesMembers) this.#missedMs = nowMs
  }

  /**
   * Whether a bound on the writes of the members also holds for the cluster. When a partition heals, the confirmations may
   * arrive before the members of the other side, so it must rest on heartbeats that were made since.
   */
  allowsBound(boundMs: number, nowMs: number): boolean {
    return !this.missesMembers && boundMs <= nowMs - this.#missedMs
  }

  missedRunOf(name: string): OriginId | undefined {
    return this.#missed.get(name)
  }

  recover(record: LogRecord): void {
    if (record.kind === 'missedRuns') this.#missed = new Map(record.runs.map((run) => [nameOf(run), run]))
  }

  /** The records for a checkpoint. */
  records(): readonly LogRecord[] {
    return this.missesMembers ? [{ kind: 'missedRuns', runs: this.missedRuns }] : []
  }

  /** Must be called before the runs are logged as forgotten, or a crash could confirm them. */
  miss(runs: readonly OriginId[]): void {
    const added = runs.slice(0, MEMBERS_MAX - this.#missed.size)
    if (added.length === 0) return
    this.restartWait()
    for (const run of added) this.#missed.set(nameOf(run), run)
    this.#log()
  }

  /** Stops missing the runs that these cover, and returns them. */
  confirm(runs: readonly OriginId[]): OriginId[] {
    const confirmed: OriginId[] = []
    for (const run of this.missesMembers ? runs : []) {
      const missed = this.#missed.get(nameOf(run))
      if (missed === undefined || isAbove(missed, run)) continue
      this.#missed.delete(nameOf(run))
      confirmed.push(missed)
    }
    if (confirmed.length > 0) this.#log()
    return confirmed
  }

  /** Whether this node and the members that it hears outnumber the silent and the missed ones. */
  hearsMajority(self: OriginId, seeds: SeedTable, now: Now): boolean {
    let heard = this.#isNew(self, now) ? 0 : 1
    let unheard = this.#missed.size
    for (const member of this.#members.values()) {
      if (isScaledDown(member, seeds)) continue
      const isSilent = member.status === 'dead' || silenceOf(member, now.monoMs) >= this.#forgetAfterMs / 2
      if (isSilent) unheard++
      else if (isPresent(member.status) && !this.#isNew(member.heartbeat.origin, now)) heard++
    }
    return heard > unheard
  }

  /**
   * Called with each heartbeat while this node hears a majority. Returns whether the missed members have had the time to
   * return. A peer that still keeps them then has a longer `forgetAfterMs`, and the shortest one applies to the cluster.
   */
  waitWithMajority(nowMs: number): boolean {
    const { ms, untilMs } = this.#wait
    this.#wait = { ms: ms + Math.min(nowMs - untilMs, HEARTBEAT_GAP_MS_MAX), untilMs: nowMs }
    return this.#wait.ms >= 2 * this.#forgetAfterMs
  }

  restartWait(): void {
    this.#wait.ms = 0
  }

  #isNew(origin: OriginId, { wallMs }: Now): boolean {
    const { run = 0, birth = 0 } = parseOrigin(origin) ?? {}
    const ageMs = Math.abs(wallMs - unixMsFromHlc(birth))
    return run === 1 && ageMs < Math.min(this.#forgetAfterMs / 2, NEW_NODE_MS_MAX)
  }

  #log(): void {
    this.#effects.append({ kind: 'missedRuns', runs: this.missedRuns })
  }
}
