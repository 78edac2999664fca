/** `SET` with its options. */

import type { Change, Delete, Put } from '../../core/model/write-request.ts'
import { agreeOn } from '../agreed-steps.ts'
import type { ReplyWriter } from '../reply-writer.ts'
import type { Args } from '../request-parser.ts'
import { RespError, SYNTAX } from '../resp-error.ts'
import type { RespSession } from '../resp-session.ts'
import { COUNTER } from './counters.ts'
import { at, copyOf, optionAt } from './definition.ts'
import { isExpiryOption, ttlAt } from './expiry.ts'

interface Options {
  /** `undefined`: the value never expires, unless `keepsTtl`. */
  readonly ttlMs: number | undefined
  readonly keepsTtl: boolean
  /** Write only if the key has no value. */
  readonly isNew: boolean
  /** Write only if the node shows a value. */
  readonly isOld: boolean
  /** Reply with the former value. */
  readonly returnsOld: boolean
}

export function set(session: RespSession, args: Args): void {
  const { keys, shared, writer } = session
  if (args.length === 3) {
    session.writes.change({ kind: 'put', key: keys.keyOf(at(args, 1)), value: copyOf(at(args, 2)) })
    return
  }
  const nowMs = shared.clock.wallMs()
  const options = readOptions(args, nowMs)
  const { keepsTtl, isNew, isOld, returnsOld } = options
  if (returnsOld) session.mustAllowLocal('SET GET')
  const key = keys.keyOf(at(args, 1))
  const held = isNew || isOld || keepsTtl ? keys.read(at(args, 1)) : undefined
  const old = returnsOld ? keys.readText(at(args, 1))?.value : undefined
  if ((isNew && held !== undefined) || (isOld && held === undefined)) {
    writer.bulk(old)
    return
  }
  const ttlMs = keepsTtl && held?.expiresAt !== undefined ? Math.max(1, held.expiresAt - nowMs) : options.ttlMs
  // A moment that is past: nobody finds the value.
  const isOver = ttlMs !== undefined && ttlMs <= 0
  const change: Change = isOver ? { kind: 'delete', key } : { kind: 'put', key, value: copyOf(at(args, 2)), ttlMs }
  if (isNew && !returnsOld)
    create(session, args, change, (reply, isCreated) => (isCreated ? reply.simple('OK') : reply.null()))
  else if (!returnsOld) session.write([change])
  else session.write([change], (reply) => reply.bulk(old))
}

function readOptions(args: Args, nowMs: number): Options {
  const given = new Set<string>()
  let ttlMs: number | undefined
  for (let index = 3; index < args.length; index++) {
    const option = optionAt(args, index)
    if (isExpiryOption(option) && index + 1 < args.length) {
      if (given.has('ttl')) throw new RespError(SYNTAX)
      ttlMs = ttlAt(args, ++index, option, 'set', nowMs)
      given.add('ttl')
    } else if (['nx', 'xx', 'get', 'keepttl'].includes(option)) given.add(option)
    else throw new RespError(SYNTAX)
  }
  const keepsTtl = given.has('keepttl')
  const [isNew, isOld] = [given.has('nx'), given.has('xx')]
  if ((isNew && isOld) || (keepsTtl && given.has('ttl'))) throw new RespError(SYNTAX)
  return { ttlMs, keepsTtl, isNew, isOld, returnsOld: given.has('get') }
}

/** The caller has looked whether this node shows a value. Later commands of the client wait. */
export function create(
  session: RespSession,
  args: Args,
  change: Put | Delete,
  reply: (writer: ReplyWriter, isCreated: boolean) => void,
): void {
  if (session.startsCounter(args)) {
    const key = session.keys.keyOf(at(args, 1), true)
    const made: Change =
      change.kind === 'put' ? { kind: 'add', key, element: COUNTER, by: 0, ttlMs: change.ttlMs } : change
    session.write([made], (writer) => reply(writer, true))
  } else
    agreeOn(session, change.key, (held) =>
      held === undefined
        ? { change, reply: (writer) => reply(writer, true) }
        : { isTaken: true, reply: (writer) => reply(writer, false) },
    )
}
