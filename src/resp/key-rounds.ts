/**
 * Serializes this node's atomic commands on each key, because if they competed, all but one would fail and retry.
 * Commands that arrive during a round of agreement are queued. In the next round they run in order on one draft, and
 * share its agreed write. Each client has at most one queued command.
 */

import type { LiveEntry } from '../core/model/entry.ts'
import { changeSize } from '../core/model/write-request.ts'
import { type Decision, type Step, settle } from './agreed-steps.ts'
import { Draft } from './draft.ts'
import { failure, type Reply } from './reply-writer.ts'
import type { RespSession } from './resp-session.ts'
import type { RespShared } from './resp-shared.ts'

/** Each command may copy the value, so a round ends once its commands have seen this much. The rest get the next one. */
const ROUND_BYTES_MAX = 4 * 1024 * 1024

type Decide = (held: LiveEntry | undefined) => Step

interface Waiting {
  readonly decide: Decide
  /** The name of the client's token, if the history records the key. Only commands of one name share a write. */
  readonly by: string | undefined
  end(reply: Reply): void
}

/** For each port and each key with a round in progress, the commands queued for the next round. */
const nextRounds = new WeakMap<RespShared, Map<string, Waiting[]>>()

/**
 * Queues a command for the key's next round, and blocks the client until it ends. `decide` receives the value of the
 * key, and may run several times.
 */
export function agreeInNextRound(session: RespSession, key: string, decide: Decide): void {
  const { keys, shared } = session
  keys.mustWrite(key)
  // An invalid argument throws here, before the command blocks.
  const first = decide(keys.readKey(key))
  if (first.isRejected === true) {
    first.reply(session.writer)
    return
  }
  const byKey = nextRounds.getOrInsertComputed(shared, () => new Map<string, Waiting[]>())
  const next = byKey.get(key)
  const by = shared.api.reads.isRecorded(key) ? session.rights.name : undefined
  if (next === undefined) {
    // The round will build the same reply and change again, so they are charged from now on.
    const end = session.block(first.change && changeSize(first.change))
    runRound(shared, byKey, key, [{ decide, by, end }])
  } else {
    session.memory.dropItems()
    next.push({ decide, by, end: session.block() })
  }
}

function runRound(shared: RespShared, byKey: Map<string, Waiting[]>, key: string, commands: readonly Waiting[]): void {
  const next: Waiting[] = []
  byKey.set(key, next)
  const end = (replies: readonly Reply[]): void => {
    for (const [index, reply] of replies.entries()) commands[index]?.end(reply)
    next.unshift(...commands.slice(replies.length))
    if (next.length === 0) byKey.delete(key)
    else runRound(shared, byKey, key, next)
  }
  // Deferred, because `end` runs further commands, which must not be nested in the command that started this round.
  shared.timers.afterTurn(() =>
    settle(shared, key, shared.api.reads.get(key), {
      decide: (held) => decideAll(commands, new Draft(key, held, shared.api.reads.nowMs())),
      write: (changes, done, options) => shared.notices.write(changes, done, { ...options, by: commands[0]?.by }),
      confirmed: ({ replies }) => end(replies),
      failed: (reply) => end(commands.map(() => reply)),
    }),
  )
}

/** Returns the replies of as many commands as fit into the round. */
function decideAll(commands: readonly Waiting[], draft: Draft): Decision & { readonly replies: readonly Reply[] } {
  const steps: Step[] = []
  let bytes = 0
  for (const { decide, by } of commands) {
    if (bytes >= ROUND_BYTES_MAX || by !== commands[0]?.by) break
    bytes += draft.entry?.value.length ?? 0
    try {
      const step = decide(draft.entry)
      if (step.change !== undefined) draft.apply(step.change)
      steps.push(step)
    } catch (error) {
      steps.push({ reply: failure(error) })
    }
  }
  const isRejected = steps.every((step) => step.isRejected === true)
  return { change: draft.change, isRejected, replies: steps.map(({ reply }) => reply) }
}
