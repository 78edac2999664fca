/** Commands about the connection: the handshake, the login, and transactions. */

import { at, optionAt, toInteger } from '../arguments.ts'
import { execute, watch } from '../atomic-commands.ts'
import type { Args } from '../request-parser.ts'
import { RespError, SYNTAX } from '../resp-error.ts'
import type { CommandDefinition, CommandTable, RespSession } from '../resp-session.ts'
import { ALL_KEYS, databaseAt } from './definition.ts'

const NO_PASSWORD =
  'ERR AUTH <password> called without any password configured for the default user. Are you sure your configuration is correct?'
const WRONG_USER = 'WRONGPASS invalid username-password pair or user is disabled.'
const WRONG_PASSWORD = `${WRONG_USER} The password is a token, as \`hearsay token\` makes it`

/** The Redis version that this port emulates. Clients use it to detect features. */
export const REDIS_VERSION = '7.0.15'

export const CONNECTION: CommandTable = {
  ping: {
    arity: -1,
    isForSubscribers: true,
    flags: ['fast'],
    run(session, args) {
      const { writer, subscriptions } = session
      if (args.length > 2) throw new RespError("ERR wrong number of arguments for 'ping' command")
      if (subscriptions.size > 0 && writer.version === 2) writer.texts(['pong', at(args, 1).toString()])
      else if (args.length === 1) writer.simple('PONG')
      else writer.bulk(at(args, 1))
    },
  },
  echo: { arity: 2, flags: ['fast'], run: (session, args) => session.writer.bulk(at(args, 1)) },
  hello: { arity: -1, isOpen: true, flags: ['noscript', 'fast'], run: hello },
  auth: {
    arity: -2,
    isOpen: true,
    flags: ['noscript', 'fast'],
    run: ok((session, args) => {
      if (args.length > 3) throw new RespError(SYNTAX)
      // Without a secret, any password is accepted for the user `default`, as in Redis.
      const isDefault = args.length === 3 && at(args, 1).toString() === 'default'
      if (!session.access.isOpen) logIn(session, at(args, args.length - 1))
      else if (!isDefault) throw new RespError(args.length === 2 ? NO_PASSWORD : WRONG_USER)
    }),
  },
  select: {
    arity: 2,
    flags: ['fast'],
    run: ok((session, args) => {
      // If the database does not exist, a client that ignores the error must not reach the keys of another program.
      session.hasDatabase = session.hasUsedKeys
      session.keys = session.keys.in(databaseAt(args, 1))
      session.hasDatabase = true
    }),
  },
  quit: {
    arity: -1,
    isImmediate: true,
    isOpen: true,
    isForSubscribers: true,
    run: (session) => session.quit(),
  },
  reset: {
    arity: 1,
    isImmediate: true,
    isOpen: true,
    isForSubscribers: true,
    run: (session) => session.reset(),
  },
  multi: {
    arity: 1,
    isImmediate: true,
    flags: ['noscript', 'fast'],
    run: ok((session) => session.transaction.begin()),
  },
  exec: { arity: 1, isImmediate: true, flags: ['noscript'], run: execute },
  discard: {
    arity: 1,
    isImmediate: true,
    flags: ['noscript', 'fast'],
    run: ok((session) => session.transaction.discard()),
  },
  watch: {
    arity: -2,
    isImmediate: true,
    flags: ['noscript', 'fast'],
    keys: ALL_KEYS,
    run: (session, [, ...keys]) => watch(session, keys),
  },
  unwatch: { arity: 1, flags: ['noscript', 'fast'], run: ok((session) => session.transaction.unwatch()) },
}

/** Replies `OK` unless `act` throws. */
function ok(act: CommandDefinition['run']): CommandDefinition['run'] {
  return (session, args) => {
    act(session, args)
    session.writer.simple('OK')
  }
}

function logIn({ access, keys, subscriptions }: RespSession, password: Buffer): void {
  const isAdmitted = access.logIn(password.toString())
  subscriptions.keep((kind, name) => isAdmitted && keys.maySubscribe(kind, name))
  if (!isAdmitted) throw new RespError(WRONG_PASSWORD)
}

function hello(session: RespSession, args: Args): void {
  const { writer, access } = session
  const version = args.length === 1 ? writer.version : toInteger(at(args, 1))
  if (version === undefined) throw new RespError('ERR Protocol version is not an integer or out of range')
  if (version !== 2 && version !== 3) throw new RespError('NOPROTO unsupported protocol version')
  let name: string | undefined
  for (let index = 2; index < args.length;) {
    const option = optionAt(args, index)
    if (option === 'auth' && index + 2 < args.length) {
      // A client may still be configured with the password of a Redis server. A node without a secret ignores it.
      if (!access.isOpen) logIn(session, at(args, index + 2))
      index += 3
    } else if (option === 'setname' && index + 1 < args.length) {
      name = clientName(at(args, index + 1))
      index += 2
    } else throw new RespError(`ERR Syntax error in HELLO option '${option}'`)
  }
  if (!access.isAdmitted)
    throw new RespError(
      'NOAUTH HELLO must be called with the client already authenticated, otherwise the HELLO <proto> AUTH <user> <pass> option can be used to authenticate the client and select the RESP protocol version at the same time',
    )
  writer.version = version
  session.name = name ?? session.name
  writer.map(7)
  for (const [field, value] of [
    ['server', 'redis'],
    ['version', REDIS_VERSION],
    ['proto', version],
    ['id', session.id],
    ['mode', 'standalone'],
    ['role', 'master'],
  ] as const) {
    writer.text(field)
    if (typeof value === 'number') writer.integer(value)
    else writer.text(value)
  }
  writer.text('modules')
  writer.array(0)
}

function clientName(arg: Buffer): string {
  const name = arg.toString()
  if (/[^!-~]/.test(name))
    throw new RespError('ERR Client names cannot contain spaces, newlines or special characters.')
  return name
}

export function unknownSubcommand(command: string, arg: Buffer): RespError {
  return new RespError(`ERR unknown subcommand '${arg.toString().slice(0, 128)}'. Try ${command} HELP.`)
}

export const CLIENT: CommandTable = {
  client: {
    arity: -2,
    flags: ['noscript'],
    run(session, args) {
      const verb = optionAt(args, 1)
      const run = Object.hasOwn(VERBS, verb) ? VERBS[verb] : undefined
      if (run === undefined) throw unknownSubcommand('CLIENT', at(args, 1))
      run(session, args)
    },
  },
}

const VERBS: Readonly<Record<string, (session: RespSession, args: Args) => void>> = {
  id: ({ id, writer }) => writer.integer(id),
  getname: ({ name, writer }) => (name === '' ? writer.null() : writer.text(name)),
  setname: ok((session, args) => {
    session.name = clientName(at(args, 2))
  }),
  setinfo: ok((session, args) => {
    const option = optionAt(args, 2)
    const text = clientName(at(args, 3))
    if (option === 'lib-name') session.library.name = text
    else if (option === 'lib-ver') session.library.version = text
    else throw new RespError(`ERR Unrecognized option '${option}'`)
  }),
  info: (session) => session.writer.verbatim(`${describe(session)}\n`),
  list(client) {
    // Seeing the addresses of other clients requires the same right as seeing the members.
    const shown = client.access.seesStatus ? [...client.all] : [client]
    const lines = shown.map((each) => `${describe(each)}\n`)
    // A name may be as long as a value, and the text is copied twice before the writer checks its size.
    const bytes = lines.reduce((sum, { length }) => sum + length, 0)
    client.memory.checkReply(0, bytes)
    client.writer.verbatim(lines.join(''))
  },
  reply(session, args) {
    const mode = optionAt(args, 2)
    if (mode === 'on') {
      session.silence = 'none'
      session.writer.isMuted = false
      session.writer.simple('OK')
    } else if (mode === 'off') session.silence = 'all'
    else if (mode === 'skip') session.silence = session.silence === 'all' ? 'all' : 'next'
    else throw new RespError(SYNTAX)
  },
  'no-evict': ({ writer }) => writer.simple('OK'),
  'no-touch': ({ writer }) => writer.simple('OK'),
  tracking() {
    throw new RespError('ERR CLIENT TRACKING is refused: this port has no client-side caching; turn it off')
  },
}

function describe({ id, keys, link, name, library, writer }: RespSession): string {
  const { name: libName, version: libVersion } = library
  return `id=${id} addr=${link.remote} name=${name} db=${keys.database} resp=${writer.version} lib-name=${libName} lib-ver=${libVersion}`
}
