/**
 * Makes read-modify-write commands on one string atomic across the cluster: `GETDEL` and similar commands, and
 * transactions that contain one or use `WATCH`. They run on a draft of the key, possibly several times, and the client
 * receives the replies of the attempt that the voters confirmed.
 */

import { AGREED_READ, mayWrite, notAllowed } from '../access/rights.ts'
import { invariant } from '../core/errors.ts'
import type { LiveEntry } from '../core/model/entry.ts'
import { readAgreed, type Step } from './agreed-steps.ts'
import { incrementedKey, isCreation, writesZero } from './counter-start.ts'
import { Draft } from './draft.ts'
import { agreeInNextRound } from './key-rounds.ts'
import type { Reply } from './reply-writer.ts'
import type { Args } from './request-parser.ts'
import { ALLOWED_LOCALLY, RespError } from './resp-error.ts'
import type { CommandDefinition, Queued, RespSession } from './resp-session.ts'
import { isSameValue, type Watched } from './transaction.ts'
import { keyArgsOf } from './transaction-plan.ts'
import { unpooledCopy } from './unpooled.ts'

/** Commands whose write or reply depends on the value that they find. */
const CONDITIONAL = ['getset', 'getdel', 'append', 'setrange', 'delex', 'delifeq', 'msetnx']
const CONDITIONAL_OPTION = /^(get|ifeq|ifne)$/i
/** The commands that can run on a draft. */
const DRAFTABLE: ReadonlySet<string> = new Set([
  ...CONDITIONAL,
  ...['get', 'mget', 'exists', 'touch', 'strlen', 'getrange', 'substr', 'type'],
  ...['set', 'setnx', 'setex', 'psetex', 'mset', 'del', 'unlink'],
  ...['incr', 'decr', 'incrby', 'decrby', 'incrbyfloat'],
  ...['ttl', 'pttl', 'expiretime', 'pexpiretime', 'expire', 'pexpire', 'expireat', 'pexpireat', 'persist', 'getex'],
  ...['ping', 'echo', 'unwatch'],
])
const ONE_KEY_ONLY = 'nodes agree on each key by itself'
/** This has the effect that `respAllow: local` would have on the command, and leaves locks safe. */
const USE_MULTI = 'Instead, send GET and then DEL or SET in one MULTI, which is atomic on this node only'

/** Whether the command needs the voters in order to be atomic. */
function isConditional(command: Queued): boolean {
  return CONDITIONAL.includes(command.name) || hasConditionalOption(command) || isCreation(command.args)
}

function hasConditionalOption({ name, args }: Queued): boolean {
  return name === 'set' && args.slice(3).some((option) => CONDITIONAL_OPTION.test(String(option)))
}

/** Runs a command that reads and writes the string at its first argument. Later commands of the client wait. */
export function runAtomically(session: RespSession, given: Args, run: CommandDefinition['run']): void {
  const found = session.draft === undefined ? session.keys.find(given[1] as Buffer) : undefined
  if (found !== undefined) session.awaitRoom(session.shared.api.reads.valueBytes(found))
  if (session.draft !== undefined || session.shared.options.allowsLocal) {
    run(session, given)
    return
  }
  invariant(!session.isExecuting, 'a transaction that needs the voters runs on a draft')
  // Copy the arguments, which are views of the socket's read buffer.
  const args = given.map(unpooledCopy)
  const key = session.keys.keyOf(args[1] as Buffer)
  agreeInNextRound(session, key, (held) => {
    const step = onDraft(session, key, held, () => run(session, args))
    // Checked after the command, so that a hash, set or sorted set gets the command's own `WRONGTYPE` error.
    mustBePlain(session, key, `ERR ${String(args[0]).toUpperCase()}`, USE_MULTI)
    return step
  })
}

/** `WATCH`. It performs an agreed read, so that later commands see every agreed write of the key. */
export function watch(session: RespSession, args: Args): void {
  const { transaction, keys, shared } = session
  if (transaction.isOpen) throw new RespError('ERR WATCH inside MULTI is not allowed')
  const named = new Set(args.flatMap((arg) => keys.find(arg) ?? []))
  const added = [...named].filter((key) => !transaction.watched.has(key))
  const [key] = added
  if (shared.options.allowsLocal || key === undefined) {
    for (const one of added) transaction.watch(one, keys.readKey(one))
    session.writer.simple('OK')
    return
  }
  // Assume failure until the read succeeds: a pipelining client sends its transaction before it sees an error from
  // here.
  const hadFailed = transaction.hasFailedWatch
  transaction.hasFailedWatch = true
  if (transaction.watched.size + added.length > 1)
    throw new RespError(`ERR WATCH of several keys is refused: ${ONE_KEY_ONLY}. ${ALLOWED_LOCALLY}`)
  if (!mayWrite(session.rights, key)) throw notAllowed(AGREED_READ)
  mustBePlain(session, key, 'ERR WATCH', ALLOWED_LOCALLY)
  readAgreed(session, key, (entry) => {
    transaction.watch(key, entry)
    transaction.hasFailedWatch = hadFailed
  })
}

/** `EXEC`. A transaction without `WATCH` and without a conditional command needs no other node. */
export function execute(session: RespSession): void {
  const { transaction, shared, keys } = session
  const { commands, watched } = transaction.end()
  const queued = commands.map((args) => session.toQueued(args))
  const incremented = new Set(commands.map(incrementedKey))
  const startsCounter = (one: Queued): boolean =>
    writesZero(one.args) && isCreation(one.args) && !hasConditionalOption(one) && incremented.has(String(one.args[1]))
  const needsVoters = watched.size > 0 || queued.some((one) => isConditional(one) && !startsCounter(one))
  if (needsVoters && !shared.options.allowsLocal) executeAtomically(session, queued, watched)
  else if ([...watched].some(([key, entry]) => !isSameValue(keys.readKey(key), entry))) replyAborted(session.writer)
  else session.executeHere(queued, incremented)
}

/** The transaction has at most one watched key. */
function executeAtomically(session: RespSession, commands: readonly Queued[], watched: Watched): void {
  const key = onlyKeyOf(session, commands, watched)
  for (const { name } of commands) session.shared.counts.of(name).calls++
  agreeInNextRound(session, key, (held) => {
    if (watched.has(key) && !isSameValue(held, watched.get(key))) return { isRejected: true, reply: replyAborted }
    mustBePlain(session, key, 'EXECABORT this transaction', ALLOWED_LOCALLY)
    return onDraft(session, key, held, () => {
      session.writer.array(commands.length)
      for (const command of commands) session.runOnDraft(command)
    })
  })
}

const replyAborted: Reply = (writer) => writer.nullArray()

function onDraft(session: RespSession, key: string, held: LiveEntry | undefined, run: () => void): Step {
  const replies = session.memory.beginItems()
  replies.version = session.writer.version
  const draft = new Draft(key, held, session.shared.api.reads.nowMs(), replies)
  session.draft = draft
  try {
    run()
  } finally {
    session.draft = undefined
  }
  return { change: draft.change, reply: (writer) => writer.append(replies) }
}

/** Returns the only key of a transaction. Throws unless all its commands can run on a draft of that key. */
function onlyKeyOf({ keys }: RespSession, commands: readonly Queued[], watched: Watched): string {
  const cause = watched.size > 0 ? 'WATCH' : commands.find(isConditional)?.name.toUpperCase()
  const refusal = (reason: string): RespError =>
    new RespError(`EXECABORT this transaction is refused: its ${cause} needs the voters, ${reason}. ${ALLOWED_LOCALLY}`)
  const used = new Set(watched.keys())
  for (const command of commands) {
    if (!DRAFTABLE.has(command.name))
      throw refusal(`so it takes only commands for strings, and no ${command.name.toUpperCase()}`)
    for (const arg of keyArgsOf(command)) used.add(keys.keyOf(arg))
  }
  const [key] = used
  if (key === undefined || used.size > 1) throw refusal(`and ${ONE_KEY_ONLY}, so all its commands must use one key`)
  return key
}

/** Throws if the key contains a merged value. The error message begins with `subject` and ends with `advice`. */
function mustBePlain({ shared }: RespSession, key: string, subject: string, advice: string): void {
  const { reads } = shared.api
  // A counter is stored as the element with the empty name.
  if (reads.type(key) === 'plain' && typeof reads.element(key, '') !== 'number') return
  const reason = 'the key holds a counter, a hash, a set or a sorted set, which nodes merge without agreeing'
  throw new RespError(`${subject} is refused: ${reason}. ${advice}`)
}
