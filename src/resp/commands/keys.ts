/**
 * Commands that cover many keys. They read in slices, so that the node can do other work in between, except within a
 * transaction.
 */

import { REWRITE_SLICE_BYTES } from '../../budget/rewrite-pacer.ts'
import type { LiveEntry } from '../../core/model/entry.ts'
import { compareKeys } from '../../core/model/key.ts'
import type { KeyRange } from '../../core/model/key-range.ts'
import type { Change } from '../../core/model/write-request.ts'
import { at, optionAt } from '../arguments.ts'
import { DATABASES } from '../databases.ts'
import { parseGlob } from '../glob.ts'
import { type Keyspace, patternOf } from '../keyspace.ts'
import type { Reply, ReplyWriter } from '../reply-writer.ts'
import type { Args } from '../request-parser.ts'
import { RespError, SYNTAX } from '../resp-error.ts'
import type { CommandDefinition, CommandTable, RespSession } from '../resp-session.ts'
import { inSlices, inWrites, scanAt, whenCounted } from './definition.ts'
import { typeNameOf } from './elements.ts'

/** Entries that one slice reads. */
const SLICE_ENTRIES = 1_000

export const KEYS: CommandTable = {
  scan: { arity: -2, flags: ['readonly'], run: scan },
  keys: {
    arity: 2,
    flags: ['readonly'],
    run(session, args) {
      const glob = parseGlob(patternOf(at(args, 1)))
      const range = session.keys.range(glob.prefix)
      const items = session.memory.beginItems()
      let count = 0
      const take = ({ key }: LiveEntry): void => {
        const short = session.keys.shortOf(key)
        if (!glob.matches(short)) return
        items.text(short)
        count++
      }
      visitAll(session, range, take, (writer) => {
        writer.array(count)
        writer.append(items)
      })
    },
  },
  randomkey: counting(['readonly'], ({ keys, shared }, writer) => {
    const { census } = shared.sizes
    const count = census.countOf(keys.database).keys
    if (count === 0) writer.null()
    else writer.text(keys.shortOf(census.keyAt(keys.database, Math.floor(Math.random() * count))))
  }),
  dbsize: counting(['readonly', 'fast'], ({ keys, shared }, writer) =>
    writer.integer(shared.sizes.census.countOf(keys.database).keys),
  ),
  flushdb: {
    arity: -1,
    needs: 'flushOfShared',
    flags: ['write'],
    run: (session, args) => flush(session, args, [session.keys]),
  },
  flushall: {
    arity: -1,
    needs: 'flush',
    flags: ['write'],
    run: (session, args) =>
      flush(
        session,
        args,
        Array.from({ length: DATABASES }, (_, database) => session.keys.in(database)),
      ),
  },
}

/** Defines a command that is answered from the key census. */
function counting(
  flags: readonly string[],
  reply: (session: RespSession, writer: ReplyWriter) => void,
): CommandDefinition {
  return {
    arity: 1,
    flags,
    run(session) {
      // Throws unless the client may read the whole database.
      session.keys.range()
      whenCounted(session, (writer) => reply(session, writer))
    },
  }
}

function scan(session: RespSession, args: Args): void {
  const { keys, shared } = session
  const { cursor, count, glob, type } = scanAt(args, 1, 'type')
  const range = keys.range(glob.prefix)
  const reply: Reply = (writer) => {
    const last = cursor === 0 ? undefined : positionOf(session, cursor)
    // If the client has changed its pattern, the range may begin after the cursor.
    const isBefore = last !== undefined && range.gte !== undefined && compareKeys(last, range.gte) < 0
    const page = keys.page(range, isBefore ? undefined : last, Math.min(count, SLICE_ENTRIES))
    const ofType = page.entries.filter(({ key }) => type === undefined || typeNameOf(session, key) === type)
    const found = ofType.map(({ key }) => keys.shortOf(key)).filter((key) => glob.matches(key))
    writer.array(2)
    writer.text(page.last === undefined ? '0' : String(shared.cursors.add(page.last)))
    writer.texts(found)
  }
  if (shared.api.reads.isReadable(range)) reply(session.writer)
  else inSlices(session, range, () => false, reply)
}

/** Returns the key after which the scan continues. Throws unless the cursor is known and belongs to this database. */
function positionOf({ keys, shared }: RespSession, cursor: number): string {
  const last = shared.cursors.find(cursor)
  if (last !== undefined && keys.has(last)) return last
  throw new RespError('ERR invalid cursor: this node does not know where the scan stands. Begin again with SCAN 0')
}

/** Visits all values of a range in slices, and then replies. */
function visitAll(session: RespSession, range: KeyRange, visit: (entry: LiveEntry) => void, reply: Reply): void {
  let last: string | undefined
  const visitSlice = (): boolean => {
    const page = session.keys.page(range, last, SLICE_ENTRIES)
    for (const entry of page.entries) visit(entry)
    last = page.last
    return last !== undefined
  }
  inSlices(session, range, visitSlice, reply)
}

/** Deletes the keys of these databases that are visible on this node, page by page. */
function flush(session: RespSession, args: Args, databases: Keyspace[]): void {
  // Whoever passes a pattern or the number of a database wants to keep the other keys.
  const hasOnlyMode = args.length === 2 && ['async', 'sync'].includes(optionAt(args, 1))
  if (args.length > 1 && !hasOnlyMode) throw new RespError(SYNTAX)
  for (const keys of databases) keys.range()
  let last: string | undefined
  const nextPage = (): readonly Change[] | undefined => {
    const page = databases[0]?.page(databases[0].range(), last, SLICE_ENTRIES)
    if (page === undefined) return undefined
    const deletes = firstDeletesOf(session, page.entries)
    last = deletes.length < page.entries.length ? deletes.at(-1)?.key : page.last
    if (last === undefined) databases.shift()
    return deletes
  }
  inWrites(session, {}, nextPage, (writer) => writer.simple('OK'))
}

/** The deletes of as many entries as one turn should rewrite, and of at least one. */
function firstDeletesOf({ shared }: RespSession, entries: readonly LiveEntry[]): readonly Change[] {
  const deletes: Change[] = []
  let bytes = 0
  for (const { key } of entries) {
    const change: Change = { kind: 'delete', key }
    deletes.push(change)
    bytes += shared.api.reads.rewriteBytes([change])
    if (bytes >= REWRITE_SLICE_BYTES) break
  }
  return deletes
}
