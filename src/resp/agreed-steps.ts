/**
 * Runs a read-modify-write of one key atomically across the cluster, for `SET NX`, lock scripts and drafts. The write
 * is an agreed compare-and-set on the version that the command read. A command that writes nothing confirms its result
 * with an agreed read, unless it merely rejects the client because another one came first.
 */

import type { HearsayError } from '../core/errors.ts'
import { type Entry, isSameWrite, type LiveEntry, type Version, valueVersionOf } from '../core/model/entry.ts'
import type { Change, Delete, Put, WriteRequestOptions } from '../core/model/write-request.ts'
import type { WriteDone } from '../host/host-api.ts'
import { failure, type Reply } from './reply-writer.ts'
import { errorText, RespError } from './resp-error.ts'
import type { RespSession } from './resp-session.ts'
import type { RespShared } from './resp-shared.ts'

/** How long a command waits for a quorum. A voter that has just started grants nothing for up to 3 s. */
const WAIT_MS = 4_000
/** How long it waits if the cluster has no voters yet. They are chosen once the newest member has run for about 5 s. */
const NAMING_WAIT_MS = 8_000
/** No command times out until the node has run for this long. A new cluster may need 6 s to choose its voters. */
const START_MS = 10_000

export interface Decision {
  readonly change?: Put | Delete | undefined
  /**
   * The command is rejected because another client came first. A rejection writes and grants nothing, so it needs no
   * quorum.
   */
  readonly isRejected?: boolean | undefined
}

export interface Step extends Decision {
  readonly reply: Reply
}

interface Settling<D extends Decision> {
  /** Receives the value of the key, and may run several times. */
  decide(held: LiveEntry | undefined): D
  write(changes: readonly Change[], done: WriteDone, options: WriteRequestOptions): void
  confirmed(decision: D): void
  failed(reply: Reply): void
}

/**
 * Runs one atomic step, and blocks the client until it ends. `decide` receives the value of the key, and may run
 * several times.
 */
export function agreeOn(session: RespSession, key: string, decide: (held: LiveEntry | undefined) => Step): void {
  const { keys, shared } = session
  keys.mustWrite(key)
  const held = keys.readKey(key)
  // An invalid argument throws here, before the command blocks.
  const first = decide(held)
  if (first.isRejected === true) session.refreshIfStale(key)
  // With `allowsLocal`, the operator promises that all clients of these keys use this node. A draft is agreed on later,
  // as a whole.
  const decidesAlone = shared.options.allowsLocal || session.draft !== undefined
  if (decidesAlone || (first.isRejected === true && !session.isExecuting)) {
    if (first.change === undefined) first.reply(session.writer)
    else session.write([first.change], first.reply)
    return
  }
  if (session.isExecuting)
    throw new RespError('ERR a lock inside MULTI is refused: other nodes must answer first. Send it before MULTI')
  const end = session.block()
  settle(shared, key, held, {
    decide,
    write: (changes, done, options) => keys.write(changes, done, options),
    confirmed: ({ reply }) => end(reply),
    failed: end,
  })
}

/**
 * Retries `decide`, starting from the local entry `shown`, until the voters confirm a decision or the command times
 * out.
 */
export function settle<D extends Decision>(
  shared: RespShared,
  key: string,
  shown: Entry | undefined,
  { decide, write, confirmed, failed }: Settling<D>,
): void {
  const { api } = shared
  const leftMs = beginWait(shared)

  /**
   * Makes one attempt based on `entry`. `source` is `agreed` if the entry comes from an agreed read. For a local entry
   * it is `shown`, or the error of the previous attempt.
   */
  const attempt = (entry: Entry | undefined, source: 'agreed' | 'shown' | HearsayError): void => {
    const live = entry?.kind === 'live' ? entry : undefined
    const ifVersion = versionOf(live)
    const retry = (error: HearsayError): void => {
      const arrived = api.reads.get(key)
      const isOvertaken = error.code === 'ERR_VERSION_CHANGED' && !isSameWrite(versionOf(arrived), ifVersion)
      if (isOvertaken) attempt(arrived, 'shown')
      // An agreed call is invalid if a merged value has arrived meanwhile, but the command may still report that the
      // key exists.
      else if (error.code === 'ERR_VERSION_CHANGED' || error.code === 'ERR_INVALID_ARGUMENT') attempt(arrived, error)
      else failed(refusal(error))
    }
    try {
      const decision = decide(live)
      const { change, isRejected } = decision
      if (isRejected === true || (change === undefined && source === 'agreed')) confirmed(decision)
      else if (typeof source === 'object' && source.code !== 'ERR_VERSION_CHANGED') failed(refusal(source))
      else if (leftMs() <= 0) throw new RespError('NOREPLICAS the key changes too often; nothing was written')
      else if (change === undefined || typeof source === 'object')
        api.readAgreed(key, leftMs(), (error, found) => (error === undefined ? attempt(found, 'agreed') : retry(error)))
      else
        write(
          [{ ...change, ifVersion }],
          (error) => (error === undefined ? confirmed(decision) : retry(error)),
          // Many holders release their lock with a plain `DEL`, which a competing attempt must not undo.
          { agree: true, failsEarly: true, withinMs: leftMs() },
        )
    } catch (error) {
      failed(failure(error))
    }
  }

  attempt(shown, 'shown')
}

function versionOf(entry: Entry | undefined): Version | null {
  return entry?.kind === 'live' ? valueVersionOf(entry) : null
}

/** Passes the value that an agreed read finds to `found`, and replies `OK`. Later commands of the client wait. */
export function readAgreed(session: RespSession, key: string, found: (held: LiveEntry | undefined) => void): void {
  const end = session.block()
  session.shared.api.readAgreed(key, beginWait(session.shared)(), (error, entry) => {
    if (error === undefined) found(entry?.kind === 'live' ? entry : undefined)
    end(error === undefined ? (writer) => writer.simple('OK') : failure(error))
  })
}

/** Starts the command's timeout, and returns a function that gives the remaining time in ms. */
function beginWait({ api, clock, startedMs }: RespShared): () => number {
  const waitMs = api.hasVoters ? WAIT_MS : NAMING_WAIT_MS
  const untilMs = Math.max(clock.monoMs() + waitMs, startedMs + START_MS)
  return () => Math.ceil(untilMs - clock.monoMs())
}

function refusal(error: HearsayError): Reply {
  const effect = error.maybeApplied ? 'the key may have been written' : 'nothing was written'
  return failure(new RespError(`${errorText(error)}; ${effect}`, { cause: error }))
}
