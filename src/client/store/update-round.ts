/**
 * One round of updates to a key. It reads the value from its node, runs the function of the first update (the leader)
 * and then those of the updates queued after it (the followers), and makes one agreed write that is conditional on the
 * version that it read. If that version is outdated, it retries.
 *
 * Invariant: no update receives its outcome before an agreed write or read has confirmed the version that the functions
 * started from.
 */

import { type ErrorCode, HearsayError } from '../../core/errors.ts'
import { type Entry, isSameWrite, type Version, valueVersionOf } from '../../core/model/entry.ts'
import { isOversized, oversizedError } from '../../core/model/oversized-value.ts'
import type { Put } from '../../core/model/write-request.ts'
import type { Timers } from '../../core/ports.ts'
import type { CallOptions } from '../calls/call-options.ts'
import { toPromise } from '../calls/call-promise.ts'
import type { Deadline } from '../calls/deadline.ts'
import type { ByteStore } from './byte-store.ts'

/**
 * No request starts this close to the deadline, because its outcome could remain unknown. The margin is at most a
 * quarter of the timeout.
 */
const LAST_REQUEST_MS = 500
/** The followers' functions together may run for as long as an agreed request takes, but always at least this long. */
const FOLLOWERS_MS_MIN = 20
const OUTAGES: readonly ErrorCode[] = ['ERR_NO_MAJORITY', 'ERR_NO_VOTERS', 'ERR_UNREACHABLE', 'ERR_NOT_READY']

export interface Changed {
  readonly kind: 'changed'
  /** The new value for the caller. `bytes` is its encoded form. */
  readonly value: unknown
  readonly bytes: Uint8Array
  readonly expiry: Pick<Put, 'ttlMs' | 'keepsExpiry'>
}

/** `threw` carries an error of the caller's function, and `failed` an error of the store. */
export type Outcome =
  Changed | { readonly kind: 'unchanged' } | { readonly kind: 'threw' | 'failed'; readonly error: unknown }

type Outcomes = ReadonlyMap<Update, Outcome>
type Write = Pick<Changed, 'bytes' | 'expiry'>

/** What a read has found at a key. */
export interface Found {
  readonly value: Uint8Array | undefined
  /** `null`: the key has no value. */
  readonly version: Version | null
}

/** The value that the functions of an attempt begin with. */
interface Base extends Found {
  /**
   * The updates that were queued before an agreed read confirmed the value. Later ones may have to see a newer write.
   */
  readonly confirmedFor: ReadonlySet<Update>
}

export interface Update {
  /** Runs the function of the caller on its own copy of the value. Resolves with `undefined` to write nothing. */
  apply(current: Uint8Array | undefined): Promise<Changed | undefined>
  readonly signal: AbortSignal | undefined
  readonly deadline: Deadline
}

interface RoundPorts {
  readonly key: string
  readonly bytes: ByteStore
  readonly timers: Timers
  /** The updates that have not ended, the leader first. */
  readonly waiting: ReadonlyMap<Update, unknown>
  lateError(): HearsayError
  /** Called when a request reached no node or no quorum. */
  outage(error: HearsayError): void
  /** Called when an agreed request completed without an outage. */
  answered(tookMs: number): void
  /** The duration of the latest such request. */
  agreedMs(): number
}

/** The functions of one attempt, each run on the result of the one before. */
class Attempt {
  readonly outcomes = new Map<Update, Outcome>()
  /** The value to write, or `undefined` if no function has changed it. */
  write: Write | undefined
  readonly #found: Uint8Array | undefined

  constructor(found: Uint8Array | undefined) {
    this.#found = found
  }

  async outcomeOf(update: Update): Promise<Outcome> {
    try {
      return (await update.apply(this.write?.bytes ?? this.#found)) ?? { kind: 'unchanged' }
    } catch (error) {
      return { kind: 'threw', error }
    }
  }

  add(update: Update, outcome: Outcome): void {
    this.outcomes.set(update, outcome)
    if (outcome.kind !== 'changed') return
    const expiry = outcome.expiry.keepsExpiry ? (this.write?.expiry ?? outcome.expiry) : outcome.expiry
    this.write = { bytes: outcome.bytes, expiry }
  }
}

/** What the round is waiting for, and the monotonic time at which the wait began. */
interface Wait {
  readonly kind: 'function' | 'read' | 'voters'
  readonly sinceMs: number
}

export class UpdateRound {
  readonly leader: Update
  /** Whether an attempt has found that another write came first. */
  hasLostRace = false
  readonly #ports: RoundPorts
  #wait: Wait | undefined
  /** The total duration of the finished waits of each kind. */
  readonly #waitedMs: Record<Wait['kind'], number> = { function: 0, read: 0, voters: 0 }
  #interruption: HearsayError | undefined
  #stopWaiting: (error: HearsayError) => void = () => {}
  /** An update with a signal must be able to cancel its write, so it cannot share the write with others. */
  #acceptsFollowers: boolean

  constructor(leader: Update, ports: RoundPorts) {
    this.leader = leader
    this.#ports = ports
    this.#acceptsFollowers = leader.signal === undefined
  }

  /** Resolves with the updates that have ended. The leader is always among them. */
  async run(): Promise<Outcomes> {
    try {
      return await this.#repeat()
    } catch (error) {
      return new Map([[this.leader, { kind: 'failed', error }]])
    }
  }

  /**
   * Ends the round. A request in flight is allowed to finish, since only its result shows whether the write was
   * applied.
   */
  interrupt(error: HearsayError): void {
    this.#interruption = error
    this.#stopWaiting(error)
  }

  /** How long the round has waited in total for its leader's function, or for requests of one kind. */
  waitedMs(kind: Wait['kind']): number {
    return this.#waitedMs[kind] + this.waitingMs(kind)
  }

  /** The duration of the current wait, if it is of this kind. */
  waitingMs(kind: Wait['kind']): number {
    return this.#wait?.kind === kind ? this.#nowMs - this.#wait.sinceMs : 0
  }

  async #repeat(): Promise<Outcomes> {
    let base = await this.#read()
    for (;;) {
      const attempt = await this.#runFunctions(base)
      const previous = base
      if (attempt.write === undefined) {
        // An outdated value may be the reason why a function has thrown or declined.
        if (base.confirmedFor.size === 0) base = await this.#readAgreed()
        const confirmed = [...attempt.outcomes].filter(([update]) => base.confirmedFor.has(update))
        if (isSameWrite(base.version, previous.version)) return new Map(confirmed)
      } else {
        const outcomes = await this.#write(attempt.outcomes, attempt.write, base)
        if (outcomes !== undefined) return outcomes
        base = await this.#read()
        if (isSameWrite(base.version, previous.version)) base = await this.#readAgreed()
      }
      this.hasLostRace ||= !isSameWrite(base.version, previous.version)
    }
  }

  async #runFunctions({ value }: Base): Promise<Attempt> {
    const attempt = new Attempt(value)
    const runLeader = (): Promise<Outcome> =>
      new Promise((resolve, reject) => {
        this.#stopWaiting = reject
        void attempt.outcomeOf(this.leader).then(resolve)
      })
    attempt.add(this.leader, await this.#waitFor('function', runLeader))
    if (this.#acceptsFollowers && this.#ports.waiting.size > 1) await this.#addFollowers(attempt)
    return attempt
  }

  /**
   * A follower must not delay earlier updates by more than a separate write would. A slower one leads a later round.
   */
  async #addFollowers(attempt: Attempt): Promise<void> {
    const { waiting, timers, agreedMs } = this.#ports
    const budgetMs = Math.min(Math.max(FOLLOWERS_MS_MIN, agreedMs()), this.#leftMs / 4)
    const untilMs = this.#nowMs + budgetMs
    let cancel = (): void => {}
    const timeUp = new Promise<undefined>((resolve) => {
      cancel = timers.after(budgetMs, () => resolve(undefined))
    })
    for (const update of waiting.keys()) {
      if (update === this.leader) continue
      // A request ends at the deadline of the leader, so a follower must be able to wait that long.
      const mayFollow = update.signal === undefined && update.deadline.nominalMs >= this.leader.deadline.nominalMs
      if (!mayFollow || this.#nowMs >= untilMs) break
      const outcome = await Promise.race([attempt.outcomeOf(update), timeUp])
      if (outcome === undefined) break
      attempt.add(update, outcome)
    }
    cancel()
  }

  /** Resolves with `undefined` if nothing was written and another attempt is due. */
  async #write(outcomes: Outcomes, { bytes: value, expiry }: Write, base: Base): Promise<Outcomes | undefined> {
    const { key, bytes } = this.#ports
    const put: Put = { kind: 'put', key, value, ifVersion: base.version, ...expiry }
    try {
      await this.#request('voters', (options) =>
        toPromise<unknown>((done) => bytes.write([put], { ...options, agree: true }, done, undefined)),
      )
      return outcomes
    } catch (error) {
      if (!(error instanceof HearsayError)) throw error
      if (error.maybeApplied) return new Map([...outcomes.keys()].map((update) => [update, { kind: 'failed', error }]))
      if (error.code === 'ERR_VERSION_CHANGED') return undefined
      if (outcomes.size === 1 || isOutage(error) || this.#isLate) throw error
      // A follower's value may have caused the error, for example by its size, so retry with the leader alone.
      this.#acceptsFollowers = false
      return undefined
    }
  }

  async #read(): Promise<Base> {
    const { key, bytes } = this.#ports
    const { entry } = await this.#request('read', (options) => bytes.read(key, true, options))
    return { ...foundOf(entry), confirmedFor: new Set() }
  }

  async #readAgreed(): Promise<Base> {
    const { key, bytes, waiting } = this.#ports
    const confirmedFor = new Set(waiting.keys())
    const { entry } = await this.#request('voters', (options) => bytes.readAgreed(key, true, options))
    return { ...foundOf(entry), confirmedFor }
  }

  async #request<T>(kind: 'read' | 'voters', send: (options: CallOptions) => Promise<T>): Promise<T> {
    if (this.#isLate) throw this.#interruption ?? this.#ports.lateError()
    const beganMs = this.#nowMs
    let failure: unknown
    try {
      return await this.#waitFor(kind, () => send({ signal: this.leader.signal, timeout: this.#leftMs }))
    } catch (error) {
      failure = error
      throw error
    } finally {
      if (isOutage(failure)) this.#ports.outage(failure)
      else if (kind === 'voters') this.#ports.answered(this.#nowMs - beganMs)
    }
  }

  async #waitFor<T>(kind: Wait['kind'], begin: () => Promise<T>): Promise<T> {
    if (this.#interruption !== undefined) throw this.#interruption
    this.#wait = { kind, sinceMs: this.#nowMs }
    try {
      return await begin()
    } finally {
      this.#waitedMs[kind] = this.waitedMs(kind)
      this.#wait = undefined
    }
  }

  get #nowMs(): number {
    return this.#ports.bytes.clock.monoMs()
  }

  get #leftMs(): number {
    return this.leader.deadline.unusedTimeoutMs
  }

  get #isLate(): boolean {
    return isTooLateForRequest(this.leader.deadline)
  }
}

export function isTooLateForRequest({ unusedTimeoutMs, timeoutMs }: Deadline): boolean {
  return unusedTimeoutMs <= Math.min(LAST_REQUEST_MS, timeoutMs / 4)
}

export function foundOf(entry: Entry | undefined): Found {
  // The result of the function would replace all elements of the value.
  if (entry !== undefined && isOversized(entry)) throw oversizedError(entry.key)
  // The function of an update may take long, and a view would keep a chunk of an embedded store alive.
  const value = entry?.value?.slice()
  return { value, version: entry?.kind === 'live' ? valueVersionOf(entry) : null }
}

/** Whether the error would have hit any update of the key. */
function isOutage(error: unknown): error is HearsayError {
  return error instanceof HearsayError && OUTAGES.includes(error.code)
}
