/**
 * Acquires and renews a lease for one caller. The candidate wins when a quorum votes for it with the same number, which
 * becomes its fencing token. The lease time is measured from when the candidate sent its request, not from the answers.
 *
 * Voters know a holder only by its attempt. So a candidate can also resume the lease of a client that has lost its node.
 */

import type { Held, LeaseState } from '../../protocol/election-message.ts'
import type { LeaseEvent, LeaseInput, Now, ResumedLease } from '../../protocol/step.ts'
import { isTombstone, visibleValue } from '../base/deleted-state.ts'
import type { ElectionPorts } from '../base/election-ports.ts'
import { isNewer } from '../base/promises.ts'
import type { VoterCall } from '../base/voter-call.ts'
import { Refusals, type Waiting } from './refusals.ts'
import { GENERATION_COUNTS, RESUMING_NUMBER, RESUMING_TICKET, Resumption } from './resumption.ts'

/**
 * The timeout of the first attempt, as a fraction of the lease time. It doubles after each timeout, up to
 * `RENEWAL_SHARE`, because the voters may be far away.
 */
const ROUND_SHARE = 1 / 10
/** The interval at which a holder renews and a waiting candidate retries, as a fraction of the lease time. */
const RENEWAL_SHARE = 1 / 3

/** How many attempts a candidate remembers, in order to release votes that arrive late. */
const ATTEMPTS_KEPT = 8

/** `full`: the voters have reached their limit of lease names, and this name is new. */
export type CandidateEvent = LeaseEvent | { readonly kind: 'full' }

interface Vote {
  readonly incarnation: number
  readonly number: number
  readonly sentMs: number
  readonly state: LeaseState | undefined
}

type CandidateRequest = Omit<Extract<LeaseInput, { readonly kind: 'compete' }>, 'kind'>

export class Candidate implements VoterCall {
  readonly #request: CandidateRequest
  readonly #ports: ElectionPorts
  readonly #emit: (event: CandidateEvent) => void
  /** Its place in the queues of the voters. */
  readonly #ticket: number
  /**
   * `waiting`: the last attempt failed. `resuming`: a resumed lease lacks its first quorum. `opening`: the lease is won,
   * but the inherited state is not yet stored on a quorum.
   */
  #phase: 'asking' | 'waiting' | 'resuming' | 'opening' | 'holding' | 'over' = 'waiting'
  #resumption: Resumption | undefined
  /** Whether a client may know the attempt. */
  #isShared = false
  /** The recent attempts. A late vote for an earlier one is released. */
  readonly #attempts = new Set<number>()
  #attempt = -1
  #number = 0
  /** The latest number that a quorum has promised. It starts at the token, and may rise while the lease is held. */
  #promised = 0
  #token = 0
  #deadlineMs = Number.NEGATIVE_INFINITY
  #dueMs = Number.NEGATIVE_INFINITY
  #roundShare = ROUND_SHARE
  /** By seat. */
  #votes: (Vote | undefined)[] = []
  readonly #refusals: Refusals
  /** The latest reason to wait that the caller was told. */
  #told: Waiting | undefined
  #state: LeaseState | undefined
  /** Whether a quorum has the state. */
  #isSaved = true
  /** Whether the caller is waiting for the event `saved`. */
  #isSaveAwaited = false

  constructor(ports: ElectionPorts, request: CandidateRequest, emit: (event: CandidateEvent) => void, now: Now) {
    this.#ports = ports
    this.#request = request
    this.#emit = emit
    this.#refusals = new Refusals(ports)
    this.#ticket = request.resumes === undefined ? ports.timestamp(now) : RESUMING_TICKET
    if (request.resumes === undefined) this.#startAttempt(now)
    else this.#resume(request.resumes, now)
  }

  #resume(lease: ResumedLease, now: Now): void {
    this.#phase = 'resuming'
    this.#resumption = new Resumption(lease, this.#ports.randomId(), now.monoMs)
    this.#isShared = true
    this.#attempt = lease.attempt
    this.#token = lease.token
    this.#number = RESUMING_NUMBER
    // The first quorum confirms at least this deadline, and nobody is told of it before.
    this.#deadlineMs = Math.floor(now.monoMs) + this.#request.leaseMs
    this.#renew(now)
  }

  tokenOf(name: string): number | undefined {
    return name === this.#request.name && this.#phase === 'holding' ? this.#token : undefined
  }

  get isHolder(): boolean {
    return this.#phase === 'holding' || this.#phase === 'opening' || this.#phase === 'resuming'
  }

  /** The number under which the latest state was written. After the event `saved`, a quorum has it under this number. */
  get savedNumber(): number {
    return this.#state?.number ?? 0
  }

  get storedValue(): Uint8Array | undefined {
    return this.#state?.value
  }

  /** The rule `repeat`: the new voters may have missed the latest request, and have no queues. */
  listChanged(now: Now): void {
    if (this.#phase === 'over') return
    this.#votes = []
    if (this.isHolder) {
      this.#renew(now)
      return
    }
    for (const { node } of this.#ports.voters.seats.holders) this.#release(node, this.#attempt, false)
    this.#startAttempt(now)
  }

  tick(now: Now): void {
    if (this.isHolder && now.monoMs >= this.#deadlineMs) this.#lose(now)
    else if (now.monoMs < this.#dueMs) return
    else if (this.#phase === 'asking') {
      this.#roundShare = Math.min(2 * this.#roundShare, RENEWAL_SHARE)
      this.#wait(now)
    } else if (this.#phase === 'waiting') this.#startAttempt(now)
    else if (this.isHolder) this.#renew(now)
  }

  offered(seat: number, now: Now): void {
    this.#refusals.delete(seat)
    if (this.#phase === 'waiting' && !this.#cannotWin(now)) this.#startAttempt(now)
    else if (this.#phase !== 'over' && this.#phase !== 'waiting') this.#ask(now, seat)
  }

  held(from: string, answer: Held, now: Now): void {
    const { attempt, isVote, seat } = answer
    const sentMs = this.#resumption === undefined ? answer.sentMs : this.#resumption.sentMsOf(answer.sentMs, now.monoMs)
    if (sentMs === undefined) return
    const isCurrent = attempt === this.#attempt && this.#phase !== 'over'
    if (!isCurrent || (this.#phase === 'waiting' && isVote)) {
      if (isVote && this.#attempts.has(attempt)) this.#release(from, attempt, this.#phase === 'waiting')
      return
    }
    if (!isVote) {
      this.#refusals.add(answer, now.monoMs)
      this.#checkRefusals(now)
      return
    }
    this.#refusals.delete(seat)
    const former = this.#votes[seat]
    const { incarnation, number, state } = answer
    const vote = { incarnation, number, sentMs, state }
    if (former === undefined || !isOlder(vote, former)) this.#votes[seat] = vote
    this.#countVotes(now)
    this.#checkRefusals(now)
  }

  #checkRefusals(now: Now): void {
    if (this.isHolder || this.#phase === 'over') return
    if (this.#phase === 'asking' && (this.#cannotWin(now) || this.#refusals.isFull)) {
      this.#wait(now)
      return
    }
    // The caller may give up before the attempt ends, and must then know that a quorum has answered.
    const waiting = this.#refusals.waiting(this.#votes)
    const isNews = (waiting.isKept && !this.#told?.isKept) || (waiting.isTaken && !this.#told?.isTaken)
    if (isNews) this.#tell(waiting)
  }

  #tell(waiting: Waiting): void {
    this.#told = waiting
    this.#emit(waiting)
  }

  #countVotes(now: Now): void {
    const { seats, quorumSize } = this.#ports.voters
    const valid = this.#votes.filter(
      (vote, seat): vote is Vote => vote !== undefined && vote.incarnation === seats.holders[seat]?.incarnation,
    )
    if (this.isHolder) {
      if (now.monoMs >= this.#deadlineMs) {
        this.#lose(now)
        return
      }
      const deadlineMs = this.#deadlineOf(valid, quorumSize)
      if (deadlineMs > this.#deadlineMs) {
        this.#deadlineMs = deadlineMs
        if (this.#phase === 'holding') this.#emit({ kind: 'renewed', deadlineMs })
      }
    }
    if (valid.length < quorumSize) return
    // The rule `token`.
    const agreeing = valid.map(({ number }) => valid.filter((vote) => vote.number === number))
    const agreed = agreeing.find(({ length }) => length >= quorumSize)
    if (agreed !== undefined) this.#quorumReached(agreed, quorumSize, now)
    const greatest = Math.max(...valid.map(({ number }) => number))
    if (this.#phase === 'waiting' || this.#phase === 'over' || greatest <= this.#number) return
    this.#number = greatest
    this.#ask(now)
  }

  /** Handles a quorum of votes with the same number. */
  #quorumReached(votes: readonly Vote[], quorumSize: number, now: Now): void {
    const number = votes[0]?.number ?? 0
    const newest = votes.reduce<LeaseState | undefined>(
      (found, { state }) => (state !== undefined && isNewer(state, found) ? state : found),
      undefined,
    )
    const upToDate = votes.filter(
      ({ state }) => newest === undefined || (state !== undefined && !isNewer(newest, state)),
    )
    if (this.#phase === 'asking') {
      const deadlineMs = this.#deadlineOf(votes, quorumSize)
      if (now.monoMs >= deadlineMs) return
      this.#phase = 'opening'
      this.#number = number
      this.#promised = number
      this.#token = number
      this.#deadlineMs = deadlineMs
      this.#dueMs = now.monoMs + this.#request.leaseMs * RENEWAL_SHARE
      this.#state = newest
      // The rule `state`: unless a quorum has the newest state, write it back, or a later holder could read an older
      // one.
      if (newest === undefined || upToDate.length >= quorumSize) this.#open()
      else this.#write(newest.value, now)
    } else if (this.#phase === 'resuming') {
      if (this.#resumption?.mayContinue(number, newest)) this.#takeOver(number, newest, now)
      else this.#lose()
    } else if (this.isHolder) {
      if (newest !== undefined && this.#isSupersededBy(newest)) this.#lose()
      else if (number > this.#promised) {
        this.#promised = number
        this.#number = number
        // A late voter has raised the number. State must be saved under the number that a quorum has promised.
        if (this.#state !== undefined && this.#state.number >= this.#token) this.#write(this.#state.value, now)
      } else if (!this.#isSaved && votes.filter(({ state }) => isSame(state, this.#state)).length >= quorumSize)
        this.#saved()
    }
  }

  /**
   * The rule `generation`: once the state is written back, no write of an earlier candidate can replace it.
   * The rule `inherited`: the holder may never have seen a state from before the grant, so that must not become its own.
   */
  #takeOver(number: number, newest: LeaseState | undefined, now: Now): void {
    this.#phase = 'opening'
    this.#number = number
    this.#promised = number
    this.#state = newest
    if (newest === undefined || this.#isInherited) this.#open()
    else this.#write(newest.value, now)
  }

  /** Whether the state was written before this lease was granted. */
  get #isInherited(): boolean {
    return this.#state !== undefined && this.#state.number < this.#token
  }

  /**
   * Whether a later generation has saved this state, or another holder, which is possible only if clocks drift beyond
   * the margin. A late first save of an earlier generation is harmless, since the client repeats it. So is a save of an
   * earlier holder that the granting quorum lacked: it was never confirmed, and any save of this holder outranks it.
   */
  #isSupersededBy(state: LeaseState): boolean {
    if (state.number < this.#token) return false
    const isOfEarlierGeneration = state.number === this.#promised && state.count <= this.#baseCount
    return isNewer(state, this.#state) && !isOfEarlierGeneration
  }

  get #baseCount(): number {
    return this.#resumption?.baseCount ?? 0
  }

  #open(): void {
    this.#phase = 'holding'
    this.#isShared ||= this.#request.isRemote === true
    // The rule `unchanged`: a client must tell its own delete, or its own write-back of one, from that of a successor.
    const isDeleted = isTombstone(this.#state?.value) && !this.#isInherited
    const lease = { deadlineMs: this.#deadlineMs, state: visibleValue(this.#state), isDeleted: isDeleted || undefined }
    if (this.#resumption !== undefined) this.#emit({ kind: 'resumed', isInherited: this.#isInherited, ...lease })
    else this.#emit({ kind: 'held', token: this.#token, attempt: this.#isShared ? this.#attempt : undefined, ...lease })
  }

  #saved(): void {
    this.#isSaved = true
    if (this.#phase === 'opening') this.#open()
    else if (this.#isSaveAwaited) {
      this.#isSaveAwaited = false
      this.#emit({ kind: 'saved', value: this.#state?.value })
    }
  }

  save(value: Uint8Array, now: Now): void {
    if (this.#phase === 'holding' && now.monoMs < this.#deadlineMs) {
      this.#isSaveAwaited = true
      this.#write(value, now)
    } else if (this.isHolder) this.#lose(now)
  }

  #write(value: Uint8Array, now: Now): void {
    const count = Math.max(this.#baseCount, this.#state?.number === this.#promised ? this.#state.count : 0) + 1
    if (this.#isShared && count > this.#baseCount + GENERATION_COUNTS) {
      this.#lose()
      return
    }
    this.#state = { number: this.#promised, count, value }
    this.#isSaved = false
    this.#ask(now)
  }

  /** Gives up the lease or the attempt, since votes from before a suspension may have expired. */
  interrupt(now: Now): void {
    if (this.isHolder) this.#lose()
    else if (this.#phase === 'asking') this.#wait(now)
  }

  released(name: string, attempt: number): void {
    if (attempt === this.#attempt && name === this.#request.name && this.#isShared) this.#lose()
  }

  resign(): void {
    if (this.#phase === 'over') return
    this.#phase = 'over'
    // After a timeout, the vote for an earlier attempt may still be on its way, and nobody would release it.
    const attempts = this.#roundShare > ROUND_SHARE ? this.#attempts : [this.#attempt]
    for (const attempt of attempts)
      for (const { node } of this.#ports.voters.seats.holders) this.#release(node, attempt, false)
  }

  #startAttempt(now: Now): void {
    this.#attempt = this.#ports.randomId()
    this.#attempts.add(this.#attempt)
    for (const former of this.#attempts) if (this.#attempts.size > ATTEMPTS_KEPT) this.#attempts.delete(former)
    this.#phase = 'asking'
    this.#number = 0
    this.#votes = []
    this.#refusals.clear()
    this.#dueMs = now.monoMs + this.#request.leaseMs * this.#roundShare
    this.#ask(now)
  }

  #renew(now: Now): void {
    // The client of a resumed lease has little time left.
    const isUrgent = this.#resumption !== undefined && this.#phase !== 'holding'
    this.#dueMs = now.monoMs + this.#request.leaseMs * (isUrgent ? ROUND_SHARE : RENEWAL_SHARE)
    this.#ask(now)
  }

  /** Asks one voter, or all. */
  #ask({ monoMs }: Now, only?: number): void {
    const sentMs = this.#resumption?.stampOf(Math.floor(monoMs)) ?? Math.floor(monoMs)
    const { op: candidate, name, leaseMs } = this.#request
    const isPromised = this.isHolder && this.#state?.number === this.#promised && this.#number === this.#promised
    const state = isPromised ? this.#state : undefined
    const [attempt, ticket, number] = [this.#attempt, this.#ticket, this.#number]
    this.#ports.voters.seats.holders.forEach(({ node }, seat) => {
      if (only === undefined || only === seat)
        this.#ports.send(node, { kind: 'hold', name, candidate, attempt, ticket, number, leaseMs, sentMs, state })
    })
  }

  /** Releases the votes of a failed attempt, and waits for an offer from a voter or for the next retry. */
  #wait(now: Now): void {
    this.#phase = 'waiting'
    this.#ports.voters.seats.holders.forEach(({ node }, seat) => {
      if (this.#votes[seat] !== undefined) this.#release(node, this.#attempt, true)
    })
    this.#dueMs = now.monoMs + this.#request.leaseMs * RENEWAL_SHARE
    if (this.#refusals.isFull) this.#emit({ kind: 'full' })
    else this.#tell(this.#refusals.waiting(this.#votes))
  }

  /** The caller may rely on the lease until its deadline, so the votes are not released before that. */
  #lose(now?: Now): void {
    const isExpired = now !== undefined && now.monoMs >= this.#deadlineMs
    // The rule `unreleased`: a client that knows the attempt may have resumed it elsewhere.
    if (isExpired && !this.#isShared) this.resign()
    this.#phase = 'over'
    this.#emit({ kind: 'lost' })
  }

  #release(node: string, attempt: number, keepsPlace: boolean): void {
    const ticket = keepsPlace ? this.#ticket : undefined
    this.#ports.send(node, { kind: 'release', name: this.#request.name, candidate: this.#request.op, attempt, ticket })
  }

  /** Whether other candidates hold too many votes for this one to reach a quorum soon. */
  #cannotWin({ monoMs }: Now): boolean {
    return this.#refusals.outlast(monoMs + this.#request.leaseMs * ROUND_SHARE, this.#votes)
  }

  /** The rule `deadline`: the lease ends one lease time after the oldest request in the most recent quorum was sent. */
  #deadlineOf(votes: readonly Vote[], quorumSize: number): number {
    const sent = votes.map(({ sentMs }) => sentMs).sort((a, b) => b - a)
    return (sent[quorumSize - 1] ?? Number.NEGATIVE_INFINITY) + this.#request.leaseMs
  }
}

function isOlder(one: Vote, other: Vote): boolean {
  return one.incarnation !== other.incarnation ? one.incarnation < other.incarnation : one.sentMs < other.sentMs
}

function isSame(one: LeaseState | undefined, other: LeaseState | undefined): boolean {
  return one?.number === other?.number && one?.count === other?.count
}
