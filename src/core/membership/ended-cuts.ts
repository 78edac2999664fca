/**
 * The rule `ended` of `memory/README.md`: remembers up to when this node had the writes of runs that have ended. Their
 * later touches may still be on other members, so the keys that existed then are spared until each member that may have
 * such a touch has shared this node's view. Only a few cuts wait for members that stay absent. All times are HLC.
 */

import { aheadByOf, nameOf, type OriginId } from '../model/origin.ts'
import type { VectorEntries, VersionVector } from '../model/version-vector.ts'
import type { MemberNotesRecord } from '../protocol/log-record.ts'
import type { Heartbeat } from '../protocol/message.ts'
import type { Effects } from '../state/effects.ts'
import { isPresent, type Member, type MemberTable } from './member-table.ts'
import { ReturnCuts } from './return-cuts.ts'

/** Each cut can spare one copy of the data that expires. */
export const ENDED_CUTS_MAX = 16
/** Where some member is always absent, as among shops with different hours, no cut is ever confirmed by all. */
export const CUTS_FOR_ABSENT_MAX = 2

interface EndedCut {
  readonly time: number
  /** The node whose runs alone the cut waits for; `undefined` if there are several, and after a restart. */
  readonly node: string | undefined
  /** The members that have had this node's view since, and so have no write of an ended run that it lacks. */
  readonly confirmedBy: WeakSet<Member>
}

interface Parts {
  /** The name of this node. */
  readonly name: string
  readonly members: MemberTable
  readonly versionVector: VersionVector
  readonly effects: Effects
  /** A member may have received writes for this long after it was last heard. */
  readonly slack: number
  /** The latest time at which a member that this node misses is known to have run. */
  lastSignOfMissed(): number
  lastSignOf(member: Member): number
}

export class EndedCuts {
  readonly #parts: Parts
  readonly #returnCuts: ReturnCuts
  /** In ascending order of time. */
  #cuts: readonly EndedCut[] = []

  constructor(parts: Parts) {
    this.#parts = parts
    this.#returnCuts = new ReturnCuts(parts.effects)
  }

  /** The cuts of a `Collection`, without those that wait only for the previous runs of the node `except`. */
  times(except?: string): number[] {
    const cuts = this.#cuts.filter(({ node }) => node === undefined || node !== except)
    const returnCuts = this.#returnCuts.all.filter(([name]) => name !== except)
    return [...new Set([...timesOf(cuts), ...returnCuts.map(([, time]) => time)])]
  }

  recover(record: MemberNotesRecord): void {
    if (record.topic === 'returnCuts') this.#returnCuts.recover(record)
    if (record.topic !== 'endedCuts') return
    this.#cuts = record.notes.filter(([name]) => name !== 'cuts').map(([, time]) => newCut(time, undefined))
  }

  /** The records for a checkpoint. */
  records(): readonly MemberNotesRecord[] {
    const own = this.#cuts.length === 0 ? [] : [this.#record]
    return [...own, ...this.#returnCuts.records()]
  }

  /**
   * Call it before the end of the member's run is logged, and before its time in the version vector reverts to its last
   * write. The run may have passed writes to members that have confirmed a cut, and a successor may have lost them.
   */
  noteEnd(member: Member, run: OriginId): void {
    this.#cuts = this.#cuts.map((cut) => (cut.confirmedBy.has(member) ? cut : newCut(cut.time, cut.node)))
    this.#addFor(member, this.#parts.versionVector.get(run))
  }

  /**
   * Call it before a member's heartbeat advances the version vector. While the member was not heard, runs may have begun
   * and ended of which this node knows nothing, and only the differing view shows that.
   */
  noteHeartbeat({ origin, closedTime, viewHash }: Heartbeat, former: Heartbeat): void {
    const { members, versionVector, effects, slack } = this.#parts
    const silence = closedTime - Math.max(former.closedTime, versionVector.get(origin))
    const mayHaveMissedRuns = silence > slack && viewHash !== effects.heartbeat.viewHash
    const member = mayHaveMissedRuns ? members.get(nameOf(origin)) : undefined
    if (member !== undefined) this.#addFor(member, versionVector.get(origin))
  }

  /**
   * Notes a state that this node has copied from a peer or read from its log. Its source may have lacked the last writes
   * of the runs that have ended, and the newest of their claims shows how far it had come.
   */
  noteCopy(claims: VectorEntries): void {
    const { name, members } = this.#parts
    let newest: EndedCut | undefined
    for (const [run, time] of claims) {
      const isNewest = time > (newest?.time ?? 0)
      if (!isNewest || members.isCurrent(run) || nameOf(run) === name || aheadByOf(run) > 0) continue
      newest = newCut(time, nameOf(run))
    }
    if (newest !== undefined) this.#add(newest)
  }

  /** Called before each collection, with a view hash that was computed from the current members. */
  settle(ownViewHash: string, isNearlyShort: boolean): void {
    const agrees = ({ heartbeat }: Member): boolean => heartbeat.viewHash === ownViewHash
    this.#settleReturnCuts(agrees)
    if (this.#cuts.length === 0) return
    const members = [...this.#parts.members.values()]
    const agreeing = members.filter(agrees)
    for (const { confirmedBy } of this.#cuts) for (const member of agreeing) confirmedBy.add(member)
    const awaited = this.#cuts.filter((cut) => this.#isAwaited(cut, members))
    const present = members.filter(({ status }) => isPresent(status))
    const awaitsOnlyAbsent = present.length > 0 && present.every(agrees)
    if (!awaitsOnlyAbsent) this.#set(awaited)
    // These cuts must not make memory short, because the rule `short` would end the sparing for all others too.
    else if (isNearlyShort) this.#set([])
    else this.#set(thinned(awaited, this.#parts.slack, CUTS_FOR_ABSENT_MAX))
  }

  #settleReturnCuts(agrees: (member: Member) => boolean): void {
    const settled: string[] = []
    for (const [name, time] of this.#returnCuts.all) {
      const member = this.#parts.members.get(name)
      // The writes of a member that was forgotten may be on any other.
      if (member === undefined) this.#add(newCut(time, name))
      if (member === undefined || agrees(member)) settled.push(name)
    }
    this.#returnCuts.remove(settled)
  }

  /** A member that fell silent before the cut does not count, or a dead one would preserve the cuts of all deploys. */
  #isAwaited({ time, confirmedBy }: EndedCut, members: readonly Member[]): boolean {
    const { slack, lastSignOf, lastSignOfMissed } = this.#parts
    if (lastSignOfMissed() >= time - slack) return true
    return members.some((member) => !confirmedBy.has(member) && lastSignOf(member) >= time - slack)
  }

  #addFor({ name, status }: Member, time: number): void {
    if (isPresent(status)) this.#returnCuts.add(name, time)
    this.#add(newCut(time, name))
  }

  #add(added: EndedCut): void {
    const same = this.#cuts.find(({ time }) => time === added.time)
    const others = this.#cuts.filter((cut) => cut !== same)
    const cuts = [...others, same === undefined ? added : absorbing(same, added)]
    cuts.sort((one, other) => one.time - other.time)
    this.#set(thinned(cuts, this.#parts.slack, ENDED_CUTS_MAX))
  }

  #set(cuts: readonly EndedCut[]): void {
    const formerTimes = timesOf(this.#cuts).join()
    this.#cuts = cuts
    if (timesOf(cuts).join() !== formerTimes) this.#parts.effects.append(this.#record)
  }

  get #record(): MemberNotesRecord {
    const times = this.#cuts.map(({ time }, index) => [`cut${index}`, time] as const)
    return { kind: 'memberNotes', topic: 'endedCuts', notes: [['cuts', times.length], ...times] }
  }
}

function timesOf(cuts: readonly EndedCut[]): number[] {
  return cuts.map(({ time }) => time)
}

function newCut(time: number, node: string | undefined): EndedCut {
  return { time, node, confirmedBy: new WeakSet() }
}

/** `cut`, which now also waits for the runs of `other`. */
function absorbing(cut: EndedCut, other: EndedCut): EndedCut {
  return newCut(cut.time, cut.node === other.node ? cut.node : undefined)
}

/**
 * Drops the cut whose neighbours are closest to each other. If they are within `slack`, they spare all of its keys.
 * Otherwise it is dropped only above `countMax`, and they spare its keys unless these were created and ended between them.
 */
function thinned(cuts: readonly EndedCut[], slack: number, countMax: number): readonly EndedCut[] {
  const times = timesOf(cuts)
  const spans = times.map(
    (_, at) => (times[at + 1] ?? Number.POSITIVE_INFINITY) - (times[at - 1] ?? Number.NEGATIVE_INFINITY),
  )
  const shortest = Math.min(...spans)
  const at = spans.indexOf(shortest)
  const dropped = cuts[at]
  if (dropped === undefined || (shortest > slack && cuts.length <= countMax)) return cuts
  const merged = cuts.map((cut, index) => (Math.abs(index - at) === 1 ? absorbing(cut, dropped) : cut))
  return thinned(merged.toSpliced(at, 1), slack, countMax)
}
