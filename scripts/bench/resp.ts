/**
 * Runs `redis-benchmark` with 50 clients against the Redis port of a node, and against Redis, in turns. Both keep their
 * data in memory, except where a row names the fsync mode. Other rows name the number of keys or elements.
 */

import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { freePorts } from '../support/free-ports.ts'
import { Scope } from '../support/scope.ts'
import type { BenchOptions } from './options.ts'
import { redisVersion, startRedis } from './redis-server.ts'
import { childNode } from './remote-node.ts'
import { type Bench, duel, type Row } from './rounds.ts'
import { VALUE_BYTES } from './samples.ts'

interface Load {
  readonly what: string
  readonly command: string
  /** The command for Redis, if it is another one. */
  readonly peerCommand?: string
  /** Commands that each client has in flight. */
  readonly pipeline: number
  readonly ratioAtLeast?: number
}

const SET = `set k:__rand_int__ ${'v'.repeat(VALUE_BYTES)}`
const IN_MEMORY: readonly Load[] = [
  { what: 'SET of 1,000 keys', command: SET, pipeline: 16 },
  { what: 'INCR of 1 counter; peer: SET', command: 'incr c', peerCommand: SET, pipeline: 16, ratioAtLeast: 1 },
  { what: 'INCR of 1,000 counters', command: 'incr c:__rand_int__', pipeline: 16 },
  { what: 'HSET of 1,000 fields', command: 'hset h f:__rand_int__ v', pipeline: 16 },
  { what: 'SADD of 1,000 members', command: 'sadd s m:__rand_int__', pipeline: 16 },
  { what: 'ZADD of 1,000 members', command: 'zadd z __rand_int__ m:__rand_int__', pipeline: 16 },
]
const DURABLE: readonly Load[] = [
  { what: 'SET, fsync always', command: SET, pipeline: 1, ratioAtLeast: 0.9 },
  { what: 'SET, fsync always', command: SET, pipeline: 16, ratioAtLeast: 0.7 },
]
const CLIENTS = 50
const KEYS = 1_000
/** A round without pipelines has so many times fewer commands. */
const UNPIPED_SHARE = 4

export const resp: Bench = {
  name: 'resp',
  about: 'writes of Redis clients, by redis-benchmark; peer: Redis',
  async run(options) {
    const version = redisVersion()
    if (version === undefined) throw new Error('skipped: redis-server 7 is not installed')
    const rows = [...(await compare(IN_MEMORY, false, options)), ...(await compare(DURABLE, true, options))]
    return rows.map((row) => ({ ...row, peer: `redis ${version}` }))
  },
}

async function compare(loads: readonly Load[], isDurable: boolean, options: BenchOptions): Promise<Row[]> {
  await using scope = new Scope()
  const flags = isDurable ? { appendonly: 'yes', appendfsync: 'always' } : {}
  const redis = await startRedis(scope, scope.folder('redis', options.dir), flags)
  const [port = 0] = await freePorts(1)
  const disk = isDurable ? ({ dataDir: scope.folder('bench', options.dir), fsync: 'always' } as const) : {}
  await childNode(scope, 'resp').ask('open', 'resp', { resp: `127.0.0.1:${port}`, ...disk })
  const rows: Row[] = []
  for (const { what, command, peerCommand = command, pipeline, ratioAtLeast } of loads) {
    const count = Math.ceil(options.puts / (pipeline === 1 ? UNPIPED_SHARE : 1))
    const turns = await duel({
      rounds: options.rounds,
      budgetMs: options.budgetMs,
      warmUp: true,
      ours: () => commandsPerSecond(port, command, pipeline, count),
      bare: () => commandsPerSecond(redis.port, peerCommand, pipeline, count),
    })
    const goal = ratioAtLeast === undefined ? undefined : { ratioAtLeast }
    rows.push({ what: `${what}, -P ${pipeline}`, unit: 'commands/s', ...turns, goal })
  }
  return rows
}

async function commandsPerSecond(port: number, command: string, pipeline: number, count: number): Promise<number> {
  const flags = `-h 127.0.0.1 -p ${port} -c ${CLIENTS} -r ${KEYS} -P ${pipeline} -n ${count} --csv ${command}`
  const { stdout } = await promisify(execFile)('redis-benchmark', flags.split(' '))
  const rate = stdout.trim().split('\n').at(-1)?.split(',')[1]
  return Number(JSON.parse(rate ?? ''))
}
