/**
 * The rule `ended`: remembers up to when this node had the writes of runs that have ended. Their
 * later touches may still be on other members, so the keys that existed then are spared until each member that may have
 * such a touch has shared this node's view. Only a few cuts wait for members that stay absent. All times are HLC.
 */

import { isPresent, type Member, type MemberTable } from '../membership/member-table.ts'
import { aheadByOf, nameOf, type OriginId } from '../model/origin.ts'
import type { VectorEntries, VersionVector } from '../model/version-vector.ts'
import type { MemberNotesRecord } from '../protocol/log-record.ts'
import type { Heartbeat } from '../protocol/message.ts'
import type { Effects } from '../state/effects.ts'
import { Arrivals } from './arrivals.ts'

/** Each cut can spare one copy of the data that expires. */
export const ENDED_CUTS_MAX = 16
/** Where some member is always absent, as among shops with different hours, no cut is ever confirmed by all. */
export const OPTIONAL_CUTS_MAX = 2

interface EndedCut {
  readonly time: number
  /** The node whose runs alone the cut waits for; `undefined` if there are several, and after a restart. */
  readonly node: string | undefined
  /** The members that have had this node's view since, and so have no write of an ended run that it lacks. */
  readonly confirmedBy: WeakSet<Member>
  /** This node has since caught up with every member that it could hear, so the cut waits only for the others. */
  readonly isOptional: boolean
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
  /** Whether this node has forgotten the member without a majority. */
  isMissed(name: string): boolean
}

export class EndedCuts {
  readonly #parts: Parts
  readonly #arrivals: Arrivals
  /** In ascending order of time. */
  #cuts: readonly EndedCut[] = []

  constructor(parts: Parts) {
    this.#parts = parts
    this.#arrivals = new Arrivals(parts.effects)
  }

  /** The cuts of a `Collection`, without those that wait only for the previous runs of the node `except`. */
  times(except?: string): number[] {
    return this.#cuts.filter(({ node }) => node === undefined || node !== except).map(({ time }) => time)
  }

  /** The cuts of the runs of which the member may have writes that this node lacks. */
  unconfirmedBy(member: Member): number[] {
    return this.#cuts.filter(({ time, confirmedBy }) => time > 0 && !confirmedBy.has(member)).map(({ time }) => time)
  }

  recover(record: MemberNotesRecord): void {
    this.#arrivals.recover(record)
    if (record.topic !== 'endedCuts') return
    const notes = record.notes.filter(([name]) => name !== 'cuts')
    this.#cuts = notes.map(([name, time]) => newCut(time, undefined, name.startsWith('optional')))
  }

  /** The records for a checkpoint. */
  records(): readonly MemberNotesRecord[] {
    const own = this.#cuts.length === 0 ? [] : [recordOf(this.#cuts)]
    return [...own, ...this.#arrivals.records()]
  }

  /** Call it before a new run is logged. Under a new name, it may have the writes of members that it has replaced. */
  noteArrival(member: Member): void {
    if (isPresent(member.status)) this.#arrivals.add(member.name, this.#parts.lastSignOf(member))
  }

  /**
   * Call it before the end of the member's run is logged, and before its time in the version vector reverts to its last
   * write. The run may have passed writes to members that have confirmed a cut, and a successor may have lost them.
   */
  noteEnd(member: Member, run: OriginId): void {
    this.#cuts = this.#cuts.map((cut) => (cut.confirmedBy.has(member) ? cut : { ...cut, confirmedBy: new WeakSet() }))
    this.#add(newCut(this.#parts.versionVector.get(run), member.name))
    // The member has come and gone again, and may never meet this node. Only missing writes show a broken catch-up now.
    if (!isPresent(member.status)) this.#arrivals.removeIf((name) => name === member.name)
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
    if (member === undefined) return
    this.noteArrival(member)
    this.#add(newCut(versionVector.get(origin), member.name))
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
    this.#arrivals.removeIf((name) => {
      const member = this.#parts.members.get(name)
      return member === undefined ? !this.#parts.isMissed(name) : agrees(member)
    })
    if (this.#cuts.length === 0) return
    const members = [...this.#parts.members.values()]
    const agreeing = members.filter(agrees)
    for (const { confirmedBy } of this.#cuts) for (const member of agreeing) confirmedBy.add(member)
    const awaited = this.#cuts.filter((cut) => this.#isAwaited(cut, members))
    const present = members.filter(({ status }) => isPresent(status))
    const agreesWithPresent = present.length > 0 && present.every(agrees)
    if (agreesWithPresent) this.#noteMissedArrivals(members.filter((member) => !agrees(member)))
    // A member whose catch-up has broken off may have the writes of any run that had ended when it arrived.
    const requiredUpTo = this.#arrivals.latest + this.#parts.slack
    const isOptional = (cut: EndedCut): boolean => cut.isOptional || (agreesWithPresent && cut.time > requiredUpTo)
    const required = awaited.filter((cut) => !isOptional(cut))
    // Optional cuts must not make memory short, because the rule `short` would end the sparing for all others too.
    const optional = isNearlyShort ? [] : awaited.filter(isOptional).map((cut) => ({ ...cut, isOptional: true }))
    this.#set([...required, ...thinned(optional, this.#parts.slack, OPTIONAL_CUTS_MAX)].sort(byTime))
  }

  /** A member may have come and gone while this node was absent. If writes of it are missing, its catch-up broke off. */
  #noteMissedArrivals(absent: readonly Member[]): void {
    const { versionVector, lastSignOf } = this.#parts
    for (const member of absent) {
      const lacksWrites = versionVector.get(member.heartbeat.origin) < member.heartbeat.lastWrite
      if (lacksWrites) this.#arrivals.add(member.name, lastSignOf(member))
    }
  }

  /** A member that fell silent before the cut does not count, or a dead one would preserve the cuts of all deploys. */
  #isAwaited({ time, confirmedBy }: EndedCut, members: readonly Member[]): boolean {
    const { slack, lastSignOf, lastSignOfMissed } = this.#parts
    if (lastSignOfMissed() >= time - slack) return true
    return members.some((member) => !confirmedBy.has(member) && lastSignOf(member) >= time - slack)
  }

  #add(added: EndedCut): void {
    const same = this.#cuts.find(({ time }) => time === added.time)
    const others = this.#cuts.filter((cut) => cut !== same)
    const cuts = [...others, same === undefined ? added : absorbing(same, added)]
    cuts.sort(byTime)
    this.#set(thinned(cuts, this.#parts.slack, ENDED_CUTS_MAX))
  }

  #set(cuts: readonly EndedCut[]): void {
    const former = recordOf(this.#cuts)
    const record = recordOf(cuts)
    this.#cuts = cuts
    if (record.notes.join() !== former.notes.join()) this.#parts.effects.append(record)
  }
}

function recordOf(cuts: readonly EndedCut[]): MemberNotesRecord {
  const times = cuts.map(({ time, isOptional }, index) => [`${isOptional ? 'optional' : 'cut'}${index}`, time] as const)
  return { kind: 'memberNotes', topic: 'endedCuts', notes: [['cuts', times.length], ...times] }
}

function byTime(one: EndedCut, other: EndedCut): number {
  return one.time - other.time
}

function newCut(time: number, node: string | undefined, isOptional = false): EndedCut {
  return { time, node, confirmedBy: new WeakSet(), isOptional }
}

/** `cut`, which now also waits for the runs of `other`. */
function absorbing(cut: EndedCut, other: EndedCut): EndedCut {
  return newCut(cut.time, cut.node === other.node ? cut.node : undefined, cut.isOptional && other.isOptional)
}

/**
 * Drops the cut whose neighbours are closest to each other. If they are within `slack`, they spare all of its keys.
 * Otherwise it is dropped only above `countMax`, and they spare its keys unless these were created and ended between them.
 */
function thinned(cuts: readonly EndedCut[], slack: number, countMax: number): readonly EndedCut[] {
  const times = cuts.map(({ time }) => time)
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
