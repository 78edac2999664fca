/**
 * The entry point for Redis clients. Even a node without a Redis port needs a part of it, because other nodes request
 * its subscriber counts.
 */

import { RepeatedWarnings } from '../access/repeated-warnings.ts'
import type { ConnectionAccount } from '../budget/connection-account.ts'
import type { LinkEvents } from '../core/ports.ts'
import type { Signals } from '../host/messages/signals.ts'
import { COMMANDS } from './commands/table.ts'
import { DatabaseSizes } from './database-sizes.ts'
import { PortCounts } from './port-counts.ts'
import { drainSessions } from './port-drain.ts'
import { Channels } from './pubsub/channels.ts'
import { ClusterSubscribers } from './pubsub/cluster-subscribers.ts'
import { KeyNotices } from './pubsub/key-notices.ts'
import { RespSession } from './resp-session.ts'
import type { RespLink, RespShared } from './resp-shared.ts'
import { ScanCursors } from './scan-cursors.ts'

type RespPortOptions = Pick<RespShared, 'api' | 'clock' | 'timers' | 'logger' | 'options' | 'budget'> & {
  readonly signals: Signals
}

export interface RespSessions {
  /** Starts a session for a new connection. */
  open(link: RespLink, account: ConnectionAccount): LinkEvents & Pick<RespSession, 'inputEnded'>
  /** Lets the current sessions answer their commands, and closes them. Resolves within three seconds. */
  drain(): Promise<void>
}

/**
 * Starts responding to other nodes' requests for subscriber counts. A node with a Redis port also calls the returned
 * function, once. From then on it counts the keys of each database, which adds a small cost to every write.
 */
export function prepareRespPort(port: RespPortOptions): () => RespSessions {
  const channels = new Channels(port.api.messages, port.options.prefix)
  const subscribers = new ClusterSubscribers(channels, port.signals, port.timers, port.options.prefix)
  return () => createSessions(port, channels, subscribers)
}

function createSessions(port: RespPortOptions, channels: Channels, subscribers: ClusterSubscribers): RespSessions {
  const { api, clock, options } = port
  const shared: RespShared = {
    ...port,
    channels,
    subscribers,
    warnings: new RepeatedWarnings(port.logger, clock),
    spellings: new Map(),
    unknownScripts: new Set(),
    notices: new KeyNotices(api, channels, options.prefix),
    counts: new PortCounts(clock),
    sizes: new DatabaseSizes(api.reads, options.prefix),
    startedMs: clock.monoMs(),
    cursors: new ScanCursors(api.reads),
  }
  // Count the existing keys now, so that the first `DBSIZE` does not have to.
  shared.sizes.latest()
  const all = new Set<RespSession>()
  let count = 0
  const open: RespSessions['open'] = (link, account) => {
    shared.counts.connections++
    const session = new RespSession(++count, link, account, shared, all, COMMANDS)
    all.add(session)
    return {
      opened: () => {},
      frame: (bytes) => session.frame(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)),
      drained: () => session.resume(),
      inputEnded: () => session.inputEnded(),
      closed: () => {
        all.delete(session)
        session.closed()
      },
    }
  }
  return { open, drain: () => drainSessions([...all], port.timers) }
}
