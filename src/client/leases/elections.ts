/** `Elections` over any source of leases: the host of a node in this process, or a node behind a connection. */

import { LEASE_MS_MAX, LEASE_MS_MIN } from '../../core/election/base/election-ports.ts'
import { type ErrorCode, HearsayError, invalidArgument } from '../../core/errors.ts'
import { isKey } from '../../core/model/key.ts'
import type { LeaseEvent, LeaseListener } from '../../core/protocol/step.ts'
import {
  abortedError,
  type CallOptions,
  closedError,
  isWhole,
  onAbort,
  TIMEOUT_MS_DEFAULT,
  TIMEOUT_MS_MAX,
} from '../calls/call-options.ts'
import { failedCall } from '../calls/call-promise.ts'
import { subjectOfKey } from '../calls/call-subjects.ts'
import { traced } from '../calls/call-tracing.ts'
import { inCallerContext } from '../calls/caller-context.ts'
import { Deadline } from '../calls/deadline.ts'
import type { DisposableIterator } from '../calls/disposable-iterator.ts'
import { wholeMs } from '../calls/durations.ts'
import { type CallTable, callTable, checkCall, STRICT, uses } from '../calls/option-rules.ts'
import { warn } from '../calls/warnings.ts'
import type { Codec } from '../codecs/codec.ts'
import { HeldLease } from './held-lease.ts'
import type { Elections, Lease, LeaseHolder, LeaseOptions, LeaseStatesOptions } from './lease.ts'
import type { LeaseSource } from './lease-source.ts'
import { deleteState, listStates } from './lease-states.ts'
import { type LeaseClosing, OpenLeases } from './open-leases.ts'

const LEASE_MS_DEFAULT = 10_000
const NAME_CHARS_MAX = 256
/** How long `timeout: 0` waits for the voters. The caller has its answer within a second, unless its node is silent. */
const TRY_MS = 900
/** How often it waits that long. A node that has just been cut off does not know it yet, so the call tries others. */
const TRIES_MAX = 3
/** The errors that a call gets because its lease has ended. */
const ENDS: readonly ErrorCode[] = ['ERR_ABORTED', 'ERR_LEASE_LOST']
/** The errors that a call or a `save` gets if it comes too late for a store that closes. */
const TOO_LATE: readonly ErrorCode[] = ['ERR_CLOSED', 'ERR_LEASE_LOST']
const COMPETITION = { ...STRICT, ...uses('signal', 'timeout', 'leaseMs', 'onNoVoters') }
const ELECTION_CALLS: CallTable<Elections> = callTable<Elections>('', {
  acquire: COMPETITION,
  lead: COMPETITION,
  watchLease: { ...STRICT, ...uses('signal') },
  leaseStates: { ...STRICT, ...uses('signal', 'timeout', 'prefix') },
  deleteLeaseState: { ...STRICT, ...uses('signal', 'timeout') },
})

let hasWarned = false

/** Reacts to a refusal for lack of voters, and returns the error with which the call ends if it times out now. */
type OnNoVoters = (refusal: HearsayError) => HearsayError

/** Elections that end together with their store. */
export interface OpenElections<V> extends Elections<V>, LeaseClosing {}

export function electionsOf<V>(source: LeaseSource, codec: Codec<V>): OpenElections<V> {
  const open = new OpenLeases<V>(source)
  const isClosed = (): boolean => open.phase === 'closed'
  const isClosing = (): boolean => open.phase !== 'open'
  const acquireAndKeep = async (name: string, options?: LeaseOptions, noVoters?: OnNoVoters): Promise<HeldLease<V>> => {
    if (isClosed()) throw closedError()
    const lease = await acquireLease(source, codec, name, options, open.waiting, noVoters)
    if (isClosed()) {
      await lease.release()
      throw closedError()
    }
    open.add(lease)
    return lease
  }
  const acquire = traced(acquireAndKeep, (_, name) => ({
    operation: 'acquire',
    ...subjectOfKey('', name),
    target: source,
  }))
  const lead = async <T>(
    name: string,
    work: (lease: Lease<V>) => T | Promise<T>,
    options?: LeaseOptions,
  ): Promise<T> => {
    if (typeof work !== 'function') throw invalidArgument('lead needs a function that does the work')
    checkCall(ELECTION_CALLS.lead, options)
    const noVoters = requestingVoters(source, name)
    while (!isClosing()) {
      const lease = await acquire(name, options, noVoters)
      if (isClosing()) {
        await lease.release()
        break
      }
      // A closing store releases the lease later, and the process may exit as soon as `lead` settles.
      const done = await open.run(lease, () => workUnder(lease, work, open)).finally(() => lease.untilOver())
      if (done !== undefined) return done.result
    }
    throw closedError()
  }
  return {
    acquire: (name, options?: LeaseOptions) => acquire(name, options),
    watchLease: (name, options) => holdersOf(source, name, options, open.waiting),
    async leaseStates(given?: LeaseStatesOptions) {
      const options = checkCall(ELECTION_CALLS.leaseStates, given)
      if (isClosed()) throw closedError()
      return listStates(source, options)
    },
    async deleteLeaseState(name, options?: CallOptions) {
      const { signal, timeout = TIMEOUT_MS_DEFAULT } = checkCall(ELECTION_CALLS.deleteLeaseState, options) ?? {}
      return deleteState(await acquire(name, { signal, timeout }))
    },
    lead(name, work, options?: LeaseOptions) {
      const led = lead(name, work, options).catch((error: unknown) => {
        // Background work may never be awaited, so closing the store must not cause an unhandled rejection.
        if (isClosing() && error instanceof HearsayError && error.code === 'ERR_CLOSED') led.catch(() => {})
        throw error
      })
      return led
    },
    stopWork: open.stopWork,
    refuseLeases: open.refuseLeases,
    leaseActivity: open.leaseActivity,
    closeLeases: open.closeLeases,
  }
}

/** Requests automatic voters, one request at a time, and warns once if that fails. */
function requestingVoters(source: LeaseSource, name: string): OnNoVoters {
  let isAsking = false
  /** Why the latest request has failed. */
  let failure: HearsayError | undefined
  const request = async (refusal: HearsayError): Promise<void> => {
    if (isAsking) return
    isAsking = true
    try {
      await source.requestVoters(name)
    } catch (error) {
      const { code, message } = error as HearsayError
      if (code === 'ERR_CLOSED') return
      const isExplained = code === 'ERR_NO_VOTERS' || code === 'ERR_NO_MAJORITY'
      const reason = isExplained ? message : refusal.message
      if (failure === undefined) warn(`lead: the lease ${name} must wait, because ${reason}`)
      failure = new HearsayError(isExplained ? code : 'ERR_NO_MAJORITY', reason)
    } finally {
      isAsking = false
    }
  }
  return (refusal) => {
    void request(refusal)
    return failure ?? new HearsayError('ERR_NO_MAJORITY', 'the cluster has no voters yet, and is trying to select them')
  }
}

/** Returns nothing if the lease was lost before the work was done. */
async function workUnder<V, T>(
  lease: HeldLease<V>,
  work: (lease: Lease<V>) => T | Promise<T>,
  open: OpenLeases<V>,
): Promise<{ readonly result: T } | undefined> {
  try {
    const returned = work(lease)
    // The caller may have only started timers, expecting to stay the leader as with other libraries.
    if (returned === undefined) warnOfReturn(lease.name)
    const result = await returned
    return lease.isKept || lease.isReleased ? { result } : undefined
  } catch (error) {
    if (open.phase !== 'open') warnIfTooLate(lease, error)
    if (lease.isHeld || lease.isReleased || !isEndOf(lease, error)) throw error
    return undefined
  } finally {
    await open.release(lease)
  }
}

/** Such an error causes no unhandled rejection, so a program that does not await `lead` would never learn of it. */
function warnIfTooLate({ name, signal }: Lease, error: unknown): void {
  const isTooLate = error instanceof HearsayError && TOO_LATE.includes(error.code)
  if (!isTooLate || error === signal.reason) return
  warn(
    `lead: the work for ${name} was cut short by close, and failed with ${error.code}; let it end when lease.signal aborts`,
  )
}

function warnOfReturn(name: string): void {
  if (hasWarned) return
  hasWarned = true
  warn(
    `lead: the function returned at once, so the lease ${name} is released; to keep it, let the function await lease.ended`,
  )
}

/** A slow reader skips intermediate holders. */
function holdersOf(
  source: LeaseSource,
  name: string,
  options: { readonly signal?: AbortSignal | undefined } | undefined,
  waiting: Set<(error: HearsayError) => void>,
): DisposableIterator<LeaseHolder> {
  let latest: LeaseHolder | undefined
  let failure: HearsayError | undefined
  let isOver = false
  let wake = (): void => {}
  const fail = (error: HearsayError): void => {
    failure = error
    wake()
  }
  const end = (): void => {
    isOver = true
    wake()
  }
  const holders = async function* (): AsyncGenerator<LeaseHolder, undefined> {
    checkCall(ELECTION_CALLS.watchLease, options)
    checkName(name)
    const handle = source.watch(name, (event) => {
      if (event instanceof HearsayError) fail(event)
      else if (event.kind === 'leader') {
        latest = { node: event.holder, token: event.token }
        wake()
      }
    })
    const cancelAbort = onAbort(options?.signal, (aborted) => fail(abortedError(aborted, false)))
    waiting.add(end)
    try {
      while (!isOver) {
        if (failure !== undefined) await failedCall(failure)
        const news = latest
        latest = undefined
        if (news !== undefined) yield news
        else
          await new Promise<void>((resolve) => {
            wake = resolve
          })
      }
    } finally {
      waiting.delete(end)
      cancelAbort()
      void handle.resign()
    }
    return undefined
  }
  const iterator = holders()
  const stop = (): Promise<IteratorResult<LeaseHolder>> => {
    end()
    return iterator.return(undefined)
  }
  return {
    next: () => iterator.next(),
    return: stop,
    [Symbol.asyncDispose]: async () => void (await stop()),
    [Symbol.asyncIterator]() {
      return this
    },
  }
}

function checkName(name: unknown): void {
  if (!isKey(name) || name.length > NAME_CHARS_MAX)
    throw invalidArgument(`the name of a lease is a text of 1 to ${NAME_CHARS_MAX} characters`)
}

/** Whether the error only reports the abort or the lost lease. Then the work has not failed. */
function isEndOf({ signal }: Lease, error: unknown): boolean {
  if (!signal.aborted) return false
  if (error instanceof HearsayError) return ENDS.includes(error.code) || error === signal.reason
  return error === signal.reason || (error as Error | undefined)?.name === 'AbortError'
}

/** `noVoters` is the fallback for the option `onNoVoters`. With neither, the call fails if the cluster has no voters. */
function acquireLease<V>(
  source: LeaseSource,
  codec: Codec<V>,
  name: string,
  options: LeaseOptions | undefined,
  waiting: Set<(error: HearsayError) => void>,
  noVoters: OnNoVoters | undefined,
): Promise<HeldLease<V>> {
  return new Promise((resolve) => {
    const { timeout = Number.POSITIVE_INFINITY, signal, onNoVoters } = checkCall(ELECTION_CALLS.acquire, options) ?? {}
    const { leaseMs: duration = LEASE_MS_DEFAULT } = options ?? {}
    const leaseMs = wholeMs(duration)
    checkName(name)
    if (!isWhole(leaseMs, LEASE_MS_MIN, LEASE_MS_MAX))
      throw invalidArgument(`leaseMs must be a number from ${LEASE_MS_MIN} to ${LEASE_MS_MAX}`)
    if (onNoVoters !== undefined && typeof onNoVoters !== 'function')
      throw invalidArgument('onNoVoters must be a function')
    const isTry = timeout === 0
    let lease: HeldLease<V> | undefined
    /** The latest reason to wait. */
    let news: Waiting | undefined
    let isOver = false
    const hear: LeaseListener = inCallerContext((event) => {
      if (lease !== undefined) lease.hear(event)
      else if (event instanceof HearsayError) {
        const waitsForVoters = onNoVoters !== undefined || noVoters !== undefined
        if (event.code !== 'ERR_NO_VOTERS' || !waitsForVoters || isOver) return fail(event)
        // The node refuses only after a wait of its own, so this is no busy loop.
        handle = source.compete(name, leaseMs, hear)
        const isFirst = news === undefined
        news = event
        if (onNoVoters === undefined) news = noVoters?.(event)
        else if (isFirst) onNoVoters(event)
      } else if (event.kind === 'waiting') {
        news = event
        if (isTry && event.isTaken === true) fail(lateError(name, timeout, news))
      } else if (event.kind === 'held' && !isOver) {
        end()
        lease = new HeldLease(source, codec, name, handle, event)
        resolve(lease)
      }
    })
    let handle = source.compete(name, leaseMs, hear)
    const fail = (error: HearsayError): void => {
      end()
      void handle.resign()
      resolve(failedCall(error))
    }
    let triesLeft = isTry ? TRIES_MAX : 1
    const late = (): void => {
      triesLeft--
      const isAnswered = news instanceof HearsayError || news?.isKept === true
      const mayTryAgain = triesLeft > 0 && !isAnswered
      if (mayTryAgain && handle.seekQuorum?.() === true) cancelTimer = source.timers.after(TRY_MS, late)
      else fail(handle.trouble ?? lateError(name, timeout, news))
    }
    const waitMs = isTry ? TRY_MS : timeout
    let cancelTimer = waitMs > TIMEOUT_MS_MAX ? (): void => {} : new Deadline(source, waitMs).watch(source.timers, late)
    const cancelAbort = onAbort(signal, (aborted) => fail(abortedError(aborted, false)))
    waiting.add(fail)
    const end = (): void => {
      isOver = true
      waiting.delete(fail)
      cancelTimer()
      cancelAbort()
    }
  })
}

type Waiting = HearsayError | Extract<LeaseEvent, { readonly kind: 'waiting' }>

function lateError(name: string, timeoutMs: number, news: Waiting | undefined): HearsayError {
  if (news instanceof HearsayError) return news
  const isTry = timeoutMs === 0
  const within = `within ${isTry ? TRY_MS : timeoutMs} ms`
  const busy = (now: string, later: string): HearsayError =>
    new HearsayError('ERR_LEASE_HELD', isTry ? now : `${now}${later} ${within}`)
  if (news?.holder !== undefined) return busy(`${news.holder} holds ${name}`, ', and did not release it')
  if (news?.isKept) return busy(`a former holder may still count on ${name}`, ': it was not free')
  const reason = news?.reason === undefined ? '' : `; ${news.reason}`
  return new HearsayError('ERR_NO_MAJORITY', `too few voters answered ${within}${reason}`)
}
