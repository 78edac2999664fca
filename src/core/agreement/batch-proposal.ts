/**
 * The first half of an agreed batch: it writes a notice, claims the keys, checks the conditions, and writes the decision
 * to commit. Invariant: until then it has changed no key of a user, so it can give up and try again. A
 * `BatchCompletion` takes over from there.
 */

import type { Refusal } from '../errors.ts'
import { type Entry, isSameEntry, withoutValue } from '../model/entry.ts'
import type { DecidedChange } from '../model/entry-change.ts'
import { NOTICES } from '../model/history-key.ts'
import { unixMsFromHlc } from '../model/hybrid-clock.ts'
import { lettersOf } from '../model/origin.ts'
import { type Delete, meetsCondition, type Put } from '../model/write-request.ts'
import type { Now } from '../protocol/step.ts'
import { BatchAttempt, type BatchPorts, canAttempt, type Failures, mayWrite, NO_FAILURES } from './batch-attempt.ts'
import { BatchCompletion } from './batch-completion.ts'
import { type Commit, decisionKeyOf, encodeDecision, encodeNotice } from './batch-entries.ts'
import { RANGE_MS } from './granted-ranges.ts'
import { finalityOf, graceMsOf, PAUSE_MS_MIN } from './grants.ts'
import { type Call, type CallEnd, versionChanged } from './key-calls.ts'

/** A batch first waits for the notices of others for this many doublings of the grace period, and then for ever more. */
const YIELD_DOUBLINGS = 2
const NO_QUORUM_PAUSE_MS = 50

interface Claiming {
  readonly kind: 'claiming'
  readonly noticeKey: string
  readonly attempt: BatchAttempt
}

type Phase =
  | { readonly kind: 'waiting'; readonly untilMs: number; yieldsUntilMs?: number }
  /** `isDoomed`: a condition is false on this node. */
  | { readonly kind: 'reading'; readonly unread: Set<string>; readonly isDoomed: boolean }
  | Claiming
  | { readonly kind: 'ended' }

export class BatchProposal {
  readonly call: Call
  readonly keys: readonly string[]
  readonly #ports: BatchPorts
  /** The last change of each written key, in the order of the batch. */
  readonly #writes = new Map<string, Put | Delete>()
  readonly #checks: readonly string[]
  /** The entries that this node had when an agreed read of their key ended, without their values. */
  readonly #readEntries = new Map<string, Entry | undefined>()
  #phase: Phase = { kind: 'waiting', untilMs: 0 }
  #failures: Failures = NO_FAILURES
  /** The next attempt waits for this log record, so that retries do not pile up before a stalled disk. */
  #awaitedRecord = 0

  constructor(call: Call, ports: BatchPorts) {
    this.call = call
    this.#ports = ports
    for (const change of call.changes) {
      if (change.kind === 'check') continue
      this.#writes.delete(change.key)
      this.#writes.set(change.key, change)
    }
    this.keys = [...new Set(call.changes.map(({ key }) => key))]
    this.#checks = this.keys.filter((key) => !this.#writes.has(key))
  }

  get hasEnded(): boolean {
    return this.#phase.kind === 'ended'
  }

  /** Whether later batches of this node must wait. Those that are bound to fail read together, not one after another. */
  get holdsKeys(): boolean {
    const phase = this.#phase
    return phase.kind === 'reading' ? !phase.isDoomed : phase.kind !== 'ended'
  }

  get attempt(): BatchAttempt | undefined {
    return this.#phase.kind === 'claiming' ? this.#phase.attempt : undefined
  }

  /** The next timeout, monotonic ms. */
  get dueMs(): number {
    const phase = this.#phase
    if (phase.kind === 'waiting') return phase.yieldsUntilMs ?? phase.untilMs
    return this.attempt?.dueMs ?? Number.POSITIVE_INFINITY
  }

  /** `busy`: the keys of earlier batches of this node. Returns the second half, once the decision is written. */
  advance(busy: ReadonlySet<string>, now: Now): BatchCompletion | undefined {
    const phase = this.#phase
    if (phase.kind === 'claiming') return this.#checkGrants(phase, now)
    const isNext = phase.kind === 'waiting' && now.monoMs >= phase.untilMs && !this.keys.some((key) => busy.has(key))
    if (!isNext || !this.#ports.node.pendingRecords.isPromised(this.#awaitedRecord)) return undefined
    // A claim would be denied. In the end it is still sent, since it makes the voters repair a notice that is abandoned.
    if (this.keys.some((key) => this.#ports.notices.naming(key) !== undefined)) {
      const yieldMs = graceMsOf(this.#ports, YIELD_DOUBLINGS + this.#failures.count)
      phase.yieldsUntilMs ??= now.monoMs + Math.min(yieldMs, RANGE_MS)
      if (now.monoMs < phase.yieldsUntilMs) return undefined
    }
    this.#begin(now)
    return undefined
  }

  /** Ends the call, which has had no effect. */
  refuse({ code, reason }: Refusal, now: Now): void {
    this.#leave({ kind: 'ended' }, now)
    this.#ports.node.effects.refuse(this.call.op, code, reason)
  }

  #begin(now: Now): void {
    const ports = this.#ports
    if (!this.#meetsConditions(now)) return
    if (!canAttempt(ports, NOTICES, now)) {
      this.#phase = { kind: 'waiting', untilMs: now.monoMs + NO_QUORUM_PAUSE_MS }
      return
    }
    const number = ports.nextAttempt()
    const key = `${NOTICES}${lettersOf(ports.node.run.origin)}${number.toString(36)}`
    const value = encodeNotice({ writes: [...this.#writes.keys()], checks: this.#checks })
    const version = ports.writes.writeHidden([{ kind: 'putUntil', key, value }], now)
    const claim = { kind: 'claim', key, attempt: number, version, begin: undefined } as const
    const attempt = new BatchAttempt(ports, claim, [decisionKeyOf(key), ...this.keys], this.#failures, now)
    this.#phase = { kind: 'claiming', noticeKey: key, attempt }
  }

  /** Otherwise it refuses the call, or leaves the result to an agreed read. */
  #meetsConditions(now: Now): boolean {
    for (const key of this.keys) {
      const refusal = this.#ports.refusalOf(key, now)
      if (refusal === undefined) continue
      this.refuse(refusal, now)
      return false
    }
    const failed = this.call.changes.find((change) => !meetsCondition(change, this.#visible(change.key, now)))
    if (failed !== undefined) this.#read([failed.key], true, now)
    return failed === undefined
  }

  #checkGrants(phase: Claiming, now: Now): BatchCompletion | undefined {
    const { attempt, noticeKey } = phase
    const verdict = attempt.verdict(now)
    if (verdict === 'pending') return undefined
    if (verdict === 'no' || !mayWrite(this.#ports, decisionKeyOf(noticeKey), now)) return this.#retry(attempt, now)
    if (!this.#meetsConditions(now)) return undefined
    const unsure = this.#checks.filter((key) => !this.#isFinal(key, attempt, now))
    if (unsure.length === 0) return this.#decide(phase, now)
    if (!attempt.awaitFurtherGrants(now)) this.#read(unsure, false, now)
    return undefined
  }

  /** The rule `final`. A read may have ended by the rule `kept`, on an entry that the voters have collected. */
  #isFinal(key: string, attempt: BatchAttempt, now: Now): boolean {
    const { quorumSize } = this.#ports.election
    const { held, needsRemoval, closed, agreeing } = finalityOf(
      this.#ports,
      key,
      attempt.coveredGrantsOf(key, now),
      now,
    )
    const wasRead = held !== undefined && isSameEntry(held, this.#readEntries.get(key))
    return !needsRemoval && (wasRead ? closed.size : agreeing.length) >= quorumSize
  }

  #decide({ attempt, noticeKey }: Claiming, now: Now): BatchCompletion | undefined {
    const { notices, writes } = this.#ports
    const notice = notices.living.get(noticeKey)
    if (notice === undefined) return this.#retry(attempt, now)
    const changes = Array.from(this.#writes.values(), (change) => this.#decided(change, now))
    const commit: Commit = { kind: 'commit', notice, changes, by: this.call.options?.by }
    const decision = { kind: 'putUntil', key: decisionKeyOf(noticeKey), value: encodeDecision(commit) } as const
    if (!writes.writeWithin(decision, attempt.end, now, true)) return this.#retry(attempt, now)
    this.#phase = { kind: 'ended' }
    return BatchCompletion.ofCall(this.#ports, notice, { call: this.call, commit, attempt }, now)
  }

  /** An expiry is absolute, so that it is the same whichever node writes the value. */
  #decided(change: Put | Delete, now: Now): DecidedChange {
    const { key } = change
    if (change.kind === 'delete') return { kind: 'delete', key }
    const { value, ttlMs, keepsExpiry } = change
    const former = keepsExpiry === true ? this.#visible(key, now) : undefined
    if (former?.kind === 'live') return { kind: 'putUntil', key, value, expiresAt: former.expiresAt }
    const nowMs = unixMsFromHlc(this.#ports.node.state.clock.now(now.wallMs))
    return { kind: 'putUntil', key, value, expiresAt: ttlMs === undefined ? undefined : nowMs + ttlMs }
  }

  /** An ordinary agreed read either fails the batch, or makes the entry of the key final for the next attempt. */
  #read(keys: readonly string[], isDoomed: boolean, now: Now): void {
    const phase = { kind: 'reading', unread: new Set(keys), isDoomed } as const
    this.#leave(phase, now)
    for (const key of keys) {
      const onEnd = (end: CallEnd): void => {
        if (this.#phase === phase) this.#finishRead(key, end, phase.unread, now)
      }
      this.#ports.callForBatch({ key, changes: [], untilMs: this.call.untilMs, onEnd }, now)
    }
  }

  /** `since`: when the read began. */
  #finishRead(key: string, end: CallEnd, unread: Set<string>, since: Now): void {
    if (end.kind === 'refused') {
      this.refuse(end.refusal, since)
      return
    }
    const { entry } = end
    if (this.call.changes.some((change) => change.key === key && !meetsCondition(change, entry))) {
      this.refuse(versionChanged(key), since)
      return
    }
    this.#readEntries.set(key, end.held && withoutValue(end.held))
    unread.delete(key)
    // A single voter answers within the step, so without a pause the batch could spin there.
    if (unread.size === 0) this.#phase = { kind: 'waiting', untilMs: since.monoMs + PAUSE_MS_MIN }
  }

  #retry(attempt: BatchAttempt, now: Now): undefined {
    this.#failures = attempt.asFailure()
    this.#leave({ kind: 'waiting', untilMs: attempt.endOfPause(now) }, now)
  }

  /** Withdraws the notice, if there is one. If this node can no longer write, a repair does that. */
  #leave(next: Phase, now: Now): void {
    const phase = this.#phase
    this.#phase = next
    if (phase.kind !== 'claiming') return
    const { noticeKey: key, attempt } = phase
    attempt.release()
    if (!mayWrite(this.#ports, key, now)) return
    this.#ports.writes.writeHidden([{ kind: 'delete', key }], now)
    this.#awaitedRecord = this.#ports.node.pendingRecords.appended + 1
  }

  #visible(key: string, now: Now): Entry | undefined {
    return this.#ports.visible.plain(key, () => now)
  }
}
