/**
 * All commands by lower-case name, including the unsupported ones. Imitating a Redis reply to those would mislead
 * libraries, so each fails with an error that gives the reason.
 */

import type { CommandDefinition, CommandTable } from '../resp-session.ts'
import { COMBINED_SETS } from './combined-sorted-sets.ts'
import { CONDITIONAL } from './conditional.ts'
import { CLIENT, CONNECTION } from './connection.ts'
import { COUNTERS } from './counters.ts'
import { EXPIRY } from './expiry.ts'
import { HASHES } from './hashes.ts'
import { KEYS } from './keys.ts'
import { LOCAL } from './local.ts'
import { PUBSUB } from './pubsub.ts'
import { SCRIPTS } from './scripts.ts'
import { serverCommands } from './server.ts'
import { SETS } from './sets.ts'
import { SORTED_SETS } from './sorted-sets.ts'
import { STRINGS } from './strings.ts'

const FUNCTIONS = 'this port runs no functions'
const TYPES = 'this port has strings, counters, hashes, sets and sorted sets'
const FIELD_EXPIRY = 'a hash expires only as a whole; use EXPIRE, or a separate key for each field'
const FIELD_REMOVAL = 'send HGET and HDEL in one MULTI, which is atomic on this node only'
const BLOCKING = 'call ZPOPMIN or ZPOPMAX, which reply at once'
const DATABASES = 'read the value, write it in the other database and delete it here'
const SERVER = 'this port serves data only; use the hearsay command'

const REASONS: Readonly<Record<string, readonly string[]>> = {
  [FUNCTIONS]: ['eval_ro', 'evalsha_ro', 'fcall', 'fcall_ro'],
  [TYPES]: [
    ...['lpush', 'rpush', 'lpushx', 'rpushx', 'lpop', 'rpop', 'lrange', 'llen', 'ltrim', 'lindex', 'linsert', 'lset'],
    ...['lrem', 'lpos', 'lmove', 'lmpop', 'rpoplpush', 'blpop', 'brpop', 'blmove', 'blmpop', 'brpoplpush'],
    ...['xadd', 'xread', 'xreadgroup', 'xgroup', 'xrange', 'xlen', 'xack', 'xdel', 'xtrim', 'xinfo'],
    ...['setbit', 'getbit', 'bitcount', 'bitop', 'bitpos', 'bitfield', 'pfadd', 'pfcount', 'pfmerge'],
    ...['geoadd', 'geosearch', 'geopos', 'geodist', 'sort', 'sort_ro', 'lcs'],
  ],
  [FIELD_EXPIRY]: ['hexpire', 'hpexpire', 'hexpireat', 'hpexpireat', 'hpersist', 'httl', 'hpttl', 'hgetex', 'hsetex'],
  [FIELD_REMOVAL]: ['hgetdel'],
  [BLOCKING]: ['bzpopmin', 'bzpopmax', 'bzmpop'],
  [DATABASES]: ['move', 'swapdb'],
  [SERVER]: [
    ...['dump', 'restore', 'migrate', 'replicaof', 'slaveof', 'psync', 'sync', 'shutdown', 'save'],
    ...['bgsave', 'bgrewriteaof', 'lastsave', 'monitor', 'debug', 'acl', 'failover'],
  ],
}

const REFUSED: CommandTable = Object.fromEntries(
  Object.entries(REASONS).flatMap(([reason, names]) => {
    // A function may implement a counter. After `ERR`, some libraries fall back to `GET` and `SET`, which loses
    // increments.
    const word = reason === FUNCTIONS ? 'LOADING' : 'ERR'
    const refusalOf = (name: string): string => `${word} ${name.toUpperCase()} is refused: ${reason}`
    return names.map((name) => [name, { arity: -1, refusal: refusalOf(name), run: () => {} }])
  }),
)

export const COMMANDS: ReadonlyMap<string, CommandDefinition> = new Map(
  Object.entries<CommandDefinition>({
    ...REFUSED,
    ...STRINGS,
    ...CONDITIONAL,
    ...COUNTERS,
    ...HASHES,
    ...SETS,
    ...SORTED_SETS,
    ...COMBINED_SETS,
    ...SCRIPTS,
    ...EXPIRY,
    ...KEYS,
    ...CONNECTION,
    ...CLIENT,
    ...PUBSUB,
    ...LOCAL,
    ...serverCommands(() => COMMANDS),
  }),
)
