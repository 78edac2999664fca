/** The state of a node never makes it apply only some writes of a transaction, or apply them at different times. */

import { afterEach, describe, expect, it, vi } from 'vitest'
import { DiskHealth } from '../../src/host/disk/disk-health.ts'
import { systemClock } from '../../src/platform/clock.ts'
import { startRedisNode } from '../support/nodes.ts'
import { redis } from './redis-socket.ts'

type Client = ReturnType<typeof redis>

afterEach(() => vi.restoreAllMocks())

/** Returns the reply or the error of each command. */
async function execute(client: Client, ...lines: readonly string[]): Promise<readonly unknown[]> {
  const results = await client.multi(lines.map((line) => line.split(' '))).exec()
  return (results ?? []).map(([error, reply]) => error ?? reply)
}

async function connectWithValues(): Promise<Client> {
  const client = redis((await startRedisNode()).redisUrl)
  await client.mset('old', '1', 'other', '1')
  return client
}

describe('a transaction on a full disk', () => {
  async function fillDisk(): Promise<Client> {
    const spy = vi.spyOn(DiskHealth.prototype, 'refusalOf')
    const client = await connectWithValues()
    const disk = spy.mock.contexts[0] as DiskHealth
    disk.roomChanged('reserve')
    return client
  }

  it.each(['set new 1', 'hset old f 1', 'expire other 9'])('deletes nothing if it contains %s', async (line) => {
    const client = await fillDisk()
    await expect(execute(client, 'del old', line)).rejects.toThrow(/^EXECABORT .* MISCONF/)
    expect(await client.get('old')).toBe('1')
  })

  it.each(['getex other', 'expire missing 9', 'expire other 0', 'persist other'])('can still run %s', async (line) => {
    expect(await execute(await fillDisk(), 'del old', line)).not.toContainEqual(expect.any(Error))
  })

  it('can still read and delete', async () => {
    expect(await execute(await fillDisk(), 'get old', 'del old')).toEqual(['1', 1])
  })
})

describe('a transaction with a token', () => {
  async function logIn(): Promise<Client> {
    const node = await startRedisNode({ secret: 'a-secret-that-is-long-enough-for-a-cluster', respAllow: ['local'] })
    const password = await node.token({ name: 'ada', read: '', write: ['own/', '@db/2/'] })
    const client = redis(node.redisUrl, { password })
    await client.set('own/old', '1')
    return client
  }

  it.each([
    'set foreign 1',
    'zmpop 1 foreign min',
    'mset own/a 1 foreign 1',
    'select 1;set own/a 1',
    'copy own/a own/b db 1',
  ])('deletes nothing if the token forbids %s', async (lines) => {
    const client = await logIn()
    await expect(execute(client, 'del own/old', ...lines.split(';'))).rejects.toThrow(/^EXECABORT .* NOPERM/)
    expect(await client.get('own/old')).toBe('1')
  })

  it.each(['get foreign', 'getex foreign', 'sunionstore own/a foreign', 'copy foreign a db 2', 'select 2;set a 1'])(
    'needs no further rights for %s',
    async (lines) => {
      expect(await execute(await logIn(), ...lines.split(';'))).not.toContainEqual(expect.any(Error))
    },
  )
})

describe('a transaction beyond a limit', () => {
  const LARGE = 'x'.repeat(1_000_000)
  const LONG = 'x'.repeat(2_000)

  it.each([
    ['an empty key', 'set  1'],
    ['a key of another database', 'mset a 1 @db/1/a 1'],
    ['a long field', `hset new ${LONG} 1`],
    ['a long member', `sadd new a ${LONG}`],
    ['a long scored member', `zadd new ch 1 ${LONG}`],
    ['a large value', `set new ${'x'.repeat(2 ** 20 + 1)}`],
    ['a large MSET', `mset ${[...'abcde'].map((key) => `${key} ${LARGE}`).join(' ')}`],
  ])('deletes nothing if it contains %s', async (_, line) => {
    const client = await connectWithValues()
    await expect(execute(client, 'del old', line)).rejects.toThrow(/^EXECABORT/)
    expect(await client.get('old')).toBe('1')
  })

  it.each(['getex stored ex 9', 'expire stored 9', 'expire new 9'])(
    'is aborted if %s is repeated too often',
    async (line) => {
      const client = redis((await startRedisNode({ memoryBytesMax: 2 ** 24 })).redisUrl)
      await client.set('stored', LARGE)
      const lines = [`set new ${LARGE}`, ...new Array<string>(100).fill(line)]
      await expect(execute(client, ...lines)).rejects.toThrow(/^EXECABORT .* too much memory/)
    },
  )

  it('refuses short replies between writes once they have used up the budget', async () => {
    const client = redis((await startRedisNode({ memoryBytesMax: 2 ** 24 })).redisUrl)
    await client.set('stored', 'x'.repeat(50_000))
    const replies = await execute(client, ...new Array<string[]>(800).fill(['getex stored', 'incr count']).flat())
    expect(replies.at(-2)).toBeInstanceOf(Error)
    expect(replies.at(-1)).toBe(800)
  })
})

describe('a transaction', () => {
  it('sees no time pass, so that the counter of a rate limit keeps its expiry', async () => {
    const client = await connectWithValues()
    // The expiry of a counter is rounded to an even millisecond.
    let nowMs = 2 * Math.ceil(systemClock.wallMs() / 2)
    vi.spyOn(systemClock, 'wallMs').mockImplementation(() => (nowMs += 10))
    expect(await execute(client, 'set hits 0 px 6 nx', 'incr hits', 'pttl hits')).toEqual(['OK', 1, 6])
  })

  it('completes its writes after its replies have grown too large', async () => {
    const client = await connectWithValues()
    await client.set('large', 'x'.repeat(1_000_000))
    await execute(client, 'del old', ...new Array<string>(70).fill('get large'), 'set new 1')
    expect(await client.get('new')).toBe('1')
  })
})
