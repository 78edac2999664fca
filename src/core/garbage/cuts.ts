/** Remembers the cuts of runs that are no longer members, across restarts. The cuts of members are in the version vector. */

import type { ReplicaContext } from '../context/replica-context.ts'
import type { AbsenceObserver } from '../membership/absence-observer.ts'
import type { Member } from '../membership/member-table.ts'
import { HLC_PER_MS } from '../model/hybrid-clock.ts'
import type { OriginId } from '../model/origin.ts'
import type { LogRecord } from '../protocol/log-record.ts'
import type { Heartbeat } from '../protocol/message.ts'
import { EndedCuts } from './ended-cuts.ts'
import { MissedCuts } from './missed-cuts.ts'
import { PATIENCE_MS, Patience } from './patience.ts'

export class Cuts implements AbsenceObserver {
  readonly missed: MissedCuts
  readonly patience: Patience
  readonly ended: EndedCuts
  readonly #context: ReplicaContext

  constructor(context: ReplicaContext) {
    const { options, membership, state, effects } = context
    const { forgetting } = membership
    const slack = options.backlogSlackMs * HLC_PER_MS
    this.#context = context
    this.missed = new MissedCuts(effects, slack)
    this.patience = new Patience(effects, slack)
    this.ended = new EndedCuts({
      name: options.name,
      members: membership.members,
      versionVector: state.coverage.versionVector,
      effects,
      slack,
      lastSignOf: (member) => forgetting.lastSignOf(member),
      lastSignOfMissed: () => this.missed.lastSign,
      isMissed: (name) => forgetting.minority.missedRunOf(name) !== undefined,
    })
    membership.absenceObserver = this
  }

  recover(record: LogRecord): void {
    if (record.kind !== 'memberNotes') return
    if (record.topic === 'missedCuts') this.missed.recover(record)
    if (record.topic === 'patience') this.patience.recover(record)
    this.ended.recover(record)
  }

  /** The records for a checkpoint. */
  records(): readonly LogRecord[] {
    return [...this.missed.records(), ...this.patience.records(), ...this.ended.records()]
  }

  noteArrival(member: Member): void {
    this.ended.noteArrival(member)
  }

  noteEnd(member: Member, run: OriginId): void {
    this.ended.noteEnd(member, run)
  }

  noteHeartbeat(heartbeat: Heartbeat, former: Heartbeat): void {
    this.ended.noteHeartbeat(heartbeat, former)
  }

  noteMissed(members: readonly Member[]): void {
    this.missed.add(members.map((member) => this.#silenceOf(member)))
  }

  noteTimeout(member: Member): void {
    if (this.#context.options.forgetAfterMs >= PATIENCE_MS) return
    const { from, to } = this.#silenceOf(member)
    // The member may also have the last touches of runs that had ended before.
    const oldest = Math.min(from, ...this.ended.unconfirmedBy(member))
    // Cuts from a clock that was ahead would spare nothing, and displace those of other timeouts.
    const times = [oldest, from, to].map((time) => Math.min(time, this.#context.state.clock.last))
    this.addPatience(this.patience.cutsAround(times), undefined)
  }

  noteMissedTimeout(): void {
    this.addPatience(this.patience.cutsAround(this.missed.cuts), undefined)
  }

  /** Passes news on before any notice that its member is forgotten, so that no peer collects in between. */
  addPatience(cuts: readonly number[], from: string | undefined): void {
    const { state, linked } = this.#context
    const isNews = this.patience.add(cuts, state.clock.last)
    if (isNews) this.sendPatience([...linked].filter((peer) => peer !== from))
  }

  sendPatience(peers: readonly string[]): void {
    const upgraded = peers.filter((peer) => this.#context.metMembers.isUpgraded(peer))
    if (upgraded.length > 0) this.patience.sendTo(upgraded)
  }

  /** This node has the member's writes up to `from`, and knows that it was still running at `to`. */
  #silenceOf(member: Member): { readonly from: number; readonly to: number } {
    const { state, membership } = this.#context
    const from = state.coverage.versionVector.get(member.heartbeat.origin)
    return { from, to: membership.forgetting.lastSignOf(member) }
  }

  /** Called before each collection. Drops the cuts that nobody needs any more. */
  settle(stableTime: number | undefined, isNearlyShort: boolean): void {
    const { run, membership, effects } = this.#context
    if (!run.isJoining) this.#settleMissed(stableTime)
    if (!membership.isAlone) this.ended.settle(effects.heartbeat.viewHash, isNearlyShort)
  }

  #settleMissed(stableTime: number | undefined): void {
    const { state, membership, effects } = this.#context
    const { missesMembers, missedRuns } = membership.forgetting.minority
    const clock = effects.heartbeat.closedTime
    if (missesMembers && this.missed.isEmpty) {
      const latestWrite = Math.max(...missedRuns.map((run) => state.coverage.latestWrites.get(run)))
      this.missed.infer(missedRuns.length, latestWrite, Math.min(state.store.oldestCollectable, clock))
    }
    this.missed.settle(missesMembers, stableTime, clock)
  }
}
