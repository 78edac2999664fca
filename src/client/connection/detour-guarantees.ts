/**
 * Preserves read-your-writes and monotonic reads while a client uses two nodes: its home node for plain calls, and
 * another one for agreed calls (see `quorum-route.ts`). In a partition, each lacks what the client has done at the other.
 * Only calls on the affected keys wait or fail with `ERR_BEHIND`.
 *
 * The client remembers the keys of its redirected calls. It need not remember those of its plain calls, which would
 * slow them all down: the home node has everything that it has seen, and is asked when necessary.
 */

import { HearsayError } from '../../core/errors.ts'
import { CausalContext } from '../../core/model/causal-context.ts'
import { compareVersions, type Entry, type Version } from '../../core/model/entry.ts'
import type { KeyRange } from '../../core/model/key-range.ts'
import type { VectorEntries } from '../../core/model/version-vector.ts'
import type { Change } from '../../core/model/write-request.ts'
import { WITHIN_MS_MAX } from '../../wire/encoding/limits.ts'
import { abortedError, type CallOptions, onAbort, TIMEOUT_MS_MAX, timeoutError } from '../calls/call-options.ts'
import { remainingOptions } from '../calls/deadline.ts'
import { asInternalRead } from '../calls/internal-read.ts'
import type { WriteDone } from '../store/byte-store.ts'
import { CANNOT_CATCH_UP, COVER_MS } from '../store/watch-resume.ts'
import { KeysAhead } from './keys-ahead.ts'
import type { CallsOptions, PendingCalls } from './pending-calls.ts'
import type { SessionGuarantees } from './session-guarantees.ts'

/** The share of its timeout for which an agreed call waits until the other node has caught up. */
const COVER_SHARE = 1 / 3

interface HomeParts extends CallsOptions {
  readonly calls: PendingCalls
  readonly session: SessionGuarantees
}

export class DetourGuarantees {
  readonly keysAhead: KeysAhead = new KeysAhead()
  readonly #home: HomeParts
  /** For each key with waiting calls: resolves when the last of them has had its turn. */
  readonly #turns = new Map<string, Promise<void>>()

  constructor(home: HomeParts) {
    this.#home = home
  }

  /** Extends the wait of a redirected call until the earlier calls on its keys have been sent or have failed. */
  inOrder(
    keys: readonly string[],
    wait: Promise<unknown>,
    { signal, timeout = this.#home.timeoutMs }: CallOptions,
  ): Promise<void> {
    return new Promise((resolve, reject) => {
      // The wait has the same timeout, and its error says more.
      const late = (): unknown => wait.then(() => reject(timeoutError(timeout, false)), reject)
      const cancel = this.#home.timers.after(Math.min(timeout, TIMEOUT_MS_MAX), late)
      const release = onAbort(signal, (aborted) => reject(abortedError(aborted, false)))
      wait.catch(reject)
      const turn = Promise.allSettled([...keys.map((key) => this.#turns.get(key)), wait]).then(() => {
        for (const key of keys) if (this.#turns.get(key) === turn) this.#turns.delete(key)
        cancel()
        release()
        resolve()
      })
      for (const key of keys) this.#turns.set(key, turn)
    })
  }

  /** Before an unconditional write: a `cover` advances the clock of the node, so the write replaces the client's earlier ones. */
  async orderAfterSession(detour: PendingCalls, options: CallOptions): Promise<void> {
    await covers(detour, this.#home.session.seen, 0, options)
  }

  /** Before a read or a conditional write: throws `ERR_BEHIND` if it could find an older version than the client has seen. */
  async catchUpDetour(detour: PendingCalls, key: string, kind: 'read' | 'write', options: CallOptions): Promise<void> {
    const { calls, session, clock, timeoutMs } = this.#home
    const startedMs = clock.monoMs()
    const remaining = (): CallOptions => remainingOptions(this.#home, options, startedMs)
    const isSessionComplete = !session.hasMissing && !calls.hasPlainWrites
    if (isSessionComplete && (await covers(detour, session.seen, 0, options))) return
    // Writes that a failover has lost are reported once, and only to a read of the program.
    const bounds = kind === 'read' ? remaining() : asInternalRead(remaining())
    const { entry: own } = await calls.ask({ kind: 'get', key, wantValue: false }, 'entry', bounds)
    if (own === undefined || isAtLeast(this.keysAhead.versionOf(key), own)) return
    const withinMs = Math.min(COVER_MS, (options.timeout ?? timeoutMs) * COVER_SHARE)
    if (await covers(detour, [[own.origin, own.time]], withinMs, remaining())) return
    // The voters may have a newer write. They also override an interrupted agreed write, unless they have forgotten it
    // in a restart. Such a write may still take effect, so the call is then refused as after a plain write.
    const question = { kind: 'getAgreed', key, wantValue: false, withinMs: WITHIN_MS_MAX } as const
    const { entry: agreed } = await detour.ask(question, 'entry', remaining())
    this.noteAgreed(detour, key, agreed)
    const areBothAbsent = own.kind !== 'live' && agreed?.kind !== 'live'
    if (isAtLeast(agreed, own) || areBothAbsent) return
    const why = `the nodes with a quorum lack a write of ${key} that this client's node has; retry when the partition has healed`
    throw new HearsayError('ERR_BEHIND', why)
  }

  /** The node that has answered an agreed call has the newest version of the key. */
  noteAgreed(answering: PendingCalls, key: string, version: Version | undefined): void {
    const { calls, session } = this.#home
    if (answering === calls) this.keysAhead.forget(key)
    if (answering === calls || version === undefined) return
    const { time, origin } = version
    this.keysAhead.note(key, version)
    session.note(version)
    // The home node must advance its clock before the client's next plain write. After a reconnect, the session asks it.
    if (calls.trouble !== undefined) return
    const reached = (): void => this.keysAhead.reached(key, { time, origin })
    calls.ask({ kind: 'cover', seen: [[origin, time]], withinMs: 0 }, 'done', undefined).then(reached, () => {})
  }

  /** Wraps the callback of a plain write. Once that has replaced a key, the home node is no longer behind for it. */
  notingPlainWrite<T>(changes: readonly Change[], done: WriteDone<T>): WriteDone<T> {
    const replaced = changes.filter(({ kind }) => kind === 'put' || kind === 'delete').map(({ key }) => key)
    return (error, written, ticket) => {
      if (written !== undefined) for (const key of replaced) this.keysAhead.reached(key, written.version)
      done(error, written, ticket)
    }
  }

  /** Whether this entry from the home node is at least as new as the version seen on a detour. */
  isRecent(key: string, shown: Entry | undefined): boolean {
    const known = this.keysAhead.versionOf(key)
    return known === undefined || isAtLeast(shown, known)
  }

  /**
   * Waits until the home node has what the client has seen of this range, or fails with `ERR_BEHIND`. Returns nothing
   * if there is no need to wait.
   */
  catchUpRange(range: KeyRange, options: CallOptions): Promise<void> | undefined {
    return this.keysAhead.isEmpty ? undefined : this.#catchUpHome(this.keysAhead.versionsIn(range), options)
  }

  /** The same for the elements of a merged value, which an agreed call may have replaced. */
  catchUpValue(key: string, options: CallOptions): Promise<void> | undefined {
    if (this.keysAhead.isEmpty) return undefined
    const known = this.keysAhead.versionOf(key)
    return known === undefined ? this.catchUpKeys([key], options) : this.#catchUpHome([known], options)
  }

  /** The same for single keys, but only for those that `isRecent` cannot judge. */
  catchUpKeys(keys: readonly string[], options: CallOptions): Promise<void> | undefined {
    return this.keysAhead.isEmpty ? undefined : this.#catchUpHome(this.keysAhead.overflowOf(keys), options)
  }

  #catchUpHome(versions: readonly Version[], options: CallOptions): Promise<void> | undefined {
    const { calls, session } = this.#home
    const needed = new CausalContext()
    // The session reports the writes that a failover has lost. They may never return.
    for (const version of versions) if (session.expects(version)) needed.note(version)
    if (needed.isEmpty) return undefined
    return covers(calls, needed.toEntries(), COVER_MS, options).then((isCovered) => {
      const why =
        "this client's node lacks agreed writes that the client has seen at another node; retry when the partition has healed"
      if (!isCovered) throw new HearsayError('ERR_BEHIND', why)
      this.keysAhead.covered(needed)
    })
  }
}

/** Whether the node has these writes, or receives them in time. */
async function covers(
  calls: PendingCalls,
  seen: VectorEntries,
  withinMs: number,
  options: CallOptions,
): Promise<boolean> {
  if (seen.length === 0) return true
  try {
    await calls.ask({ kind: 'cover', seen, withinMs }, 'done', options)
    return true
  } catch (error) {
    if (error instanceof HearsayError && CANNOT_CATCH_UP.includes(error.code)) return false
    throw error
  }
}

function isAtLeast(version: Version | undefined, least: Version): boolean {
  return version !== undefined && compareVersions(version, least) >= 0
}
