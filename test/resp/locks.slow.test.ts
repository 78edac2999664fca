/** `SET NX` and the scripts of locks, at real nodes. */

import type { Redis } from 'ioredis'
import { describe, expect, it } from 'vitest'
import { HearsayError } from '../../src/core/errors.ts'
import { type Entry, liveEntry } from '../../src/core/model/entry.ts'
import { agreeOn } from '../../src/resp/agreed-steps.ts'
import { plainSpelling } from '../../src/resp/commands/lock-scripts.ts'
import { type Reply, ReplyWriter } from '../../src/resp/reply-writer.ts'
import { errorText } from '../../src/resp/resp-error.ts'
import type { RespSession } from '../../src/resp/resp-session.ts'
import { describeTogether } from '../support/cleanup.ts'
import { eventually, startRedisNode } from '../support/nodes.ts'
import { redis } from './redis-socket.ts'

const ifOwn = (call: string): string =>
  `if redis.call("get",KEYS[1]) == ARGV[1] then return redis.call(${call}) else return 0 end`
const RELEASE = ifOwn('"del",KEYS[1]')
const EXTEND = ifOwn('"pexpire",KEYS[1],ARGV[2]')

const PYTHON_8_2_EXTEND = 'f650ac2fa05156805541dd787a3caff19639971b'
const PYTHON_8_2_REACQUIRE = 'b7a29bc31ede01e829a4ff0e816bb6aeb9d00dc9'
const SESAME_ACQUIRE = '6d9bc8e0d055cc1b78e5e2e827519051ffab4c72'
const SESAME_EXTEND = '16f6f2362ddb7b10e30cdf6308bdac3ab8f92358'
const SESAME_RELEASE = 'f4687b567912904ec2fd69635c950d0c746a81d3'

/** The reply of a script, and then the value of the key with its whole minutes to live. */
const OUTCOMES = [
  // The script, the hash of its plain spelling and its arguments. The outcomes for no value, "me" and "you".
  ['redis-py extend', 'c29de94c43cfd616681372fcf17fb9ea5739abeb', 'me 120000 0', '0', '1 me 3', '0 you 1'],
  ['redis-py extend anew', 'c29de94c43cfd616681372fcf17fb9ea5739abeb', 'me 120000 1', '0', '1 me 2', '0 you 1'],
  ['redis-py extend to nothing', 'c29de94c43cfd616681372fcf17fb9ea5739abeb', 'me 0 1', '0', '1', '0 you 1'],
  ['redis-py 8.2 extend', PYTHON_8_2_EXTEND, 'me 120000 0', '0', '1 me 3', '0 you 1'],
  ['redis-py 8.2 extend anew', PYTHON_8_2_EXTEND, 'me 120000 1', '0', '1 me 2', '0 you 1'],
  ['redis-py 8.2 extend to nothing', PYTHON_8_2_EXTEND, 'me 0 1', '0', '1 me 1', '0 you 1'],
  ['redis-py 8.2 shorten to nothing', PYTHON_8_2_EXTEND, 'me -120000 0', '0', '1 me 1', '0 you 1'],
  ['redis-py 8.2 reacquire', PYTHON_8_2_REACQUIRE, 'me 120000', '0', '1 me 2', '0 you 1'],
  ['redis-py 8.2 reacquire for no time', PYTHON_8_2_REACQUIRE, 'me 0', '0', '1 me 1', '0 you 1'],
  ['GET and EXPIRE', 'cef24766333b0e6444df11c172dd7c78afc3c229', 'me 120', '0', '1 me 2', '0 you 1'],
  ['Laravel add', 'ae24019ddc1ec58d72932113f8d0eede45872d42', 'me 120', 'OK me 2', 'null me 1', 'null you 1'],
  ['Laravel refresh', '5416972be4109addb2a72724ee2af25c1985d505', 'me 120', '0', '1 me 2', '0 you 1'],
  ['Laravel refresh for ever', '5416972be4109addb2a72724ee2af25c1985d505', 'me 0', '0', '1 me 0', '0 you 1'],
  ['redlock acquire', 'a3ec568e89e9dbffbc631742d069477ca775776a', 'me 120000', '1 me 2', '0 me 1', '0 you 1'],
  ['sesamecare acquire', SESAME_ACQUIRE, '0 me 120000', '1 me 2', '0 me 1', '0 you 1'],
  ['sesamecare extend', SESAME_EXTEND, '0 me 120000', '0', '1 me 2', '0 you 1'],
  ['sesamecare release', SESAME_RELEASE, '0 me', '0', '1', '0 you 1'],
  ['redsync delete', 'fe9dd8fd0e95f40d1e92073cdc11e64ea9f2e5e0', 'me', '-1', '1', '0 you 1'],
  ['redsync touch', '29f5771ec804f17bf1e93c7c23f92fb7cc077a7e', 'me 120000', '1 me 2', '1 me 2', '0 you 1'],
  [
    'redislock obtain',
    '3eefa8e863c2db14fe587fb2324fac8d22f05237',
    'me! 2 120000',
    'OK me! 2',
    'OK me! 2',
    'null you 1',
  ],
  ['redislock release', '5f417b0f2dc7e6a2fb9db3e85ff110d39bc0ae90', 'me', 'null', 'OK', 'null you 1'],
  ['Symfony save', '4b920210b2d30122ebef3e949a45603902712f96', '1.5 me 120000', '1 me 2', '1 me 2', 'null you 1'],
  ['Symfony exists', '074b0c402c68db7ea38723dac378c2f2ba5b9ba1', '1.5 me', 'null', '1 me 1', 'null you 1'],
] as const

describeTogether('a lock of a Redis client', () => {
  it.each([[[]], [['local']]] as const)('gets the replies of Redis, with the permissions %j', async (respAllow) => {
    const client = redis((await startRedisNode({ respAllow: [...respAllow] })).redisUrl)
    for (const [name, hash, args, ...expected] of OUTCOMES) {
      const outcomes: string[] = []
      for (const holder of [undefined, 'me', 'you']) {
        await (holder === undefined ? client.del('k') : client.set('k', holder, 'EX', 60))
        const reply = await client.evalsha(hash, 1, 'k', ...args.split(' '))
        const [value, seconds] = [await client.get('k'), await client.ttl('k')]
        outcomes.push(value === null ? `${reply}` : `${reply} ${value} ${Math.round(seconds / 60)}`)
      }
      expect(outcomes, name).toEqual(expected)
    }
  })

  it('a lock has one holder at a time, and can be extended and released on any node', async () => {
    const first = await startRedisNode()
    const others = await Promise.all(['n2', 'n3'].map((name) => startRedisNode({ name, seeds: [first.url] })))
    const clients = [first, ...others].map(({ redisUrl }) => redis(redisUrl))
    await eventually(() => [first, ...others].every((node) => node.members().length === 3))
    let holders = 0
    const work = async (client: Redis, at: number): Promise<void> => {
      const next = clients[(at + 1) % clients.length] as Redis
      for (let round = 0; round < 5; round++) {
        const token = `${at}/${round}`
        await eventually(() => client.set('lock', token, 'PX', 60_000, 'NX'))
        expect(++holders).toBe(1)
        expect(await next.eval(RELEASE, 1, 'lock', 'other')).toBe(0)
        expect(await next.eval(EXTEND, 1, 'lock', token, 90_000)).toBe(1)
        holders--
        expect(await client.eval(RELEASE, 1, 'lock', token)).toBe(1)
      }
    }
    await Promise.all(clients.map(work))
  })

  it('a script that selects a database locks there, whichever database its connection uses', async () => {
    const { redisUrl } = await startRedisNode()
    const [inFirst, inSecond] = [redis(`${redisUrl}/1`), redis(`${redisUrl}/2`)]
    expect(await inFirst.evalsha(SESAME_ACQUIRE, 1, 'k', 2, 'me', 600_000)).toBe(1)
    expect(await inSecond.evalsha(SESAME_ACQUIRE, 1, 'k', 2, 'you', 600_000)).toBe(0)
    expect(await inSecond.get('k')).toBe('me')
    expect(await inFirst.get('k')).toBeNull()
    await expect(inFirst.evalsha(SESAME_ACQUIRE, 1, 'k', 16, 'me', 600_000)).rejects.toThrow('out of range')
    await expect(inFirst.evalsha(SESAME_ACQUIRE, 2, 'a', 'b', 0, 'me', 600_000)).rejects.toThrow('takes one key')
  })

  it('a script that selects a database discards its transaction, even with respAllow: local', async () => {
    const client = redis((await startRedisNode({ respAllow: ['local'] })).redisUrl)
    const transaction = client.multi().set('other', 1).evalsha(SESAME_ACQUIRE, 1, 'k', 2, 'me', 600_000)
    const refusal = await transaction.exec().catch((error) => error)
    expect(refusal.message).toMatch('EXECABORT')
    expect(refusal.previousErrors[0].message).toMatch('selects a database')
    expect(await client.get('other')).toBeNull()
  })

  it('EVALSHA accepts a variant of a known script once the node has seen its text', async () => {
    const client = redis((await startRedisNode()).redisUrl)
    const hash = String(await client.script('LOAD', `-- Mine.\n${RELEASE}`))
    const replies = await client.pipeline().set('k', 'me', 'NX').evalsha(hash, 1, 'k', 'me').get('k').exec()
    expect(replies?.map(([error, reply]) => error ?? reply)).toEqual(['OK', 1, null])
    expect(await client.script('EXISTS', hash, '0')).toEqual([1, 0])
  })

  it('a lock is refused with a reason for several keys, inside MULTI, and on a counter', async () => {
    const client = redis((await startRedisNode()).redisUrl)
    await expect(client.eval(RELEASE, 2, 'a', 'b', 'me')).rejects.toThrow('takes one key')
    expect(String(await client.multi().eval(RELEASE, 1, 'a', 'me').exec())).toContain('inside MULTI is refused')
    await client.incr('n')
    await expect(client.eval(RELEASE, 1, 'n', '1')).rejects.toThrow(/merged value.*nothing was written/)
    expect(await client.setnx('n', 'me')).toBe(0)
    expect(await client.del('n')).toBe(1)
    expect(await client.setnx('n', 'me')).toBe(1)
    expect(await client.eval(RELEASE, 1, 'n', 'me')).toBe(1)
    expect(await client.get('n')).toBe(null)
  })

  it('acquiring a lock notifies subscribers of the new key', async () => {
    const { redisUrl } = await startRedisNode()
    const [client, subscriber] = [redis(redisUrl), redis(redisUrl)]
    const heard: string[] = []
    subscriber.on('message', (_, event) => heard.push(event))
    await client.config('SET', 'notify-keyspace-events', 'KAn')
    await subscriber.subscribe('__keyspace@0__:k')
    await client.set('k', 'me', 'NX')
    await client.eval(RELEASE, 1, 'k', 'me')
    await eventually(() => heard.includes('del'))
    expect(heard).toEqual(['new', 'set', 'del'])
  })
})

describe('normalizing a script', () => {
  it.each([
    `if redis.call('GET', KEYS[1]) == ARGV[1] then\n  return redis.call('UNLINK', KEYS[1]);\nend\nreturn 0;`,
    `--[[ Only\nmine. ]] if (ARGV[1] == redis.call('get', KEYS[1])) then return redis.call('del', KEYS[1]) else return 0 end`,
  ])('ignores a cosmetic difference: %j', (text) => expect(plainSpelling(text)).toBe(plainSpelling(RELEASE)))

  it.each([
    RELEASE.replace('==', '~='),
    RELEASE.replace('0', '1'),
    `--[[ First: ]] redis.call('incr', 'n')\n${RELEASE}`,
  ])('preserves a difference in meaning: %j', (text) => expect(plainSpelling(text)).not.toBe(plainSpelling(RELEASE)))
})

describe('a creation whose agreed write fails', () => {
  const value = liveEntry('k', 1, 'n1/1', Buffer.from('1'), 0)

  /** The reply to the client. The node shows `arrived` when the write fails. */
  function replyAfter(error: HearsayError, arrived?: Entry): string {
    const writer = new ReplyWriter()
    let nowMs = 0
    const end = (reply: Reply): void => {
      try {
        reply(writer)
      } catch (thrown) {
        writer.error(errorText(thrown))
      }
    }
    const session = {
      block: () => end,
      keys: { mustWrite() {}, readKey() {}, write: (_: unknown, done: (error: HearsayError) => void) => done(error) },
      shared: {
        options: {},
        startedMs: 0,
        clock: { monoMs: () => nowMs++ * 1_000 },
        api: { reads: { get: () => arrived }, readAgreed: (_: string, __: number, done: () => void) => done() },
      },
    }
    agreeOn(session as unknown as RespSession, 'k', (held) =>
      held === undefined
        ? { change: { kind: 'put', key: 'k', value: value.value }, reply: (to) => to.integer(1) }
        : { isRejected: true, reply: (to) => to.integer(0) },
    )
    return writer.take().toString().trim()
  }

  it('replies that the key is taken if a plain or a merged value has arrived', () => {
    for (const code of ['ERR_VERSION_CHANGED', 'ERR_INVALID_ARGUMENT'] as const)
      expect(replyAfter(new HearsayError(code, 'why'), value)).toBe(':0')
  })

  it('gives the reason, and reports whether the key may have been written', () => {
    expect(replyAfter(new HearsayError('ERR_NO_VOTERS', 'why'))).toBe('-NOREPLICAS why; nothing was written')
    expect(replyAfter(new HearsayError('ERR_NO_MAJORITY', 'why', { maybeApplied: true }), value)).toBe(
      '-NOREPLICAS why; the key may have been written',
    )
  })

  it('fails after its timeout', () => {
    expect(replyAfter(new HearsayError('ERR_VERSION_CHANGED', 'why'))).toMatch(/^-NOREPLICAS the key changes too often/)
  })
})
