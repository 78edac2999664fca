/** A transaction never writes more than was estimated before it ran, or it could be refused halfway. */

import { expect, it, onTestFinished, vi } from 'vitest'
import { seededRng } from '../../sim/seeded-rng.ts'
import { BatchSize } from '../../src/core/model/batch-size.ts'
import { SizeEstimate } from '../../src/core/values/size-estimate.ts'
import { startRedisNode } from '../support/nodes.ts'
import { redis } from './redis-socket.ts'

const ROUNDS = 360
/** The script with which django-redis increments a key. */
const INCREMENT = '4d15273b16b10c15e1d9202cbe93c959ab7d250b'
/** Laravel's script that deletes entries, and removes them from their tags. */
const FLUSH = '0ac91c2441693ed2eff8962098e732d5260e19c7'

type Command = (string | number)[]

/** The sizes lie around those at which a value gets an index, or markers. */
function commandMaker(seed: number): (prefix: string) => Command[] {
  const rng = seededRng(seed)
  const below = (end: number): number => Math.floor(rng() * end)
  const oneOf = <T>(...choices: T[]): T => choices[below(choices.length)] as T
  return (prefix) => {
    const key = (type: string): string => `${prefix}${below(10) === 0 ? oneOf('s', 'z', 'h', 'c') : type}${below(2)}`
    const any = (): string => key(oneOf('s', 'z', 'h', 'c'))
    const count = (): number => oneOf(1, 3, 40, 70, 200, 300)
    const nameOf = (at: number): string => `m${at}`.padEnd(at % 7 === 0 ? 60 : 0, 'x')
    const name = (): string => nameOf(below(300))
    const names = (from = below(100)): string[] => Array.from({ length: count() }, (_, at) => nameOf(from + at))
    const each = (command: string, target: string, args: (name: string) => Command): Command[] =>
      names().map((one) => [command, target, ...args(one)])
    const rank = (): number => oneOf(0, 0, 5, 100, -1, -1, -5, -100)
    return oneOf<() => Command[]>(
      () => [['sadd', key('s'), ...names()]],
      () => [['hset', key('h'), ...names().flatMap((one) => [one, oneOf('1', '+5', 'text')])]],
      () => [['zadd', key('z'), ...oneOf([], [], ['xx'], ['gt']), ...names().flatMap((one) => [below(100), one])]],
      () => each('hincrby', key('h'), (one) => [one, 1]),
      () => each('zincrby', key('z'), (one) => [below(100), one]),
      () => [oneOf<Command>(['hincrbyfloat', key('h'), name(), 0.5], ['zadd', key('z'), 'incr', 1, name()])],
      () => [
        oneOf<Command>(['incr', key('c')], ['incrbyfloat', key('c'), 0.5], ['evalsha', INCREMENT, 1, key('c'), 1]),
      ],
      () => [['evalsha', FLUSH, 3, name(), any(), name(), 'prefix', key('z')]],
      () => [[...oneOf(['srem', key('s')], ['hdel', key('h')], ['zrem', key('z')]), ...names()]],
      () => [[...oneOf(['spop', key('s')], ['zpopmin', key('z')], ['zpopmax', key('z')]), count()]],
      () => [
        oneOf<Command>(
          ['zmpop', 2, key('z'), key('z'), 'min', 'count', count()],
          ['smove', key('s'), key('s'), name()],
        ),
      ],
      () => [['zremrangebyrank', key('z'), rank(), rank()]],
      () => [
        oneOf<Command>(
          ['zremrangebyscore', key('z'), below(50), below(150)],
          ['zremrangebylex', key('z'), '-', `[${name()}`],
        ),
      ],
      () => [[oneOf('sunionstore', 'sinterstore', 'sdiffstore'), key('s'), key('s'), key('s')]],
      () => [[oneOf('zunionstore', 'zinterstore', 'zdiffstore'), key('z'), 2, key('z'), key(oneOf('s', 'z'))]],
      () => [['zrangestore', key('z'), key('z'), rank(), rank(), ...oneOf([], ['rev'])]],
      () => [
        [
          'zrangestore',
          key('z'),
          key('z'),
          ...oneOf<Command>([10, 90], [90, 10, 'rev']),
          'byscore',
          'limit',
          below(20),
          count(),
        ],
      ],
      () => [
        oneOf(
          ['rename', any(), any()],
          ['renamenx', any(), any()],
          ['copy', any(), any()],
          ['copy', any(), any(), 'replace'],
        ),
      ],
      () => [oneOf<Command>(['del', any()], ['set', any(), 1], ['set', any(), 1, 'nx'], ['set', any(), 1, 'ex', 900])],
      () => [['expire', any(), 900 + below(900)]],
      () => [['expire', any(), oneOf(900, 1800, 0), ...oneOf([], ['nx'], ['xx'], ['gt'])]],
      () => [[oneOf('persist', 'ttl'), any()]],
    )()
  }
}

it.each([1, 2, 3])('random transactions stay within their estimate, with the seed %d', async (seed) => {
  const client = redis((await startRedisNode({ respAllow: ['local'], memoryBytesMax: 2 ** 30 })).redisUrl)
  const totals = vi.spyOn(SizeEstimate.prototype, 'total')
  const changes = vi.spyOn(BatchSize.prototype, 'addChange')
  onTestFinished(() => void vi.restoreAllMocks())
  // The node's own upkeep is measured by other instances.
  await client.set('first', 1)
  const [ofCall] = changes.mock.contexts
  const next = commandMaker(seed)
  for (let round = 0; round < ROUNDS; round++) {
    const commands = Array.from({ length: 1 + (round % 8) }, () => next(`${Math.floor(round / 40)}/`)).flat()
    totals.mockClear()
    changes.mockClear()
    await client.multi(commands).exec()
    const estimate: BatchSize = totals.mock.results[0]?.value
    const logged = changes.mock.calls.filter((_, at) => changes.mock.contexts[at] === ofCall)
    const written = new BatchSize()
    for (const [change] of logged) written.addChange(change)
    const shown = `round ${round}: ${commands
      .map((command) => `${command.slice(0, 6).join(' ')} (${command.length})`)
      .slice(-30)
      .join(', ')}`
    expect(written.entries, shown).toBeLessThanOrEqual(estimate.entries)
    expect(written.bytes, shown).toBeLessThanOrEqual(estimate.bytes)
  }
})
