/** A node that stops or leaves answers each Redis command, or closes the connection before the command has an effect. */

import { once } from 'node:events'
import type { Redis } from 'ioredis'
import { expect, it } from 'vitest'
import { scratchFolder } from '../support/cleanup.ts'
import { eventually, startClient, startCluster, startRedisNode } from '../support/nodes.ts'
import { redis, redisSocket } from './redis-socket.ts'

const RELEASE = 'if redis.call("get",KEYS[1]) == ARGV[1] then return redis.call("del",KEYS[1]) else return 0 end'
const OPTIONS = { resp: '127.0.0.1:0', faults: true }
const RESENDING = { maxRetriesPerRequest: null, retryStrategy: () => 20 }

type Workload = (client: Redis, key: string, round: number) => Promise<void>

const WORKLOADS: readonly Workload[] = [
  async (client, key) => {
    expect(await client.set(key, 'me', 'NX')).toBe('OK')
    expect(await client.eval(RELEASE, 1, key, 'me')).toBe(1)
  },
  async (client, key, round) => expect(await client.incr(key)).toBe(round),
  async (client, key, round) => expect(await client.append(key, 'x')).toBe(round),
  async (client, key, round) => expect(await client.multi().append(key, 'x').exec()).toEqual([[null, round]]),
  async (client, key, round) => {
    const replies = await client.pipeline().setnx(key, 'me').incr(`${key}/n`).getdel(key).exec()
    expect(replies?.map(([error, reply]) => error ?? reply)).toEqual([1, round, 'me'])
  },
]

it.each([
  ['an automatic voter', 'close', []],
  ['an automatic voter', 'leave', []],
  ['a node that does not vote', 'close', ['b']],
  ['a node that does not vote', 'leave', ['b']],
] as const)('fails and repeats no command at %s during %s', async (_, verb, voters) => {
  const [a, b] = await startCluster('ab', { ...OPTIONS, voters: [...voters] })
  const open = (): Redis => redis(String(a.redisUrl), RESENDING)
  const shared = open()
  await eventually(() => shared.getset('first', 1).catch(() => false))
  const jobs = WORKLOADS.flatMap((workload) => [shared, open()].map((client) => ({ workload, client, rounds: 0 })))
  let isOver = false
  const outcomes = Promise.allSettled(
    jobs.map(async (job, index) => {
      while (!isOver) await job.workload(job.client, `key/${index}`, ++job.rounds)
    }),
  )
  await eventually(() => jobs.every(({ rounds }) => rounds > 2))
  // The clients reconnect to the other node, as they would through a proxy.
  await a[verb]()
  for (const { client } of jobs) client.options.port = Number(new URL(String(b.redisUrl)).port)
  isOver = true
  expect((await outcomes).filter(({ status }) => status === 'rejected')).toEqual([])
})

it('completes a transaction that has begun, and delivers its message', async () => {
  const node = await startRedisNode({ dataDir: scratchFolder() })
  const [idle, writer] = [await redisSocket(node.redisUrl), await redisSocket(node.redisUrl)]
  const subscriber = redis(node.redisUrl)
  await subscriber.subscribe('news')
  const message = once(subscriber, 'message')
  await writer.ask('MULTI\nPUBLISH news last\n', 'QUEUED\r\n')
  void node.close()
  await once(idle.socket, 'close')
  expect(await writer.ask('EXEC\n', '\r\n')).toBe('*1\r\n:1\r\n')
  expect(await message).toEqual(['news', 'last'])
})

it('does not answer the commands that still wait for other nodes', async () => {
  const [a] = await startCluster('ab', { ...OPTIONS, voters: ['b'] })
  await startClient(a.url).admin.fault(['b'])
  const replies: string[] = []
  const closings: Promise<unknown>[] = []
  for (const command of ['SET lock me NX', 'GETDEL code', 'WATCH stock', 'WAIT 1 0']) {
    const { socket, ask } = await redisSocket(String(a.redisUrl))
    await ask(`SET k v\n${command}\n`, '\r\n')
    socket.on('data', (bytes) => replies.push(String(bytes)))
    closings.push(once(socket, 'close'))
  }
  await Promise.all([a.close(), ...closings])
  // `WAIT` ends by itself if the other node is declared dead first.
  expect(replies.filter((reply) => reply !== ':0\r\n')).toEqual([])
})

it('serves clients again after `leave` has failed', async () => {
  const [a] = await startCluster('ab', OPTIONS)
  await a.setVoters(['a'])
  const client = redis(String(a.redisUrl), RESENDING)
  await client.ping()
  await Promise.all([once(client, 'close'), expect(a.leave()).rejects.toThrow()])
  expect(await client.set('k', 'v')).toBe('OK')
})
