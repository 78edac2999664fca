/**
 * `EVAL` for the scripts of known libraries. The port recognizes a script by its SHA-1 and runs a built-in equivalent,
 * so that its counters merge and its locks are exclusive across the cluster. Other scripts are refused, because they
 * might read and write values in a way that would not be atomic.
 */

import type { Change } from '../../core/model/write-request.ts'
import type { ReplyWriter } from '../reply-writer.ts'
import type { Args } from '../request-parser.ts'
import { NOT_AN_INTEGER, RespError } from '../resp-error.ts'
import type { CommandDefinition, CommandTable, RespSession } from '../resp-session.ts'
import { unknownSubcommand } from './connection.ts'
import { add, COUNTER, checkSum } from './counters.ts'
import { at, floatAt, integerAt, optionAt, type Script } from './definition.ts'
import { keyFor } from './elements.ts'
import { expiryOf, NO_EXPIRY, NO_KEY } from './expiry.ts'
import { LOCK_SCRIPTS, plainSpelling } from './lock-scripts.ts'
import { deleteTagged, flushTagged, invalidateTag } from './tag-scripts.ts'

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
  // rate-limit-redis: increment and get.
  '895b92e1712734e1b464999be23953485475357b'(session, key, args) {
    const ttlMs = integerAt(args, 0) || undefined
    const isEndless = expiryOf(session, session.keys.readText(key)) === NO_EXPIRY
    if (isEndless) replyCount(session, key, [{ kind: 'put', key: session.keys.keyOf(key), value: ONE, ttlMs }], 1)
    else count(session, key, 1, ttlMs)
  },
  '6aeb97ed6086dcdeafdc6fda3999a0d0e38ec96a'(session, key) {
    const entry = session.keys.readText(key)
    session.writer.array(2)
    session.writer.bulk(entry?.value)
    session.writer.integer(expiryOf(session, entry))
  },
  // rate-limiter-flexible: consumes points.
  a1de965f42e177aa339706bd580f049065eca79a(session, key, args) {
    const windowMs = 1_000 * integerAt(args, 1)
    const isEndless = expiryOf(session, session.keys.readText(key)) === NO_EXPIRY
    count(session, key, integerAt(args, 0), windowMs, isEndless ? windowMs : undefined)
  },
  // @fastify/rate-limit: increment, get and decrement.
  b8a19d47785922bb04e7a9fdb49e90d89be1b8af(session, key, args) {
    const [windowMs, max] = [integerAt(args, 0), integerAt(args, 1)]
    const [continuesExceeding, backsOff] = [optionAt(args, 2) === 'true', optionAt(args, 3) === 'true']
    const over = numberAt(session, key) + 1 - max
    const longerMs = Math.min(windowMs * 2 ** (over - 1), Number.MAX_SAFE_INTEGER)
    const renewedMs = continuesExceeding ? windowMs : backsOff ? longerMs : undefined
    count(session, key, 1, windowMs, over > 0 ? renewedMs : undefined)
  },
  '4c7d9ef62b3d4f8efd8d11d5d2fd1a56b1e723bc'(session, key) {
    replyIntegers(session.writer, numberAt(session, key), Math.max(0, expiryOf(session, session.keys.readText(key))))
  },
  c43d1245d5500bac51b51a1703d337401846a9fc(session, key, args) {
    const ttlMs = expiryOf(session, session.keys.readText(key))
    const current = numberAt(session, key)
    if (current <= 0) replyIntegers(session.writer, current, Math.max(0, ttlMs))
    else count(session, key, -1, undefined, ttlMs === NO_EXPIRY ? integerAt(args, 0) : undefined)
  },
  // limits, the library behind Flask-Limiter and SlowAPI: counts some hits in a fixed window.
  '628bd136a573a06b346879695681af12ccef300f'(session, key, args) {
    const changes = additionTo(session, key, integerAt(args, 1), 1_000 * integerAt(args, 0))
    session.write(changes, (writer, { results: [sum] = [] }) => writer.integer(Number(sum)))
  },
  // Better Auth: counts one call in a fixed window. This is the hash of its `plainSpelling`.
  '2780abec6e1ce30ab4950f2f6495233d3d37537f'(session, key, args) {
    const changes = additionTo(session, key, 1, 1_000 * integerAt(args, 0))
    session.write(changes, (writer, { results: [sum] = [] }) => writer.integer(Number(sum)))
  },
  // @nest-lab/throttler-storage-redis, for the throttler of NestJS.
  f1e0da9c495676ab6904eb80db1f2811d5347f58: throttle,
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
  ...LOCK_SCRIPTS,
}

const SCRIPTS_WITH_SEVERAL_KEYS: readonly Script[] = [flushTagged, throttle]

const ONE = new Uint8Array(Buffer.from('1'))

export const SCRIPTS: CommandTable = {
  // The prefix is `LOADING`, because after `ERR` or `NOSCRIPT` some libraries fall back to `GET` and `SET`, which loses
  // increments.
  eval: running(findText, `LOADING EVAL is refused: ${REASON}`),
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
    if (findText(session, at(args, 2)) === undefined) throw new RespError(`ERR SCRIPT LOAD is refused: ${REASON}`)
    writer.text(shared.options.sha1Of(at(args, 2)))
  } else if (verb === 'exists') {
    writer.array(args.length - 2)
    for (const hash of args.slice(2)) writer.integer(findHash(session, hash) === undefined ? 0 : 1)
  } else if (verb === 'flush') writer.simple('OK')
  else throw unknownSubcommand('SCRIPT', at(args, 1))
}

/**
 * Counts one call, and blocks its client for a time once the count exceeds the limit. Replies with the count, the time left
 * in the window, whether the client is blocked, and the time left of the block.
 */
function throttle(session: RespSession, hitsKey: Buffer, args: Args, keys: Args): void {
  if (keys.length !== 2) throw new RespError('ERR this script takes two keys')
  const windowMs = integerAt(args, 1)
  const limit = floatAt(args, 2)
  const blockMs = integerAt(args, 3)
  const blockKey = session.keys.keyOf(at(keys, 1))
  const windowLeftMs = expiryOf(session, session.keys.readText(hitsKey))
  const blockLeftMs = expiryOf(session, session.keys.readText(at(keys, 1)))
  if (blockLeftMs === NO_EXPIRY) {
    // The library lifts a block that would never end, and begins a new window.
    const firstHit: Change = { kind: 'put', key: session.keys.keyOf(hitsKey, true), value: ONE, ttlMs: windowMs }
    session.write([{ kind: 'delete', key: blockKey }, firstHit], (writer) =>
      replyIntegers(writer, 1, windowMs, 0, NO_EXPIRY),
    )
    return
  }
  // This script expires a window of 0 immediately, whereas `additionTo` would keep it forever.
  const ttlMs = Math.max(1, windowMs)
  const changes = additionTo(session, hitsKey, 1, ttlMs, windowLeftMs === NO_EXPIRY ? ttlMs : undefined)
  const beginsBlock = blockLeftMs <= 0 && numberAt(session, hitsKey) + 1 > limit
  if (beginsBlock && blockMs <= 0) throw new RespError("ERR invalid expire time in 'set' command")
  if (beginsBlock) changes.push({ kind: 'put', key: blockKey, value: ONE, ttlMs: blockMs })
  const blockedMs = beginsBlock ? blockMs : Math.max(0, blockLeftMs)
  const leftMs = windowLeftMs > 0 ? windowLeftMs : windowMs
  session.write(changes, (writer, { results: [sum] = [] }) =>
    replyIntegers(writer, Number(sum), leftMs, Number(blockedMs > 0), blockedMs),
  )
}

/** Increments a counter as `additionTo` describes, and replies with the sum and the remaining time to live. */
function count(session: RespSession, arg: Buffer, by: number, windowMs?: number, renewedMs?: number): void {
  replyCount(session, arg, additionTo(session, arg, by, windowMs, renewedMs))
}

/**
 * Returns the changes that increment a counter. `windowMs` sets the time to live only if the counter is new, and
 * `renewedMs` sets it in any case. 0 means no expiry.
 */
function additionTo(session: RespSession, arg: Buffer, by: number, windowMs?: number, renewedMs?: number): Change[] {
  const key = keyFor(session, arg, 'plain')
  checkSum(session.shared.api.reads.element(key, COUNTER), by, NOT_AN_INTEGER)
  const added: Change = { kind: 'add', key, element: COUNTER, by, ttlMs: windowMs || undefined }
  const renewal: readonly Change[] =
    renewedMs === undefined ? [] : [{ kind: 'touch', key, ttlMs: renewedMs || undefined }]
  return [added, ...renewal]
}

function replyCount(session: RespSession, arg: Buffer, changes: readonly Change[], known?: number): void {
  let leftMs = NO_KEY
  session.write(changes, (writer, { results: [sum] = [] }) => replyIntegers(writer, known ?? Number(sum), leftMs))
  // The write is visible immediately, so its expiry can be read here, before the reply is encoded.
  leftMs = expiryOf(session, session.keys.read(arg))
}

function numberAt(session: RespSession, arg: Buffer): number {
  return Number(Buffer.from(session.keys.readText(arg)?.value ?? '0').toString())
}

function replyIntegers(writer: ReplyWriter, ...integers: readonly number[]): void {
  writer.array(integers.length)
  for (const integer of integers) writer.integer(integer)
}
