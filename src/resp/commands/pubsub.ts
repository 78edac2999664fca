/** Publish/subscribe. Messages are delivered at most once to the subscribers on all nodes, and are not stored. */

import { notAllowed } from '../../access/rights.ts'
import { CHANNELS_MAX, type ChannelKind } from '../../wire/peer/signal-content.ts'
import { at, optionAt } from '../arguments.ts'
import { parseGlob } from '../glob.ts'
import { patternOf } from '../keyspace.ts'
import { sizeOfNames } from '../pubsub/cluster-subscribers.ts'
import { sizeOf } from '../pubsub/subscriptions.ts'
import type { ReplyWriter } from '../reply-writer.ts'
import type { Args } from '../request-parser.ts'
import { RespError } from '../resp-error.ts'
import type { CommandDefinition, CommandTable, RespSession } from '../resp-session.ts'
import { unknownSubcommand } from './connection.ts'

const TOO_MANY_NAMES =
  'ERR too many channels or patterns to fetch from the other nodes: list fewer, or send fewer calls at once'

export const PUBSUB: CommandTable = {
  subscribe: subscribing('subscribe', 'channel'),
  psubscribe: subscribing('psubscribe', 'pattern'),
  ssubscribe: subscribing('ssubscribe', 'shard'),
  unsubscribe: unsubscribing('unsubscribe', 'channel'),
  punsubscribe: unsubscribing('punsubscribe', 'pattern'),
  sunsubscribe: unsubscribing('sunsubscribe', 'shard'),
  publish: publishing(false),
  spublish: publishing(true),
  pubsub: { arity: -2, run: report },
}

function subscribing(verb: string, kind: ChannelKind): CommandDefinition {
  return {
    arity: -2,
    isForSubscribers: true,
    flags: ['pubsub', 'noscript', 'loading', 'stale'],
    run(session, [, ...args]) {
      const names = args.map((arg) => nameOf(session, kind, arg))
      const bytes = names.reduce((sum, name) => sum + sizeOf(kind, name), 0)
      session.memory.mustFit(bytes, 'the subscriptions need')
      for (const name of names) {
        session.subscriptions.add(kind, name)
        confirm(session, verb, kind, name)
      }
    },
  }
}

/** Throws unless the client may read the channel, or every channel that the pattern could match. */
function nameOf({ keys }: RespSession, kind: ChannelKind, arg: Buffer): string {
  if (kind !== 'pattern') return keys.channelOf(arg, 'subscribe')
  const pattern = patternOf(arg)
  if (!keys.maySubscribe(kind, pattern)) throw notAllowed('all channels of this pattern')
  return pattern
}

function unsubscribing(verb: string, kind: ChannelKind): CommandDefinition {
  return {
    arity: -1,
    isForSubscribers: true,
    flags: ['pubsub', 'noscript', 'loading', 'stale'],
    run(session, [, ...args]) {
      const names = args.length > 0 ? args.map((arg) => arg.toString()) : session.subscriptions.names(kind)
      if (names.length === 0) confirm(session, verb, kind, undefined)
      for (const name of names) {
        session.subscriptions.remove(kind, name)
        confirm(session, verb, kind, name)
      }
    },
  }
}

function confirm(session: RespSession, verb: string, kind: ChannelKind, name: string | undefined): void {
  session.announce((writer) => {
    writer.push(3)
    writer.text(verb)
    writer.text(name)
    writer.integer(session.subscriptions.countOf(kind))
  })
}

function publishing(isShard: boolean): CommandDefinition {
  return {
    arity: 3,
    flags: ['pubsub', 'loading', 'stale', 'fast'],
    run({ keys, shared, writer }, args) {
      const channel = keys.channelOf(at(args, 1), 'publish')
      // Copy the payload: it is a view of the socket's read buffer, and may be delivered after this turn.
      writer.integer(shared.channels.publish(channel, Buffer.from(at(args, 2)), isShard))
    },
  }
}

/** `PUBSUB`, which reports the subscribers of all nodes. */
function report(session: RespSession, args: Args): void {
  const verb = optionAt(args, 1)
  if (verb === 'channels') listChannels(session, 'channel', args)
  else if (verb === 'shardchannels') listChannels(session, 'shard', args)
  else if (verb === 'numpat') countPatterns(session)
  else if (verb === 'numsub') countSubscribers(session, false, args)
  else if (verb === 'shardnumsub') countSubscribers(session, true, args)
  else throw unknownSubcommand('PUBSUB', at(args, 1))
}

function listChannels(session: RespSession, kind: ChannelKind, args: Args): void {
  const { keys, memory } = session
  const glob = parseGlob(args.length > 2 ? patternOf(at(args, 2)) : '*')
  withNames(session, kind, glob.prefix, (writer, names) => {
    const shown = names.filter((name) => glob.matches(name) && keys.maySubscribe('channel', name))
    memory.mustFit(sizeOfNames(shown), 'the reply needs')
    writer.texts(shown)
  })
}

/** As in Redis, a pattern counts once, however many subscribers it has. */
function countPatterns(session: RespSession): void {
  withNames(session, 'pattern', '', (writer, patterns) => writer.integer(patterns.length))
}

/** Calls `reply` with the channels or patterns of all nodes that begin with `start`, each once. */
function withNames(
  session: RespSession,
  kind: ChannelKind,
  start: string,
  reply: (writer: ReplyWriter, names: readonly string[]) => void,
): void {
  const { channels, subscribers } = session.shared
  // Read these now, because the client's later commands run before the other nodes respond.
  const own = channels.names(kind).filter((name) => name.startsWith(start))
  const fill = session.later(sizeOfNames(own))
  subscribers.listRemote(kind, start, (remote) =>
    fill((writer) => {
      if (remote === undefined) throw new RespError(TOO_MANY_NAMES)
      reply(writer, [...new Set([...own, ...remote])])
    }),
  )
}

function countSubscribers(session: RespSession, isShard: boolean, args: Args): void {
  if (args.length - 2 > CHANNELS_MAX) throw new RespError(`ERR more than ${CHANNELS_MAX} channels`)
  const names = args.slice(2).map((arg) => session.keys.channelOf(arg, 'subscribe'))
  const fill = session.later()
  session.shared.subscribers.count(names, isShard, (counts) =>
    fill((writer) => {
      writer.array(2 * names.length)
      for (const [index, name] of names.entries()) {
        writer.text(name)
        writer.integer(counts[index] ?? 0)
      }
    }),
  )
}
