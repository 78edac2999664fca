/** Pipelined commands must have the same effects and replies as commands that are sent one at a time. */

import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { HearsayError } from '../../src/core/errors.ts'
import type { Change } from '../../src/core/model/write-request.ts'
import type { WriteDone } from '../../src/host/host-api.ts'
import type { ChangeReply } from '../../src/resp/command-batch.ts'
import type { Keyspace } from '../../src/resp/keyspace.ts'
import { OrderedReplies } from '../../src/resp/ordered-replies.ts'
import { ReplyWriter } from '../../src/resp/reply-writer.ts'
import { SessionWrites } from '../../src/resp/session-writes.ts'
import { depth } from '../support/depth.ts'
import { startClient, startRedisNode } from '../support/nodes.ts'
import { redisSocket } from './redis-socket.ts'

const encode = (line: string): string => {
  const words = line.split(' ')
  return `*${words.length}\r\n${words.map((word) => `$${word.length}\r\n${word}\r\n`).join('')}`
}

/** Returns a function that sends the lines in one piece and returns the bytes of all replies. */
async function client(url: string): Promise<(lines: readonly string[]) => Promise<string>> {
  const { ask } = await redisSocket(url)
  const end = '$3\r\nend\r\n'
  return async (lines) => (await ask([...lines, 'PING end'].map(encode).join(''), end)).slice(0, -end.length)
}

const replySum: ChangeReply = (writer, sum) => writer.integer(Number(sum))
const byOf = (change: Change | undefined): number | undefined => (change?.kind === 'add' ? change.by : undefined)

describe('pipelined commands', () => {
  it('reach a watch without a boundary inside a transaction', async () => {
    const node = await startRedisNode()
    const send = await client(node.redisUrl)
    const types: string[] = []
    for await (const { type } of node.watch({ boundaries: true })) {
      if (type === 'ready') await send(['MULTI', 'SET a 1', 'GET a', 'SET b 1', 'EXEC'])
      types.push(type)
      if (types.length === 5) break
    }
    expect(types).toEqual(['ready', 'boundary', 'put', 'put', 'boundary'])
  })

  it('reach a watch with the last increment of a transaction before its boundary', async () => {
    const node = await startRedisNode()
    const send = await client(node.redisUrl)
    let count: unknown
    for await (const event of node.watch({ key: 'n', boundaries: true })) {
      if (event.type === 'ready') await send(['MULTI', 'SET a 1', 'INCR n', 'INCR n', 'EXEC'])
      if (event.type === 'put') count = event.value
      if (event.type === 'boundary' && count !== undefined) break
    }
    expect(count).toBe(2)
  })

  it('reach an embedded mirror immediately if a transaction changes a large hash and another key', async () => {
    const node = await startRedisNode()
    const send = await client(node.redisUrl)
    await send([`HSET hash ${Array.from({ length: 300 }, (_, i) => `f${i} 0`).join(' ')}`])
    const mirror = await node.mirror().ready
    await send(['MULTI', 'HSET hash f0 1', 'SET a 1', 'EXEC'])
    expect(mirror.get('a')).toBe(1)
    expect(mirror.get('hash')).toMatchObject({ f0: 1 })
  })

  it('have the same effects and replies as sequential ones', async () => {
    const made = await startRedisNode()
    const [together, alone] = [await client(made.redisUrl), await client(made.redisUrl)]
    await alone(['SELECT 1'])
    const step = fc.constantFrom(
      ...['SET a 1', 'SET a x', 'SET b 9007199254740990', 'SET b 2 EX 100', 'INCR a', 'INCR b', 'INCR c'],
      ...['INCRBY a -3', 'INCRBY b 4', 'INCRBY b x', 'GET a', 'GET b', 'DEL a', 'HSET c f v', 'SET a', 'MGET a b c'],
      ...['MULTI,INCR a,INCR a,EXEC', 'MULTI,SET b 1,SET b 2,GET b,EXEC', 'MULTI,SET b,EXEC'],
      ...['INCR a,INCR b,INCR c,INCR a,INCR a,INCR b', 'HSET h f 1,HSET h g 2,HSET a f 1,HSET h f 3', 'HGETALL h'],
      ...['SADD s x,SADD s y,SADD s x', `SADD s z,SADD s ${'x'.repeat(1_000)},SADD s z w,SADD s w`, 'SREM s x'],
      ...['ZADD z 1 x,ZADD z 2 y,ZADD z 3 x,ZADD z XX 4 y', 'ZINCRBY z 0.5 x,ZINCRBY z 2 y,ZINCRBY z 1 x'],
      ...['ZADD z 9007199254740990 x', 'ZINCRBY z inf y,ZINCRBY z 1 x,ZINCRBY z -inf y', 'ZRANGE z 0 -1 WITHSCORES'],
      'ZADD z INCR 5 m,ZADD z 1 x,ZADD z 2 x',
      'SET a -9000000000000000,INCRBY a 9000000000000000,INCRBY c 1,INCRBY a 9000000000000000,INCRBY c 1',
    )
    const steps = fc.array(fc.tuple(step, fc.integer({ min: 1, max: 4 })), { maxLength: 12 })
    await fc.assert(
      fc.property(steps, async (given) => {
        const all = ['DEL a b c h s z', ...given.flatMap(([text, times]) => Array<string>(times).fill(text))]
        let expected = ''
        for (const one of all) expected += await alone(one.split(','))
        expect(await together(all.flatMap((one) => one.split(',')))).toBe(expected.replaceAll('@db/1/', ''))
      }),
      { numRuns: depth(10, 60) },
    )
  })

  it('reach the node as one write if each makes one change, until a key repeats', () => {
    const { run, taken, sent } = session()
    run((writes) => {
      for (const key of ['a', 'b', 'a']) writes.change({ kind: 'put', key, value: Buffer.from(key) })
      writes.end()
      writes.change({ kind: 'add', key: 'n', element: '', by: 2 }, replySum)
      writes.change({ kind: 'add', key: 'n', element: '', by: 3 }, replySum)
      writes.change({ kind: 'add', key: 'm', element: '', by: 1 }, replySum)
      writes.change({ kind: 'add', key: 'o', element: '', by: 7 }, replySum)
    })
    expect(taken.map(({ changes }) => changes.map((change) => `${change.key} ${byOf(change)}`))).toEqual([
      ['a undefined', 'b undefined'],
      ['a undefined'],
      ['n 2'],
      ['n 3', 'm 1', 'o 7'],
    ])
    taken[0]?.answer({})
    taken[1]?.answer({})
    taken[2]?.answer({ results: [112] })
    taken[3]?.answer({ results: [115, 1, 7] })
    expect(sent()).toBe('+OK\r\n+OK\r\n+OK\r\n:112\r\n:115\r\n:1\r\n:7\r\n')
  })

  it('are not batched if the store has timestamps far in the future, or if a huge increment may be refused', () => {
    const ahead = session(true)
    ahead.run((writes) => {
      for (const key of ['a', 'b']) writes.change({ kind: 'put', key, value: Buffer.from(key) })
    })
    expect(ahead.taken).toHaveLength(2)
    const { run, taken } = session()
    const by = Number.MAX_SAFE_INTEGER
    run((writes) => {
      for (const key of ['n', 'm']) writes.change({ kind: 'add', key, element: '', by }, replySum)
    })
    expect(taken.map(({ changes: [change] }) => byOf(change))).toEqual([by, by])
  })

  it('reply in order around errors and muted replies, and notify watches and subscribers of each value', async () => {
    const made = await startRedisNode()
    const send = await client(made.redisUrl)
    const wrong = '-ERR value is not an integer or out of range\r\n'
    expect(await send(['INCRBY n 1', 'INCRBY n x', 'INCRBY n 1'])).toBe(`:1\r\n${wrong}:2\r\n`)
    expect(await send(['INCR n', 'CLIENT REPLY SKIP', 'INCR n', 'INCR n'])).toBe(':3\r\n:5\r\n')

    const watch = startClient(made.url).watch('job')
    expect((await watch.next()).value).toEqual({ type: 'ready', cursor: expect.any(String) })
    expect(await send(['SET job:1 1', 'SET job:2 2', 'SET job:1 3'])).toBe('+OK\r\n'.repeat(3))
    for (const [key, value] of Object.entries({ 'job:1': 1, 'job:2': 2 }))
      expect((await watch.next()).value).toMatchObject({ key, value })
    expect((await watch.next()).value).toMatchObject({ key: 'job:1', value: 3 })
  })

  it('get an error each if the node refuses their common write', () => {
    const { run, taken, sent, writes } = session()
    run(() => {
      for (const key of ['a', 'b']) writes.change({ kind: 'put', key, value: Buffer.from(key) })
    })
    expect(writes.waitingBytes).toBe(4)
    expect(writes.joinedCommands).toBe(1)
    taken[0]?.answer(new HearsayError('ERR_OVERLOADED', 'too many writes'))
    expect(sent()).toBe('-too many writes\r\n-too many writes\r\n')
    expect(writes.waitingBytes).toBe(0)
    expect(writes.joinedCommands).toBe(0)
  })
})

interface Taken {
  readonly changes: readonly Change[]
  answer(answer: HearsayError | { readonly results?: readonly number[] }): void
}

/** The writes of a client whose node answers when the test says so. */
function session(isAhead = false): {
  readonly writes: SessionWrites
  readonly taken: readonly Taken[]
  run(commands: (writes: SessionWrites) => void): void
  sent(): string
} {
  const taken: Taken[] = []
  let text = ''
  const replies = new OrderedReplies({ afterTurn: () => {} }, (bytes) => {
    text += bytes.toString()
  })
  const keys = {
    mustWrite: () => {},
    write(changes: readonly Change[], done: WriteDone<unknown>, _: unknown, ticket: unknown) {
      const written = { version: { time: 1, origin: 'o' }, acks: 1, isEnough: true }
      const answer: Taken['answer'] = (given) =>
        given instanceof HearsayError
          ? done(given, undefined, ticket)
          : done(undefined, { ...written, ...given }, ticket)
      taken.push({ changes, answer })
    },
  }
  const writes = new SessionWrites({
    replies,
    timers: { afterTurn: () => {} },
    notices: { areOn: false },
    hasTimesAhead: () => isAhead,
    isMerged: () => false,
    keys: () => keys as unknown as Keyspace,
    fill(slot, _, reply, commands) {
      const writer = new ReplyWriter()
      try {
        reply(writer)
      } catch (error) {
        for (let at = 0; at < commands; at++) writer.error((error as Error).message)
      }
      replies.fill(slot, writer.take())
    },
  })
  const run = (commands: (writes: SessionWrites) => void): void => {
    commands(writes)
    writes.end()
  }
  return { writes, taken, run, sent: () => text }
}
