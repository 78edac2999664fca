/**
 * `EVAL` for the scripts of known libraries. The port recognizes a script by its SHA-1 and runs a built-in equivalent,
 * so that its counters merge and its locks are exclusive across the cluster. Other scripts are refused, because they
 * might read and write values in a way that would not be atomic.
 */

import type { Change } from '../../core/model/write-request.ts'
import { at, integerAt, LONGEST_NUMBER, optionAt, toInteger } from '../arguments.ts'
import type { Args } from '../request-parser.ts'
import { RespError } from '../resp-error.ts'
import type { CommandDefinition, CommandTable, RespSession } from '../resp-session.ts'
import { warnOfUnknownScript } from '../unknown-scripts.ts'
import { unknownSubcommand } from './connection.ts'
import { add, COUNTER } from './counters.ts'
import type { Script } from './definition.ts'
import { LOCK_SCRIPTS, plainSpelling, SELECTING_SCRIPTS } from './lock-scripts.ts'
import { RATE_LIMIT_SCRIPTS, throttle } from './rate-limit-scripts.ts'
import { deleteTagged, flushesOf, flushTagged, invalidateTag } from './tag-scripts.ts'

const REASON = 'this port runs only scripts that it knows, of some locks, rate limits and caches'
/** How many variants of known scripts the port remembers. A client resends a forgotten one after `NOSCRIPT`. */
const SPELLINGS_MAX = 1_000
/** No known script is longer than this. */
const TEXT_BYTES_MAX = 16 * 1024

/**
 * The scripts by SHA-1. A test compares the hashes with the installed libraries. Scripts of PHP libraries inherit the
 * indentation of their source, so they are hashed with whitespace collapsed to single spaces.
 */
export const KNOWN_SCRIPTS: Readonly<Record<string, Script>> = {
  // django-redis: increments. The first script requires the key to exist.
  f4a7da3e5d8ea3b46642af08427151cae0190400(session, key, args) {
    if (session.keys.read(key) === undefined) session.writer.null()
    else add(session, key, integerAt(args, 0))
  },
  '4d15273b16b10c15e1d9202cbe93c959ab7d250b': (session, key, args) => add(session, key, integerAt(args, 0)),
  // Symfony: one script deletes an entry and returns its tags, the other deletes the entries of a tag.
  d3be9c40ae630314866a179ee35033b1bcb26f6c: deleteTagged,
  '8d501ee1932d8b9efcf364cab02077d7d2aa8cd2': invalidateTag,
  // Laravel: deletes entries, and removes them from their tags.
  '0ac91c2441693ed2eff8962098e732d5260e19c7': flushTagged,
  ...RATE_LIMIT_SCRIPTS,
  ...LOCK_SCRIPTS,
}

const SCRIPTS_WITH_SEVERAL_KEYS: readonly Script[] = [flushTagged, throttle]

export const SCRIPTS: CommandTable = {
  // The prefix is `LOADING`, because after `ERR` or `NOSCRIPT` some libraries fall back to `GET` and `SET`, which loses
  // increments.
  eval: running(findTextOrWarn, `LOADING EVAL is refused: ${REASON}`),
  // Symfony compares this message with that of Redis. The client then sends `EVAL`, whose error gives the reason.
  evalsha: running(findHash, 'NOSCRIPT No matching script. Please use EVAL.'),
  script: { arity: -2, flags: ['noscript'], run: manage },
}

function running(
  scriptOf: (session: RespSession, arg: Buffer) => Script | undefined,
  refusal: string,
): CommandDefinition {
  return {
    arity: -3,
    flags: ['noscript', 'write', 'denyoom'],
    checkQueued(session, args) {
      // `EXEC` checks the keys of a script beforehand, and would do so in the wrong database.
      const script = scriptOf(session, at(args, 1))
      if (script !== undefined && SELECTING_SCRIPTS.includes(script))
        throw new RespError('ERR a script that selects a database is not allowed inside MULTI. Send it before MULTI')
    },
    possibleChanges(session, args, keys) {
      const count = Math.max(0, toInteger(at(args, 2)) ?? 0)
      const named = args.slice(3, 3 + count)
      const others = args.slice(3 + count)
      if (scriptOf(session, at(args, 1)) === flushTagged) return flushesOf(keys, others, named)
      return named.flatMap((arg) => changesOfString(keys.find(arg), others))
    },
    run(session, args) {
      const script = scriptOf(session, at(args, 1))
      if (script === undefined) throw new RespError(refusal)
      const count = integerAt(args, 2)
      const keysMax = SCRIPTS_WITH_SEVERAL_KEYS.includes(script) ? args.length - 3 : Math.min(1, args.length - 3)
      if (count < 1 || count > keysMax)
        throw new RespError('ERR this script takes one key: nodes agree on each key by itself')
      script(session, at(args, 3), args.slice(3 + count), args.slice(3, 3 + count))
    },
  }
}

/** Every other script increments a string, renews it, and replaces it by a number or an argument, at most once each. */
function changesOfString(key: string | undefined, args: Args): readonly Change[] {
  if (key === undefined) return []
  const value = args.reduce((longest, arg) => (arg.length > longest.length ? arg : longest), LONGEST_NUMBER)
  return [
    { kind: 'add', key, element: COUNTER, by: 1, ttlMs: 1 },
    { kind: 'touch', key },
    { kind: 'put', key, value },
  ]
}

/** An unknown hash needs no warning, because the client then sends the text. */
function findTextOrWarn(session: RespSession, text: Buffer): Script | undefined {
  const script = findText(session, text)
  if (script === undefined) warnOfUnknownScript(session.shared, session.link.remote, text)
  return script
}

function findText({ shared: { options, spellings } }: RespSession, text: Buffer): Script | undefined {
  const hash = options.sha1Of(text)
  const script = find(spellings.get(hash) ?? hash)
  if (script !== undefined || text.length > TEXT_BYTES_MAX) return script
  const known = [text.toString().trim().replace(/\s+/g, ' '), plainSpelling(text.toString())]
    .map((spelling) => options.sha1Of(Buffer.from(spelling)))
    .find((other) => find(other) !== undefined)
  if (known === undefined) return undefined
  if (spellings.size >= SPELLINGS_MAX) spellings.clear()
  spellings.set(hash, known)
  return find(known)
}

function findHash({ shared }: RespSession, arg: Buffer): Script | undefined {
  const hash = arg.toString('latin1').toLowerCase()
  return find(shared.spellings.get(hash) ?? hash)
}

function find(hash: string): Script | undefined {
  return Object.hasOwn(KNOWN_SCRIPTS, hash) ? KNOWN_SCRIPTS[hash] : undefined
}

function manage(session: RespSession, args: Args): void {
  const { shared, writer } = session
  const verb = optionAt(args, 1)
  if (verb === 'load') {
    if (findTextOrWarn(session, at(args, 2)) === undefined) throw new RespError(`ERR SCRIPT LOAD is refused: ${REASON}`)
    writer.text(shared.options.sha1Of(at(args, 2)))
  } else if (verb === 'exists') {
    writer.array(args.length - 2)
    for (const hash of args.slice(2)) writer.integer(findHash(session, hash) === undefined ? 0 : 1)
  } else if (verb === 'flush') writer.simple('OK')
  else throw unknownSubcommand('SCRIPT', at(args, 1))
}
