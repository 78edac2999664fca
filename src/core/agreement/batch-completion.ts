/**
 * The second half of an agreed batch, which its coordinator and a repair run alike: it settles the decision, writes the
 * values of a commit, has them confirmed, and deletes the notice. Invariant: no value is written before a quorum has
 * agreed on the commit, and no notice is deleted before it has agreed on an abort or confirmed the values.
 */

import { invariant, type Refusal } from '../errors.ts'
import type { AcceptedWrite } from '../history/recorder.ts'
import type { Version } from '../model/entry.ts'
import type { DecidedChange } from '../model/entry-change.ts'
import { madeAtOf } from '../model/late-write.ts'
import type { Change } from '../model/write-request.ts'
import type { Now } from '../protocol/step.ts'
import { repairMarkOf } from '../store/repair-marks.ts'
import { BatchAttempt, type BatchPorts, canAttempt, type Failures, mayWrite, NO_FAILURES } from './batch-attempt.ts'
import { type Commit, decisionKeyOf, decodeDecision, encodeDecision, encodeNotice } from './batch-entries.ts'
import { RANGE_MS } from './granted-ranges.ts'
import { finalityOf, PAUSE_MS_MAX } from './grants.ts'
import { type Call, type CallEnd, writeBackOf } from './key-calls.ts'
import { keysOf, type Notice } from './notices.ts'

/** How long a repair waits for the voters to agree on the decision, before it checks whether it is still needed. */
const ASK_MS = 5 * RANGE_MS
const TAKEN_OVER: Refusal = {
  code: 'ERR_NO_MAJORITY',
  reason: 'another node took over this batch before a majority of the voters had confirmed it',
}

/** A commit that its coordinator has just written. */
interface Proposed {
  readonly call: Call
  readonly commit: Commit
  readonly attempt: BatchAttempt
}

type Phase =
  | { readonly kind: 'waiting'; readonly untilMs: number }
  /** The voters confirm the commit of this node. */
  | { readonly kind: 'deciding'; readonly attempt: BatchAttempt; readonly commit: Commit }
  /** An agreed call finds the decision, or aborts the batch. */
  | { readonly kind: 'asking' }
  | { readonly kind: 'claiming'; readonly attempt: BatchAttempt }
  /** `version`: the one for the caller. */
  | { readonly kind: 'confirming'; readonly attempt: BatchAttempt; readonly version: Version }
  /** The batch is over, but leaves its keys to the calls that it has blocked. */
  | { readonly kind: 'resting'; readonly untilMs: number }

export class BatchCompletion {
  /** Until it is answered. A repair has none. */
  call: Call | undefined
  readonly keys: readonly string[]
  readonly #ports: BatchPorts
  /** The version of the notice with which this began. */
  readonly #first: Notice
  /** Known only once a quorum has agreed on it. */
  #outcome: Commit | 'abort' | undefined
  #phase: Phase
  #failures: Failures = NO_FAILURES

  private constructor(ports: BatchPorts, notice: Notice, phase: Phase) {
    this.#ports = ports
    this.#first = notice
    this.#phase = phase
    this.keys = keysOf(notice)
  }

  static ofCall(ports: BatchPorts, notice: Notice, { call, commit, attempt }: Proposed, now: Now): BatchCompletion {
    const completion = new BatchCompletion(ports, notice, { kind: 'deciding', attempt, commit })
    completion.call = call
    const key = decisionKeyOf(notice.key)
    const held = ports.node.state.store.heldWithoutValue(key)
    invariant(held !== undefined, 'a coordinator has the decision that it has just written')
    attempt.confirm([key], { time: held.time, origin: held.origin }, now)
    return completion
  }

  /** Several voters may repair a notice, so each begins after a random pause. */
  static ofRepair(ports: BatchPorts, notice: Notice, now: Now): BatchCompletion {
    return new BatchCompletion(ports, notice, pauseOf(ports, now))
  }

  get noticeKey(): string {
    return this.#first.key
  }

  get attempt(): BatchAttempt | undefined {
    return 'attempt' in this.#phase ? this.#phase.attempt : undefined
  }

  /** The next timeout, monotonic ms. */
  get dueMs(): number {
    return 'untilMs' in this.#phase ? this.#phase.untilMs : (this.attempt?.dueMs ?? Number.POSITIVE_INFINITY)
  }

  hasEnded({ monoMs }: Now): boolean {
    return this.#phase.kind === 'resting' && monoMs >= this.#phase.untilMs
  }

  advance(now: Now): void {
    const phase = this.#phase
    if (phase.kind === 'waiting' && now.monoMs >= phase.untilMs) this.#resume(now)
    if (!('attempt' in phase)) return
    const { attempt } = phase
    const verdict = attempt.verdict(now)
    if (verdict === 'pending') return
    if (verdict === 'no' && phase.kind === 'claiming') this.#pullDelete(attempt, now)
    if (verdict === 'no') this.#retry(attempt, now)
    else if (phase.kind === 'confirming') this.#succeed(phase.version, attempt, now)
    else if (phase.kind === 'deciding') this.#applyOwn(phase.commit, attempt, now)
    else if (this.#notice?.isApplied === true) this.#adopt(attempt, now)
    else this.#apply(attempt, now)
  }

  /** Ends the call. The batch itself continues. */
  refuse({ code, reason }: Refusal): void {
    if (this.call !== undefined) this.#ports.node.effects.refuse(this.call.op, code, reason, true)
    this.call = undefined
  }

  get #notice(): Notice | undefined {
    return this.#ports.notices.living.get(this.noticeKey)
  }

  #resume(now: Now): void {
    const notice = this.#notice
    const outcome = this.#outcome
    if (notice === undefined || outcome === 'abort') this.#end(now.monoMs, now)
    else if (!canAttempt(this.#ports, notice.key, now)) this.#phase = pauseOf(this.#ports, now)
    else if (outcome === undefined && !notice.isApplied) this.#ask(now)
    else if (notice.writes.length === 0) this.#succeed(this.#noVersion, undefined, now)
    else this.#claim(notice, now)
  }

  /** The rule `repair`. */
  #ask(now: Now): void {
    const key = decisionKeyOf(this.noticeKey)
    const value = encodeDecision({ kind: 'abort', notice: this.#first })
    const onEnd = (end: CallEnd): void => {
      const bytes = end.kind === 'answered' ? end.entry?.value : undefined
      // The copy outlives the chunk of the store.
      const decision = bytes && decodeDecision(Uint8Array.from(bytes))
      this.#outcome = decision?.kind === 'abort' ? 'abort' : decision
      this.#phase = decision === undefined ? pauseOf(this.#ports, now) : { kind: 'waiting', untilMs: 0 }
    }
    this.#phase = { kind: 'asking' }
    const changes = [{ kind: 'put', key, value, ifVersion: null }] as const
    this.#ports.callForBatch({ key, changes, untilMs: now.monoMs + ASK_MS, onEnd }, now)
  }

  /** The rule `once`: the voters also report their version of the notice. */
  #claim({ key, time, origin, writes }: Notice, now: Now): void {
    const ports = this.#ports
    const begin = ports.node.state.clock.now(now.wallMs)
    const claim = { kind: 'claim', key, attempt: ports.nextAttempt(), version: { time, origin }, begin } as const
    this.#phase = { kind: 'claiming', attempt: new BatchAttempt(ports, claim, [key, ...writes], this.#failures, now) }
  }

  /** A voter that denies a repair may have the delete of the notice, whose push this node has missed. */
  #pullDelete({ refusing }: BatchAttempt, now: Now): void {
    const { node, antiEntropy } = this.#ports
    const peers = [...refusing].filter((voter) => node.run.isActive && node.reaches(voter))
    for (const peer of peers) antiEntropy.pullFrom(peer, now, () => this.#notice !== undefined)
  }

  /** The rule `decided`: the voters have confirmed the commit. */
  #applyOwn(commit: Commit, attempt: BatchAttempt, now: Now): void {
    this.#outcome = commit
    if (commit.changes.length === 0) this.#succeed(this.#noVersion, attempt, now)
    else this.#apply(attempt, now)
  }

  /** Writes the values, unless another node has been faster. */
  #apply(attempt: BatchAttempt, now: Now): void {
    const commit = this.#outcome
    const isDue = typeof commit === 'object' && this.#notice?.isApplied === false
    if (isDue && this.#writeValues(commit, attempt, now)) this.#confirm(attempt, now)
    else this.#retry(attempt, now)
  }

  /** The rule `superseded`: a later agreed write stays. It is written back, so that the voters confirm it with the values. */
  #writeValues({ changes, by }: Commit, attempt: BatchAttempt, now: Now): boolean {
    const due = changes.filter(({ key }) => !this.#isSuperseded(key))
    const kept = changes.filter((change) => !due.includes(change)).map(({ key }) => this.#writeBackOf(key, now))
    if (kept.length > 0) {
      const ports = this.#ports
      if (!mayWrite(ports, this.noticeKey, now) || !ports.writes.writeBatchWithin(kept, attempt.end, now)) return false
      attempt.leaveOpen(kept.map(({ key }) => key))
    }
    return this.#write(due, attempt, now, { changes: due.map(askedChangeOf), options: { agree: true, by } })
  }

  /** This happens after a restore. Entries of the previous release have no flag, so its plain writes cannot count here. */
  #isSuperseded(key: string): boolean {
    const held = this.#ports.node.state.store.heldWithoutValue(key)
    return held?.isAgreed === true && madeAtOf(held) > this.#first.announcedAt
  }

  #writeBackOf(key: string, now: Now): DecidedChange {
    const shown = this.#ports.visible.plain(key, () => now)
    return writeBackOf(key, shown)
  }

  /** The rule `adopted`: has the values of an earlier attempt confirmed, and overrides the ranges that may have missed them. */
  #adopt(attempt: BatchAttempt, now: Now): void {
    const { election } = this.#ports
    const isOpen = (key: string): boolean =>
      finalityOf(this.#ports, key, attempt.coveredGrantsOf(key, now), now).closed.size < election.quorumSize
    const open = this.#first.writes.filter(isOpen)
    if (open.length > 0 && attempt.awaitFurtherGrants(now)) return
    const changes = open.map((key) => this.#writeBackOf(key, now))
    if (open.length === 0 || this.#write(changes, attempt, now)) this.#confirm(attempt, now)
    else this.#retry(attempt, now)
  }

  /** Writes the changes and a new version of the notice. Returns false if the range has ended, or this node cannot write. */
  #write(changes: readonly DecidedChange[], { end }: BatchAttempt, now: Now, recorded?: AcceptedWrite): boolean {
    const { key, writes, announcedAt } = this.#first
    const applied = { kind: 'putUntil', key, value: encodeNotice({ writes, checks: [], announcedAt }) } as const
    const all = [...this.#marks, ...changes, applied]
    return mayWrite(this.#ports, key, now) && this.#ports.writes.writeBatchWithin(all, end, now, recorded)
  }

  /** The rule `repaired`: after the first range, an absent node may have written these keys in an earlier one. */
  get #marks(): readonly DecidedChange[] {
    if (this.#phase.kind === 'deciding') return []
    return this.#first.writes.map((key) => ({ kind: 'delete', key: repairMarkOf(key) }))
  }

  #confirm(attempt: BatchAttempt, now: Now): void {
    const notice = this.#notice
    invariant(notice?.isApplied === true, 'the values of a batch come with a version of its notice')
    const version = { time: notice.time, origin: notice.origin }
    attempt.confirm(notice.writes, version, now)
    attempt.release()
    this.#phase = { kind: 'confirming', attempt, version: this.#versionOfLastChange(notice) ?? version }
  }

  #versionOfLastChange(notice: Notice): Version | undefined {
    const held = this.#ports.node.state.store.heldWithoutValue(notice.writes.at(-1) ?? '')
    const isOfBatch = held?.origin === notice.origin && held.time < notice.time
    return isOfBatch ? { time: held.time, origin: held.origin } : undefined
  }

  get #noVersion(): Version {
    return { time: 0, origin: this.#ports.node.run.origin }
  }

  #retry(attempt: BatchAttempt, now: Now): void {
    attempt.release()
    this.#failures = attempt.asFailure()
    this.#phase = { kind: 'waiting', untilMs: attempt.endOfPause(now) }
  }

  #succeed(version: Version, attempt: BatchAttempt | undefined, now: Now): void {
    const { node, election, isVoter } = this.#ports
    attempt?.release()
    const acks = election.quorumSize
    if (this.call !== undefined)
      node.effects.add({ kind: 'agreed', op: this.call.op, entry: undefined, version, acks, isEnough: true })
    this.call = undefined
    // Otherwise the next notice of a busy node would follow this one without a gap, and other callers would starve.
    const mayHaveBlocked = this.#first.isInTheWay || this.#notice?.isInTheWay === true || !isVoter()
    const tookMs = mayHaveBlocked && attempt !== undefined ? now.monoMs - attempt.startedMs : 0
    this.#end(now.monoMs + node.options.rng() * Math.min(tookMs / 2, PAUSE_MS_MAX), now)
  }

  /** The rule `keep`. */
  #end(restsUntilMs: number, now: Now): void {
    const ports = this.#ports
    this.refuse(TAKEN_OVER)
    this.#phase = { kind: 'resting', untilMs: restsUntilMs }
    const isOurs = this.#outcome === 'abort' || this.#notice !== undefined
    const keys = [this.noticeKey, decisionKeyOf(this.noticeKey)]
    const deletes = keys.map((key) => ({ kind: 'delete', key }) as const)
    if (isOurs && keys.every((key) => mayWrite(ports, key, now))) ports.writes.writeHidden(deletes, now)
  }
}

function pauseOf({ node }: BatchPorts, { monoMs }: Now): Phase {
  return { kind: 'waiting', untilMs: monoMs + 1 + node.options.rng() * PAUSE_MS_MAX }
}

/** The change as the history records it. */
function askedChangeOf(change: DecidedChange): Change {
  return change.kind === 'delete' ? change : { kind: 'put', key: change.key, value: change.value }
}
