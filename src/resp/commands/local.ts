/**
 * Commands that move or copy a value to another key. An agreed write covers only one key, so these commands are atomic
 * only among the clients of one node, and an operator must enable them.
 */

import type { LiveEntry } from '../../core/model/entry.ts'
import { toElement } from '../../core/model/hidden-key.ts'
import type { Change } from '../../core/model/write-request.ts'
import { detachedValue } from '../../core/store/table/detached-values.ts'
import { at, optionAt } from '../arguments.ts'
import type { Reply } from '../reply-writer.ts'
import type { Args } from '../request-parser.ts'
import { RespError, SYNTAX } from '../resp-error.ts'
import type { CommandDefinition, CommandTable, RespSession } from '../resp-session.ts'
import { databaseAt, local } from './definition.ts'
import { loadForChanging } from './element-loading.ts'
import { ttlLeft } from './expiry.ts'

const TWO_KEYS = [1, 2, 1] as const

export const LOCAL: CommandTable = {
  rename: renaming(true, (writer) => writer.simple('OK')),
  renamenx: renaming(false, (writer) => writer.integer(1)),
  copy: { ...local(-3, copy), keys: TWO_KEYS },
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

/** Returns the changes that replace the value at `key` with a copy of `entry`, which may have any type. */
function copyTo(session: RespSession, entry: LiveEntry, key: string): readonly Change[] {
  const ttlMs = ttlLeft(session, entry)
  const found = session.shared.api.reads.collection(entry.key)
  if (found === undefined) return [{ kind: 'put', key, value: detachedValue(entry.value), ttlMs }]
  const puts = loadForChanging(session, key, found.list()).map(([name, content]): Change => {
    const element = toElement(found.type, name)
    // A number is copied as an increment, because converting it to text may lose digits.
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
