/** `CONFIG`. After `CONFIG SET` has replied OK, all of its settings are in effect. After an error, none has changed. */

import { at, optionAt } from '../arguments.ts'
import { DATABASES } from '../databases.ts'
import { parseGlob } from '../glob.ts'
import { parseEventClasses } from '../pubsub/key-notices.ts'
import type { Args } from '../request-parser.ts'
import { RespError } from '../resp-error.ts'
import type { RespSession } from '../resp-session.ts'
import type { RespShared } from '../resp-shared.ts'
import { unknownSubcommand } from './connection.ts'
import { evictionPolicy, reportedPolicy, toMemoryBytes } from './memory-settings.ts'

const NOTICES = 'notify-keyspace-events'
const MEMORY = 'maxmemory'
const POLICY = 'maxmemory-policy'
/** For settings that cannot change at run time, the node option that controls them. */
const NODE_OPTIONS: ReadonlyMap<string, string> = new Map([
  [POLICY, 'evictPrefixes'],
  ['appendonly', 'dataDir'],
  ['proto-max-bulk-len', 'valueBytesMax'],
])

export function config(session: RespSession, args: Args): void {
  const verb = optionAt(args, 1)
  if (verb === 'get') get(session, args.slice(2))
  else if (verb === 'set') set(session, args.slice(2))
  else if (verb === 'resetstat') resetStatistics(session)
  else throw unknownSubcommand('CONFIG', at(args, 1))
}

function settingsOf(shared: RespShared): ReadonlyMap<string, string> {
  const { api, options, budget, notices } = shared
  return new Map([
    ['appendonly', api.status().dataDir === undefined ? 'no' : 'yes'],
    ['databases', String(DATABASES)],
    ['save', ''],
    ['slowlog-log-slower-than', '-1'],
    ['slowlog-max-len', '0'],
    ['timeout', '0'],
    ['maxclients', String(Math.min(options.clientsMax, budget.clients.countMax))],
    ['proto-max-bulk-len', String(api.valueBytesMax)],
    [MEMORY, String(api.memory.ownLimitBytes ?? 0)],
    [POLICY, evictionPolicy(shared)],
    [NOTICES, notices.setting],
  ])
}

function get({ shared, writer }: RespSession, patterns: Args): void {
  if (patterns.length === 0) throw new RespError("ERR wrong number of arguments for 'config|get' command")
  const settings = settingsOf(shared)
  const found = new Map<string, string>()
  for (const text of patterns.map((arg) => arg.toString('latin1'))) {
    const pattern = parseGlob(text.toLowerCase())
    // Clients look up a setting under the name that they have sent.
    const isName = settings.has(text.toLowerCase())
    for (const [name, value] of settings) if (pattern.matches(name)) found.set(isName ? text : name, value)
  }
  writer.map(found.size)
  for (const [name, value] of found) {
    writer.text(name)
    writer.text(value)
  }
}

function set(session: RespSession, pairs: Args): void {
  if (pairs.length < 2) throw new RespError("ERR wrong number of arguments for 'config|set' command")
  if (pairs.length % 2 !== 0) throw new RespError('ERR syntax error')
  const changes = new Map<string, () => void>()
  for (let index = 0; index < pairs.length; index += 2) {
    const name = optionAt(pairs, index)
    if (changes.has(name)) throw new RespError(`ERR CONFIG SET failed: duplicate parameter ${name}`)
    changes.set(name, prepareChange(session, name, at(pairs, index + 1).toString('latin1')))
  }
  for (const apply of changes.values()) apply()
  session.writer.simple('OK')
}

/** Validates a value, and returns the function that applies it. A read-only setting accepts its current value. */
function prepareChange({ access, shared }: RespSession, name: string, value: string): () => void {
  const { api, budget, notices } = shared
  if (name === NOTICES) {
    // The setting is shared by all clients of the node, so only an administrator may disable event classes.
    const classes = parseEventClasses(access.rights.admin ? value : notices.setting + value)
    return () => notices.enable(classes)
  }
  if (name === MEMORY && access.rights.admin) {
    const limitBytes = toMemoryBytes(value)
    return () => {
      api.setMemoryLimit(limitBytes)
      budget.resize()
    }
  }
  const isReportedPolicy = name === POLICY && value.toLowerCase() === reportedPolicy(shared)
  if (isReportedPolicy || value.toLowerCase() === settingsOf(shared).get(name)) return () => {}
  const option = NODE_OPTIONS.has(name) ? `option ${NODE_OPTIONS.get(name)}` : 'options'
  throw new RespError(`ERR CONFIG SET ${name} is refused: set the ${option} of the node, and start it again`)
}

function resetStatistics({ shared: { api, counts }, writer }: RespSession): void {
  counts.reset()
  counts.evictedBefore = api.status().counters.keysEvicted ?? 0
  writer.simple('OK')
}
