/** Opens the port for Redis clients, if the node has one. */

import { createHash } from 'node:crypto'
import { arch, release, type } from 'node:os'
import { isLoopback } from '../access/host-name.ts'
import type { ConnectionBudget } from '../budget/connection-budget.ts'
import type { Logger } from '../core/ports.ts'
import type { Host } from '../host/host.ts'
import { systemClock, systemTimers } from '../platform/clock.ts'
import { residentBytes } from '../platform/memory.ts'
import { programVersion } from '../platform/program-version.ts'
import { prepareRespPort, type RespSessions } from '../resp/resp-port.ts'
import type { RespOptions } from '../resp/resp-shared.ts'
import { listenTcp, type TcpListening } from '../transport/tcp-listener.ts'
import type { TlsOptions } from '../transport/tls-port.ts'
import type { Listening } from '../transport/ws-listener.ts'
import { type NodeSettings, parseListen } from './node-options.ts'

const CONNECTIONS_MAX = 10_000

export interface RedisPort extends Listening {
  /**
   * Refuses new clients, and disconnects the others once their commands are answered. Resolves with a function that
   * reopens the port, unless another caller has drained or closed it too.
   */
  drain(): Promise<() => void>
}

export async function openRedisPort(
  host: Host,
  settings: NodeSettings,
  budget: ConnectionBudget,
  logger: Logger,
  tls: TlsOptions | undefined,
): Promise<RedisPort | undefined> {
  const { resp, respPrefix, respAllow } = settings
  const options: RespOptions = {
    prefix: respPrefix ?? '',
    allowsLocal: respAllow.includes('local'),
    allowsFlush: respAllow.includes('flush'),
    clientsMax: CONNECTIONS_MAX,
    version: programVersion(),
    system: `${type()} ${release()} ${arch()}`,
    architectureBits: /64|s390x/.test(arch()) ? 64 : 32,
    processId: process.pid,
    sha1Of: (text: Uint8Array) => createHash('sha1').update(text).digest('hex'),
    usage,
  }
  // Even a node without a Redis port must tell its peers that it has no subscribers.
  const createSessions = prepareRespPort({
    api: host,
    signals: host.signals,
    clock: systemClock,
    timers: systemTimers,
    logger,
    options,
    budget,
  })
  if (resp === undefined) return undefined
  const sessions = createSessions()
  const listening = await listenTcp({
    ...parseListen(resp),
    connectionsMax: CONNECTIONS_MAX,
    onConnection: sessions.open,
    refusal: '-ERR max number of clients reached\r\n',
    budget,
    tls,
    logger,
  })
  logger.info({ host: listening.host, port: listening.port }, 'The node accepts Redis clients')
  if (tls === undefined && host.access.secrets().all.length > 0 && !isLoopback(listening.host))
    logger.warn(
      { host: listening.host },
      'Tokens and data of Redis clients are not encrypted: set tlsCert and tlsKey, or keep the port on a private network',
    )
  return redisPortOf(listening, sessions)
}

function redisPortOf(listening: TcpListening, sessions: RespSessions): RedisPort {
  /** The number of callers that want the port closed. */
  let closers = 0
  const reopen = (): void => {
    closers--
    if (closers === 0) listening.resume()
  }
  return {
    host: listening.host,
    port: listening.port,
    async drain() {
      closers++
      listening.pause()
      await sessions.drain()
      return reopen
    },
    close() {
      closers++
      return listening.close()
    },
  }
}

function usage(): ReturnType<RespOptions['usage']> {
  const { user, system } = process.cpuUsage()
  return { residentBytes: residentBytes() ?? 0, userSeconds: user / 1e6, systemSeconds: system / 1e6 }
}
