/**
 * Decides when this node's pushes are sent. A message costs both ends more than a small write does, so consecutive
 * pushes may be delayed and combined: always with the option `pushDelayMs`, and otherwise by the rule `gather`.
 */

import { invariant } from '../errors.ts'
import { encodedSize, type WrittenEntry } from '../model/entry.ts'
import type { IdempotentWrites, Push } from '../protocol/message.ts'
import type { ReplicaOptions } from '../protocol/options.ts'
import type { Input } from '../protocol/step.ts'
import type { Effects } from '../state/effects.ts'

/** How long a busy node gathers pushes. */
export const GATHER_MS = 2
/** A node is busy after this many pushes without a pause. */
export const BUSY_PUSHES = 32
const PAUSE_MS = 5
/** Each wait that saves no message doubles the number of pushes before the next wait, up to this limit. */
const BACKOFF_PUSHES_MAX = 2_048
/** A push with more entries gains too little from waiting. */
const SMALL_ENTRIES_MAX = 32

/** Inputs that a busy node gets all the time, and that do not start a conversation with a peer. */
const LOCAL_INPUTS: ReadonlySet<Input['kind']> = new Set([
  'write',
  'turn',
  'promised',
  'durable',
  'completeValues',
  'observeTime',
])

export type OwnPush = Omit<Push, 'kind' | 'hops'>

type OutboxOptions = Pick<ReplicaOptions, 'pushDelayMs' | 'pushBytesMax' | 'isVolatile'>

export class PushOutbox {
  readonly #options: OutboxOptions
  readonly #effects: Effects
  readonly #send: (push: OwnPush) => void
  /** Consecutive pushes of one author. */
  #waiting: OwnPush[] = []
  #waitingBytes = 0
  #nowMs = 0
  #addedMs = 0
  #pushesSincePause = 0
  #pushesSinceWait = 0
  #backoffPushes = 0
  #isWakeRequested = false
  /** When `pushDelayMs` last elapsed. */
  #delayEndedMs = 0

  constructor(options: OutboxOptions, effects: Effects, send: (push: OwnPush) => void) {
    this.#options = options
    this.#effects = effects
    this.#send = send
  }

  get isGathering(): boolean {
    return this.#isWakeRequested
  }

  /** Sends the gathered pushes unless the input is routine, so that no digest or release of a lease overtakes them. */
  beforeStep(input: Input, nowMs: number): void {
    this.#nowMs = nowMs
    if (!this.#isWakeRequested || isRoutine(input)) return
    if (input.kind === 'wake') this.#endWait()
    this.flush()
  }

  /** `isEmbedded`: all of its writes come from the process of this node. */
  add(push: OwnPush, isEmbedded: boolean): void {
    const hasPaused = this.#nowMs - this.#addedMs >= PAUSE_MS
    this.#pushesSincePause = hasPaused ? 1 : this.#pushesSincePause + 1
    this.#pushesSinceWait++
    this.#addedMs = this.#nowMs
    if (this.#options.pushDelayMs > 0) this.#enqueue(push)
    else if (isEmbedded && this.#mayGather(push)) this.#gather(push)
    else {
      this.flush()
      this.#send(push)
    }
  }

  tick(): void {
    if (this.#nowMs - this.#delayEndedMs < this.#options.pushDelayMs) return
    this.#delayEndedMs = this.#nowMs
    this.flush()
  }

  /** Sends all waiting pushes as one. */
  flush(): void {
    const [first] = this.#waiting
    if (first === undefined) return
    const push = concatenate(first, this.#waiting)
    this.#waiting = []
    this.#waitingBytes = 0
    this.#send(push)
  }

  /** The rule `gather`. */
  #mayGather({ entries }: OwnPush): boolean {
    if (this.#options.isVolatile === true || this.#pushesSinceWait < this.#backoffPushes) return false
    return this.#pushesSincePause > BUSY_PUSHES && entries.length <= SMALL_ENTRIES_MAX
  }

  #gather(push: OwnPush): void {
    this.#enqueue(push)
    if (this.#isWakeRequested) return
    this.#isWakeRequested = true
    this.#effects.add({ kind: 'wake', afterMs: GATHER_MS })
  }

  /** Waiting only adds latency for a program that writes again after a peer has reacted to its previous write. */
  #endWait(): void {
    this.#isWakeRequested = false
    this.#pushesSinceWait = 0
    const longerBackoff = Math.min(2 * this.#backoffPushes + 1, BACKOFF_PUSHES_MAX)
    if (this.#waiting.length === 1) this.#backoffPushes = longerBackoff
    else if (this.#waiting.length > 1) this.#backoffPushes = 0
  }

  #enqueue(push: OwnPush): void {
    if (this.#waiting[0]?.origin !== push.origin) this.flush()
    this.#waiting.push(push)
    for (const entry of push.entries) this.#waitingBytes += encodedSize(entry)
    if (this.#waitingBytes >= this.#options.pushBytesMax) this.flush()
  }
}

function isRoutine(input: Input): boolean {
  return input.kind === 'message' ? input.message.body.kind === 'push' : LOCAL_INPUTS.has(input.kind)
}

function concatenate({ origin, after }: OwnPush, pushes: readonly OwnPush[]): OwnPush {
  const entries: WrittenEntry[] = []
  const keys: IdempotentWrites[number][] = []
  let upTo = after
  for (const push of pushes) {
    invariant(push.after <= upTo, 'pushes that leave as one have no gap between them')
    for (const entry of push.entries) entries.push(entry)
    for (const key of push.idempotencyKeys ?? []) keys.push(key)
    upTo = push.upTo
  }
  return { origin, after, upTo, entries, idempotencyKeys: keys.length === 0 ? undefined : keys }
}
