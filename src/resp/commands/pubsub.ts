/** Publish/subscribe. Messages are delivered at most once to the subscribers on all nodes, and are not stored. */

import { notAllowed } from '../../access/rights.ts'
import { CHANNELS_MAX } from '../../wire/peer/signal-content.ts'
import { parseGlob } from '../glob.ts'
import type { ChannelKind } from '../pubsub/channels.ts'
import { sizeOf } from '../pubsub/subscriptions.ts'
import type { Args } from '../request-parser.ts'
import { RespError } from '../resp-error.ts'
import type { CommandDefinition, CommandTable, RespSession } from '../resp-session.ts'
import { unknownSubcommand } from './connection.ts'
import { at, optionAt } from './definition.ts'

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
  const pattern = arg.toString()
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

function report(session: RespSession, args: Args): void {
  const { writer, shared, keys } = session
  const { channels } = shared
  const verb = optionAt(args, 1)
  if (verb === 'channels' || verb === 'shardchannels') {
    const glob = parseGlob(args.length > 2 ? at(args, 2).toString() : '*')
    writer.texts(
      channels
        .names(verb === 'shardchannels')
        .filter((name) => glob.matches(name) && keys.maySubscribe('channel', name)),
    )
  } else if (verb === 'numpat') writer.integer(channels.patternCount)
  else if (verb === 'numsub' || verb === 'shardnumsub') {
    if (args.length - 2 > CHANNELS_MAX) throw new RespError(`ERR more than ${CHANNELS_MAX} channels`)
    const names = args.slice(2).map((arg) => keys.channelOf(arg, 'subscribe'))
    const fill = session.later()
    channels.count(names, verb === 'shardnumsub', (counts) =>
      fill((reply) => {
        reply.array(2 * names.length)
        for (const [index, name] of names.entries()) {
          reply.text(name)
          reply.integer(counts[index] ?? 0)
        }
      }),
    )
  } else throw unknownSubcommand('PUBSUB', at(args, 1))
}
