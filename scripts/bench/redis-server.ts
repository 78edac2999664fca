/**
 * Runs redis-server as a peer, alone or with a replica. Features that no flag enables are off, so that Redis does only
 * the measured work.
 */

import { spawnSync } from 'node:child_process'
import { freePorts } from '../support/free-ports.ts'
import { machineMs } from '../support/machine-clock.ts'
import type { Scope } from '../support/scope.ts'
import { Subprocess } from '../support/subprocess.ts'
import { until } from '../support/until.ts'
import { RedisClient } from './redis-client.ts'

const PROGRAM = 'redis-server'
const VERSION_LEAST = 7
const READY_WAIT_MS = 60_000
const SYNC_WAIT_MS = 30_000

/** The version of the installed Redis; `undefined` if there is none or it is too old. */
export function redisVersion(): string | undefined {
  const { stdout } = spawnSync(PROGRAM, ['--version'], { encoding: 'utf8' })
  const version = /v=(\S+)/.exec(stdout ?? '')?.[1]
  return Number.parseInt(version ?? '0', 10) < VERSION_LEAST ? undefined : version
}

interface Redis {
  readonly port: number
  readonly client: RedisClient
  readonly log: string
  /** Time from the spawn until the server accepted connections, ms. */
  readonly startMs: number
}

/** `flags`: directives of the Redis configuration file. Kills a server that is not ready in time. */
export async function startRedis(
  scope: Scope,
  dir: string,
  flags: Readonly<Record<string, string>> = {},
): Promise<Redis> {
  const [port = 0] = await freePorts(1)
  const all = { port: String(port), bind: '127.0.0.1', dir, save: '', appendonly: 'no', ...flags }
  const words = Object.entries(all).flatMap(([name, value]) => [`--${name}`, value])
  const spawnedMs = machineMs()
  const server = scope.keep(new Subprocess(PROGRAM, words, { stdio: ['ignore', 'pipe', 'ignore'] }))
  const late = setTimeout(() => server.kill(), READY_WAIT_MS)
  await server.until(/ready to accept connections/i).finally(() => clearTimeout(late))
  return { startMs: machineMs() - spawnedMs, port, client: new RedisClient(port), log: server.stdout.text }
}

/** Both servers write a log, rewrite it as Redis does by default, and sync it as `appendfsync` says. */
export async function startRedisPair(
  scope: Scope,
  dir: string,
  appendfsync: 'always' | 'everysec' | 'no',
  replicaFlags: Readonly<Record<string, string>> = {},
): Promise<[primary: Redis, replica: Redis]> {
  const flags = {
    appendonly: 'yes',
    appendfsync,
    'repl-diskless-sync-delay': '0',
  }
  const primary = await startRedis(scope, scope.folder('redis', dir), flags)
  const replica = await startRedis(scope, scope.folder('redis', dir), { ...flags, ...replicaFlags })
  await replica.client.call('REPLICAOF', '127.0.0.1', String(primary.port))
  await until('the replica follows', SYNC_WAIT_MS, async () =>
    (await replica.client.call('INFO', 'replication')).includes('master_link_status:up'),
  )
  return [primary, replica]
}
