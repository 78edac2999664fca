/**
 * Runs a command that reads one key and then may write it, as one step of the whole cluster: `SET NX`, the scripts of
 * locks, and drafts. The write is an agreed write, on the condition that the key still has the version that the command has read.
 * A reply without a write rests on an agreed read, unless it only turns a client away from a key that is taken.
 */

import type { HearsayError } from '../core/errors.ts'
import { type Entry, isSameWrite, type LiveEntry, type Version, valueVersionOf } from '../core/model/entry.ts'
import type { Change, Delete, Put, WriteRequestOptions } from '../core/model/write-request.ts'
import type { WriteDone } from '../host/host-api.ts'
import { failure, type Reply } from './reply-writer.ts'
import { errorText, RespError } from './resp-error.ts'
import type { RespSession } from './resp-session.ts'
import type { RespShared } from './resp-shared.ts'

/** A command waits so long for the voters, ms. A voter that has just started grants nothing for up to 3 s. */
const WAIT_MS = 4_000
/** The same while the cluster has no voters. It names them when its youngest member has run for about 5 s. */
const NAMING_WAIT_MS = 8_000
/** No command gives up before the node has run so long, ms. A new cluster may need 6 s to name its voters. */
const START_MS = 10_000

export interface Decision {
  readonly change?: Put | Delete | undefined
  /** The reply says that another client came first. That harms nobody, so the value that this node shows is enough. */
  readonly isTaken?: boolean | undefined
}

export interface Step extends Decision {
  readonly reply: Reply
}

interface Settling<D extends Decision> {
  /** Gets the value of the key, and may run several times. */
  decide(held: LiveEntry | undefined): D
  write(changes: readonly Change[], done: WriteDone, options: WriteRequestOptions): void
  confirmed(decision: D): void
  failed(reply: Reply): void
}

/** `decide` gets the value of the key, and may run several times. Later commands of the client wait. */
export function agreeOn(session: RespSession, key: string, decide: (held: LiveEntry | undefined) => Step): void {
  const { keys, shared } = session
  keys.mustWrite(key)
  const held = keys.readKey(key)
  // A wrong argument throws here, before the command blocks.
  const first = decide(held)
  // With `allowsLocal` the operator says that all users of the keys talk to this node. A draft is agreed on as a whole.
  const decidesAlone = shared.options.allowsLocal || session.draft !== undefined
  if (decidesAlone || (first.isTaken === true && !session.isExecuting)) {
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

/** Decides, beginning with the entry that this node shows, until the voters confirm a decision. */
export function settle<D extends Decision>(
  shared: RespShared,
  key: string,
  shown: Entry | undefined,
  { decide, write, confirmed, failed }: Settling<D>,
): void {
  const { api } = shared
  const leftMs = beginWait(shared)

  /** Goes on with an entry. `source`: an agreed read has found it, or this node shows it, perhaps after a failed call. */
  const attempt = (entry: Entry | undefined, source: 'agreed' | 'shown' | HearsayError): void => {
    const live = entry?.kind === 'live' ? entry : undefined
    const ifVersion = versionOf(live)
    const retry = (error: HearsayError): void => {
      const arrived = api.reads.get(key)
      const isOvertaken = error.code === 'ERR_VERSION_CHANGED' && !isSameWrite(versionOf(arrived), ifVersion)
      if (isOvertaken) attempt(arrived, 'shown')
      // If a merged value has arrived, on which nodes do not agree, the key is taken all the same.
      else if (error.code === 'ERR_VERSION_CHANGED' || error.code === 'ERR_INVALID_ARGUMENT') attempt(arrived, error)
      else failed(refusal(error))
    }
    try {
      const decision = decide(live)
      const { change, isTaken } = decision
      if (isTaken === true || (change === undefined && source === 'agreed')) confirmed(decision)
      else if (typeof source === 'object' && source.code !== 'ERR_VERSION_CHANGED') failed(refusal(source))
      else if (leftMs() <= 0) throw new RespError('NOREPLICAS the key changes too often; nothing was written')
      else if (change === undefined || typeof source === 'object')
        api.readAgreed(key, leftMs(), (error, found) => (error === undefined ? attempt(found, 'agreed') : retry(error)))
      else
        write(
          [{ ...change, ifVersion }],
          (error) => (error === undefined ? confirmed(decision) : retry(error)),
          // Many holders free their lock by a plain `DEL`, which their rivals must not undo.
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

/** Returns a function that tells how long the command may still wait for the voters, ms. */
function beginWait({ api, clock, startedMs }: RespShared): () => number {
  const waitMs = api.hasVoters ? WAIT_MS : NAMING_WAIT_MS
  const untilMs = Math.max(clock.monoMs() + waitMs, startedMs + START_MS)
  return () => Math.ceil(untilMs - clock.monoMs())
}

function refusal(error: HearsayError): Reply {
  const effect = error.maybeApplied ? 'the key may have been written' : 'nothing was written'
  return failure(new RespError(`${errorText(error)}; ${effect}`, { cause: error }))
}
