/** Commands about the server, which clients send when they connect, and which administration tools use. */

import { at, optionAt } from '../arguments.ts'
import type { ReplyWriter } from '../reply-writer.ts'
import type { Args } from '../request-parser.ts'
import { RespError } from '../resp-error.ts'
import type { CommandDefinition, CommandTable, RespSession } from '../resp-session.ts'
import { config } from './config.ts'
import { unknownSubcommand } from './connection.ts'
import { bytesOf } from './elements.ts'
import { info } from './server-report.ts'
import { waitForNodes } from './wait.ts'

/** The approximate memory overhead of an entry, excluding its key and value. */
const ENTRY_BYTES = 100
const MEMORY_SAMPLES = 32

/** `commands` returns the complete command table, which includes these commands. */
export function serverCommands(commands: () => ReadonlyMap<string, CommandDefinition>): CommandTable {
  return {
    info: { arity: -1, run: info },
    config: { arity: -2, run: config },
    command: { arity: -1, run: (session, args) => describeCommands(session, args, commands()) },
    wait: { arity: 3, flags: ['noscript'], run: waitForNodes },
    time: { arity: 1, flags: ['fast'], run: time },
    object: { arity: -2, flags: ['readonly'], run: object },
    memory: { arity: -2, flags: ['readonly'], run: memory },
    function: { arity: -2, flags: ['noscript'], run: noFunctions },
    // Tools ask for these records, which the port does not keep.
    slowlog: { arity: -2, run: (session, args) => replyNothing(session, args, 'SLOWLOG') },
    latency: { arity: -2, run: (session, args) => replyNothing(session, args, 'LATENCY') },
    module: { arity: -2, run: (session, args) => replyNothing(session, args, 'MODULE') },
    readonly: { arity: 1, run: noCluster },
    readwrite: { arity: 1, run: noCluster },
    cluster: { arity: -2, run: noCluster },
  }
}

function replyNothing({ writer }: RespSession, args: Args, name: string): void {
  const verb = optionAt(args, 1)
  if (['get', 'latest', 'history', 'list'].includes(verb)) writer.array(0)
  else if (verb === 'len') writer.integer(0)
  else if (verb === 'reset') writer.simple('OK')
  else throw new RespError(`ERR ${name} ${verb.toUpperCase()} is refused: this port serves data only`)
}

function time({ shared, writer }: RespSession): void {
  const nowMs = Math.floor(shared.api.reads.nowMs())
  writer.texts([String(Math.floor(nowMs / 1_000)), String((nowMs % 1_000) * 1_000)])
}

function describeCommands({ writer }: RespSession, args: Args, all: ReadonlyMap<string, CommandDefinition>): void {
  const supported = [...all].filter(([, { refusal }]) => refusal === undefined).map(([name]) => name)
  const verb = optionAt(args, 1)
  if (verb === 'count') writer.integer(supported.length)
  else if (verb === 'list') writer.texts(supported)
  // After an error redis-cli shows its own help texts and hints. After an empty reply it shows none.
  else if (verb === 'docs') throw new RespError('ERR COMMAND DOCS is refused: this port has no help texts')
  else if (verb === 'getkeys') writer.texts(keysOf(args.slice(2), all))
  else if (verb === '' || verb === 'info') {
    const named = args.slice(2).map((arg) => arg.toString('latin1').toLowerCase())
    const wanted = named.length === 0 ? supported : named
    writer.array(wanted.length)
    for (const name of wanted) describeCommand(writer, name, all.get(name))
  } else throw unknownSubcommand('COMMAND', at(args, 1))
}

function describeCommand(writer: ReplyWriter, name: string, definition: CommandDefinition | undefined): void {
  if (definition === undefined) {
    writer.nullArray()
    return
  }
  const { arity, flags = [], keys = [0, 0, 0] } = definition
  writer.array(6)
  writer.text(name)
  writer.integer(arity)
  writer.array(flags.length)
  for (const flag of flags) writer.simple(flag)
  for (const place of keys) writer.integer(place)
}

function keysOf(args: Args, all: ReadonlyMap<string, CommandDefinition>): readonly string[] {
  const places = all.get(optionAt(args, 0))?.keys
  if (places === undefined) throw new RespError('ERR The command has no key arguments')
  const [first, last, step] = places
  const end = last < 0 ? args.length + last : last
  return args.filter((_, index) => index >= first && index <= end && (index - first) % step === 0).map(String)
}

function object({ keys, writer }: RespSession, args: Args): void {
  const verb = optionAt(args, 1)
  if (!['encoding', 'refcount', 'idletime'].includes(verb)) throw unknownSubcommand('OBJECT', at(args, 1))
  if (keys.read(at(args, 2)) === undefined) writer.null()
  else if (verb === 'encoding') writer.text('raw')
  else writer.integer(verb === 'refcount' ? 1 : 0)
}

/** `MEMORY USAGE`. As in Redis, the size of a collection is estimated from a sample of its elements. */
function memory({ keys, shared, writer }: RespSession, args: Args): void {
  if (optionAt(args, 1) !== 'usage') throw unknownSubcommand('MEMORY', at(args, 1))
  const entry = keys.read(at(args, 2))
  const collection = entry && shared.api.reads.collection(entry.key)
  const samples = collection?.byName(0, MEMORY_SAMPLES) ?? [['', entry?.value] as const]
  const bytes = samples.reduce((sum, [name, content]) => sum + name.length + (bytesOf(content)?.length ?? 0), 0)
  if (entry === undefined) writer.null()
  else writer.integer((collection?.size ?? 1) * (Math.ceil(bytes / samples.length) + at(args, 2).length + ENTRY_BYTES))
}

/** There are no functions, so a flush has nothing to do. */
function noFunctions({ writer }: RespSession, args: Args): void {
  const verb = optionAt(args, 1)
  if (verb !== 'flush')
    throw new RespError(`ERR FUNCTION ${verb.toUpperCase()} is refused: this port runs no functions`)
  writer.simple('OK')
}

function noCluster(): void {
  throw new RespError('ERR This instance has cluster support disabled')
}
