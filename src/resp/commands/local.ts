/**
 * Commands that read a value and write one that depends on it. They are atomic among the clients of one node. Another
 * node may take the same key at the same time, so an operator must allow them.
 */

import type { LiveEntry } from '../../core/model/entry.ts'
import { toElement } from '../../core/model/hidden-key.ts'
import type { Change } from '../../core/model/write-request.ts'
import type { Reply } from '../reply-writer.ts'
import type { Args } from '../request-parser.ts'
import { RespError, SYNTAX } from '../resp-error.ts'
import type { CommandDefinition, CommandTable, RespSession } from '../resp-session.ts'
import { checkChangeCount } from '../write-parts.ts'
import { at, databaseAt, integerAt, local, optionAt, PAIRS } from './definition.ts'
import { set } from './set.ts'
import { pairsOf } from './strings.ts'

const EMPTY = Buffer.alloc(0)
const GET = Buffer.from('get')
const TWO_KEYS = [1, 2, 1] as const
const TOO_LONG = 'ERR string exceeds maximum allowed size'

export const LOCAL: CommandTable = {
  msetnx: {
    ...local(-3, (session, args) => {
      const changes = pairsOf(session, args, 'msetnx')
      const isTaken = args.some((arg, index) => index % 2 === 1 && session.keys.read(arg) !== undefined)
      if (isTaken) session.writer.integer(0)
      else session.write(changes, (writer) => writer.integer(1))
    }),
    keys: PAIRS,
  },
  getset: local(3, (session, args) => set(session, [...args, GET])),
  getdel: local(2, (session, args) => {
    const entry = session.keys.readText(at(args, 1))
    if (entry === undefined) session.writer.null()
    else session.write([{ kind: 'delete', key: entry.key }], (writer) => writer.bulk(entry.value))
  }),
  append: local(3, (session, args) => {
    const present = session.keys.readText(at(args, 1))
    const value = Buffer.concat([present?.value ?? EMPTY, at(args, 2)])
    if (value.length > session.shared.api.valueBytesMax) throw new RespError(TOO_LONG)
    change(session, at(args, 1), value, present, (writer) => writer.integer(value.length))
  }),
  setrange: local(4, (session, args) => {
    const [from, part] = [integerAt(args, 2), at(args, 3)]
    const present = session.keys.readText(at(args, 1))
    const value = present?.value ?? EMPTY
    if (from < 0) throw new RespError('ERR offset is out of range')
    if (part.length === 0) {
      session.writer.integer(value.length)
      return
    }
    if (from + part.length > session.shared.api.valueBytesMax) throw new RespError(TOO_LONG)
    const next = Buffer.alloc(Math.max(value.length, from + part.length))
    next.set(value)
    next.set(part, from)
    change(session, at(args, 1), next, present, (writer) => writer.integer(next.length))
  }),
  rename: renaming(true, (writer) => writer.simple('OK')),
  renamenx: renaming(false, (writer) => writer.integer(1)),
  copy: { ...local(-3, copy), keys: TWO_KEYS },
}

/** Writes a value that expires with the present one, as Redis does for commands that change a part of it. */
function change(
  session: RespSession,
  arg: Buffer,
  value: Uint8Array,
  present: LiveEntry | undefined,
  reply: Reply,
): void {
  const ttlMs = present && ttlOf(session, present)
  session.write([{ kind: 'put', key: session.keys.keyOf(arg), value: new Uint8Array(value), ttlMs }], reply)
}

/** The time until the value expires, ms; `undefined`: it never does. */
function ttlOf({ shared }: RespSession, { expiresAt }: LiveEntry): number | undefined {
  return expiresAt === undefined ? undefined : Math.max(1, Math.ceil(expiresAt - shared.clock.wallMs()))
}

function renaming(replaces: boolean, reply: Reply): CommandDefinition {
  const definition = local(3, (session, args) => {
    const { keys, writer } = session
    const entry = keys.read(at(args, 1))
    if (entry === undefined) throw new RespError('ERR no such key')
    if (!replaces && keys.read(at(args, 2)) !== undefined) return writer.integer(0)
    const target = keys.keyOf(at(args, 2))
    if (target === entry.key) reply(writer)
    else session.write([...copyTo(session, entry, target), { kind: 'delete', key: entry.key }], reply)
  })
  return { ...definition, keys: TWO_KEYS }
}

/** Puts a value of any type at another key, in place of what is there. */
function copyTo(session: RespSession, entry: LiveEntry, key: string): readonly Change[] {
  const ttlMs = ttlOf(session, entry)
  const found = session.shared.api.reads.collection(entry.key)
  if (found === undefined) return [{ kind: 'put', key, value: entry.value, ttlMs }]
  checkChangeCount(found.size)
  const puts = found.byName(0, found.size).map(([name, content]): Change => {
    const element = toElement(found.type, name)
    // The text of a score may have fewer digits than the score.
    return typeof content === 'number'
      ? { kind: 'add', key, element, by: content }
      : { kind: 'putElement', key, element, value: content }
  })
  const expiry: readonly Change[] = ttlMs === undefined ? [] : [{ kind: 'touch', key, ttlMs }]
  return [{ kind: 'delete', key }, ...puts, ...expiry]
}

function copy(session: RespSession, args: Args): void {
  let replaces = false
  let { keys } = session
  for (let index = 3; index < args.length; index++) {
    const option = optionAt(args, index)
    if (option === 'replace') replaces = true
    else if (option !== 'db') throw new RespError(SYNTAX)
    else keys = keys.in(databaseAt(args, ++index))
  }
  const entry = session.keys.read(at(args, 1))
  const target = keys.keyOf(at(args, 2))
  if (session.keys.find(at(args, 1)) === target) throw new RespError('ERR source and destination objects are the same')
  if (entry === undefined || (!replaces && keys.readKey(target) !== undefined)) session.writer.integer(0)
  else session.write(copyTo(session, entry, target), (writer) => writer.integer(1))
}
