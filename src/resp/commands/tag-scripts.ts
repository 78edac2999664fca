/**
 * The scripts of caches that store the keys of each tag in a set. An entry is removed from that set by the same write
 * that deletes it. An entry that another node tags concurrently therefore stays in the set, and the next invalidation
 * finds it.
 */

import { BATCH_ENTRIES_MAX } from '../../core/model/batch-size.ts'
import type { Change } from '../../core/model/write-request.ts'
import type { Element } from '../../core/values/collection.ts'
import { at } from '../arguments.ts'
import type { Keyspace } from '../keyspace.ts'
import type { Args } from '../request-parser.ts'
import { RespError } from '../resp-error.ts'
import type { RespSession } from '../resp-session.ts'
import { unpooledCopy } from '../unpooled.ts'
import { PART_CHANGES } from '../write-parts.ts'
import { inWrites } from './definition.ts'
import { weightOf } from './element-loading.ts'
import { collectionAt, keyFor, removalsOf } from './elements.ts'

/** A tagged Symfony entry starts with a header, whose last three bytes give the length of the tags that follow. */
const HEAD_BYTES = 13
/** An invalidation copies the prefix for each entry of a part. */
const PREFIX_BYTES_MAX = 8_192

export function deleteTagged(session: RespSession, arg: Buffer): void {
  const value = Buffer.from(session.keys.readText(arg)?.value ?? '')
  const hasTags = value.length > HEAD_BYTES && value[0] === 0x9d && value[5] === 0 && value[9] === 0x5f
  const tags = value.subarray(HEAD_BYTES, HEAD_BYTES + (hasTags ? value.readUIntBE(HEAD_BYTES - 3, 3) : 0))
  session.writeAndReturn({ kind: 'delete', key: session.keys.keyOf(arg) }, tags)
}

/**
 * Deletes all entries of a tag. The reply is an empty final scan page, since nothing is left for the client to delete.
 */
export function invalidateTag(session: RespSession, arg: Buffer, args: Args): void {
  const [tag, prefix] = [unpooledCopy(arg), at(args, 0).toString()]
  if (at(args, 0).length > PREFIX_BYTES_MAX)
    throw new RespError(`ERR a key prefix has at most ${PREFIX_BYTES_MAX} bytes`)
  const nextPart = (): readonly Change[] | undefined => {
    const members = collectionAt(session, tag, 'set')?.byName(0, PART_CHANGES)
    const entries = members?.map(([name]) => Buffer.from(prefix + name)) ?? []
    return members && [...deletesOf(session.keys, entries), ...removalsOf(session.keys.keyOf(tag), 'set', members)]
  }
  inWrites(session, 'values', nextPart, (writer) => {
    writer.array(2)
    writer.text('0')
    writer.array(0)
  })
}

export function flushTagged(session: RespSession, _: Buffer, args: Args, entries: Args): void {
  const changes = flushesOf(session.keys, args, entries)
  const tags = args.slice(1).map((tag) => keyFor(session, tag, 'ranking'))
  const members = membersOf(args, entries)
  session.reserveChanges(tags.reduce((sum, tag) => sum + weightOf(tag, members), 0))
  session.write(changes, (writer) => writer.null())
}

/** The deletes of the entries, and their removals from the tags that follow the first argument. */
export function flushesOf(keys: Keyspace, args: Args, entries: Args): readonly Change[] {
  if (entries.length * args.length > BATCH_ENTRIES_MAX)
    throw new RespError(`ERR one script removes at most ${BATCH_ENTRIES_MAX} entries from their tags`)
  const members = membersOf(args, entries)
  const removals = args.slice(1).flatMap((tag) => removalsOf(keys.keyOf(tag, true), 'ranking', members))
  return [...deletesOf(keys, entries), ...removals]
}

/** Tags list their entries without the key prefix, which the first argument gives as a Lua pattern. */
function membersOf(args: Args, entries: Args): readonly Element[] {
  const prefix = at(args, 0).toString().replaceAll('%-', '-')
  return entries.map((key) => [key.toString().replaceAll(prefix, ''), 0])
}

function deletesOf(keys: Keyspace, args: Args): readonly Change[] {
  return args.flatMap((arg) => keys.find(arg) ?? []).map((key) => ({ kind: 'delete', key }))
}
