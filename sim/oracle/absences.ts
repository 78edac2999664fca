/**
 * Judges whether a member that a node has forgotten really was away. It relies on the simulator's clock and on the
 * messages that the faults let through, and not on what the nodes have measured or consider missed.
 */

import { isAbove } from '../../src/core/membership/forgotten-runs.ts'
import { nameOf, type OriginId } from '../../src/core/model/origin.ts'
import type { Heartbeat } from '../../src/core/protocol/message.ts'
import type { Input } from '../../src/core/protocol/step.ts'
import type { Replica } from '../../src/core/replica.ts'
import { getOrInsert } from '../get-or-insert.ts'
import type { Plan } from '../plan/plan.ts'

/** A heartbeat is up to a second old when it is sent, and a crash can lose the latest one from the log. */
const TOLERANCE_MS = 2_500
/** Linked nodes hear each other more often than this. */
const CONTACT_MS = 2_000
/** Members that a node forgets within this time were lost together. */
const ONE_LOSS_MS = 3_000
/** The rule `missed` protects the values of this many losses. */
const LOSSES_MAX = 2

/** What a node that collects garbage owes to a member that it has forgotten. */
export type Absence =
  /** Nothing: the member was away for `forgetAfterMs` or declared gone, or a documented limit applies. */
  | { readonly kind: 'away' }
  /** Everything: this node or one of its members has heard from the member within `forgetAfterMs`. */
  | { readonly kind: 'premature' }
  /** This node is in a minority, and must spare the values that existed from the first to the last of these HLC times. */
  | { readonly kind: 'missed'; readonly firstHeard: number; readonly lastHeard: number }

/** Name → run. */
type Runs = ReadonlyMap<string, OriginId>

/** The latest message that one node has received from another. */
interface Contact {
  readonly heartbeat: Heartbeat
  /** In true time, like all times in ms here. */
  readonly madeMs: number
  readonly receivedMs: number
}

/** What has happened to a node since it last lost its disk. */
interface Experience {
  readonly contacts: Map<string, Contact>
  /** Name → the run of a forgotten member that has not returned. */
  readonly lost: Map<string, OriginId>
  lossCount: number
  latestLossMs: number
}

const NO_ABSENCES: ReadonlyMap<string, Absence> = new Map()

export class Absences {
  /** `Infinity` if no member can time out in this run, so that every forgotten one was declared gone. */
  #forgetAfterMs = Number.POSITIVE_INFINITY
  #toleranceMs = TOLERANCE_MS
  #wasWrongClockBelieved: () => boolean = () => false
  #nowMs = 0
  readonly #experiences = new Map<string, Experience>()
  /** Run → sequence of a heartbeat → when it was made. */
  readonly #madeMs = new Map<OriginId, number[]>()
  /** Name → its latest run that was declared gone, or that a majority has not heard for `forgetAfterMs`. */
  readonly #gone = new Map<string, OriginId>()
  /** The runs that have shut down cleanly. They do not count against a majority. */
  readonly #stopped = new Set<OriginId>()
  /** The current step forgets members on purpose. */
  #isCommand = false

  follow({ forgetAfterMs, clocksMs = [] }: Pick<Plan, 'forgetAfterMs' | 'clocksMs'>, wasWrong: () => boolean): void {
    this.#forgetAfterMs = forgetAfterMs ?? Number.POSITIVE_INFINITY
    this.#toleranceMs = TOLERANCE_MS + Math.max(0, ...clocksMs) - Math.min(0, ...clocksMs)
    this.#wasWrongClockBelieved = wasWrong
  }

  get #isActive(): boolean {
    return this.#forgetAfterMs !== Number.POSITIVE_INFINITY
  }

  /** Must be called before the records of the step are passed on. */
  stepped(node: string, replica: Replica, input: Input, nowMs: number): void {
    if (!this.#isActive) return
    this.#nowMs = nowMs
    this.#isCommand = input.kind === 'forget'
    const { origin, sequence } = replica.heartbeat
    getOrInsert(this.#madeMs, origin, () => [])[sequence] ??= nowMs
    const { contacts, lost } = this.#experienceOf(node)
    if (input.kind === 'message' && !replica.membership.forgottenRuns.covers(input.message.heartbeat.origin)) {
      const { heartbeat } = input.message
      const madeMs = this.#madeMs.get(heartbeat.origin)?.[heartbeat.sequence] ?? Number.NEGATIVE_INFINITY
      contacts.set(input.from, { heartbeat, madeMs, receivedMs: nowMs })
    }
    if (input.kind === 'forget') this.#declareGone(lost.get(input.name))
    if (input.kind === 'shutdown') this.#stopped.add(origin)
    const endsForGood = input.kind === 'shutdown' && replica.options.isVolatile === true
    if (endsForGood || replica.membership.forgottenRuns.covers(origin)) this.#declareGone(origin)
  }

  /** The node has logged `marks` as forgotten, which has ended the membership of the runs in `ended`. */
  forgot(node: string, marks: readonly OriginId[], ended: readonly OriginId[]): void {
    if (!this.#isActive) return
    if (this.#isCommand) for (const mark of marks) this.#declareGone(mark)
    const experience = this.#experienceOf(node)
    if (marks.length > 0 && this.#nowMs - experience.latestLossMs > ONE_LOSS_MS) {
      experience.lossCount++
      experience.latestLossMs = this.#nowMs
    }
    for (const run of ended) if (nameOf(run) !== node) experience.lost.set(nameOf(run), run)
  }

  lostDisk(node: string): void {
    this.#experiences.delete(node)
  }

  /** Notes the forgotten members for which the node now has a majority of witnesses. `members` are those of its log. */
  review(node: string, members: Runs): void {
    const experience = this.#experienceOf(node)
    const { lost, contacts, lossCount } = experience
    for (const [name, run] of lost) if (members.has(name) || this.#isGone(run)) lost.delete(name)
    const isSettled = lost.size === 0 && lossCount === 0
    if (isSettled || !this.#mayHaveMajority(node, members)) return
    const linked = [...contacts].filter(([, { receivedMs }]) => this.#nowMs - receivedMs < CONTACT_MS)
    const witnesses = [node, ...linked.map(([peer]) => peer)]
    for (const run of lost.values()) if (!this.#hasAnyHeard(witnesses, run)) this.#declareGone(run)
    // A majority keeps nothing for the members that it has forgotten.
    if ([...lost.values()].every((run) => this.#isGone(run))) experience.lossCount = 0
  }

  /** The absences of the members that the node has forgotten, by name. Those that it lacks are `away`. */
  of(node: string, members: Runs): ReadonlyMap<string, Absence> {
    if (!this.#isActive) return NO_ABSENCES
    this.review(node, members)
    const lost = [...this.#experienceOf(node).lost].filter(([, run]) => !this.#isGone(run))
    return new Map(lost.map(([name, run]) => [name, this.#judge(node, members, run)]))
  }

  #judge(node: string, members: Runs, run: OriginId): Absence {
    if (this.#wasWrongClockBelieved()) return { kind: 'away' }
    if (this.#hasAnyHeard([node, ...members.keys()], run)) return { kind: 'premature' }
    const { contacts, lost, lossCount } = this.#experienceOf(node)
    if (lossCount > LOSSES_MAX || this.#mayHaveMajority(node, members)) return { kind: 'away' }
    // A shop hears of other shops through the hubs, and so loses them together.
    const sources = contacts.has(nameOf(run)) ? [nameOf(run)] : [...lost.keys()]
    const times = sources.flatMap((name) => contacts.get(name)?.heartbeat.closedTime ?? [])
    if (times.length === 0) return { kind: 'away' }
    return { kind: 'missed', firstHeard: Math.min(...times), lastHeard: Math.max(...times) }
  }

  #hasAnyHeard(nodes: readonly string[], run: OriginId): boolean {
    return nodes.some((node) => {
      const contact = this.#experiences.get(node)?.contacts.get(nameOf(run))
      return contact?.heartbeat.origin === run && this.#nowMs - contact.madeMs < this.#forgetAfterMs - this.#toleranceMs
    })
  }

  /** Whether the nodes whose messages may have reached this one lately outnumber the others that it has known. */
  #mayHaveMajority(node: string, members: Runs): boolean {
    const sinceMs = this.#nowMs - this.#forgetAfterMs / 2 - CONTACT_MS / 2
    const side = new Set([node])
    for (const one of side)
      for (const [peer, { receivedMs }] of this.#experienceOf(one).contacts) if (receivedMs >= sinceMs) side.add(peer)
    const known = new Map([...this.#experienceOf(node).lost, ...members])
    const others = [...known].filter(([name, run]) => !side.has(name) && !this.#isGone(run) && !this.#stopped.has(run))
    return side.size > others.length
  }

  #declareGone(run: OriginId | undefined): void {
    if (run !== undefined && !this.#isGone(run)) this.#gone.set(nameOf(run), run)
  }

  #isGone(run: OriginId): boolean {
    const gone = this.#gone.get(nameOf(run))
    return gone !== undefined && !isAbove(run, gone)
  }

  #experienceOf(node: string): Experience {
    return getOrInsert(this.#experiences, node, () => ({
      contacts: new Map(),
      lost: new Map(),
      lossCount: 0,
      latestLossMs: Number.NEGATIVE_INFINITY,
    }))
  }
}
