/** The requests of typical applications, each written as one would for hearsay, for ioredis and for the bare store. */

import type { Store } from 'hearsay/client'
import type { Redis } from 'ioredis'
import type { BareCall } from './bare-node.ts'

export const FLAG_COUNT = 100
export const TTL_MS = 600_000

const SESSION = { user: 'ada', cart: [1, 2, 3], note: 'x'.repeat(200) }
/** One in so many requests to the cache is a write. */
const CACHE_WRITE_INTERVAL = 20

export const WORKLOADS = [
  'read a flag',
  'cache, 95 % reads',
  'read and renew a session',
  'save a session',
  'count a rate limit',
  'set a field of a small hash',
] as const

/** Each function makes one request for the user with this number. */
export type Requests = Readonly<Record<(typeof WORKLOADS)[number] | 'set a flag', (user: number) => Promise<unknown>>>

export function hearsayRequests(kv: Store<unknown>): Requests {
  const read = (user: number): Promise<unknown> => kv.get(`session/${user}`)
  const save = (user: number): Promise<unknown> => kv.put(`session/${user}`, SESSION, { ttl: TTL_MS })
  return {
    'set a flag': (user) => kv.put(`flag/${user % FLAG_COUNT}`, true),
    'read a flag': (user) => kv.get(`flag/${user % FLAG_COUNT}`),
    'cache, 95 % reads': (user) => (user % CACHE_WRITE_INTERVAL === 0 ? save(user) : read(user)),
    'read and renew a session': async (user) => {
      await read(user)
      await kv.touch(`session/${user}`, { ttl: TTL_MS })
    },
    'save a session': save,
    'count a rate limit': (user) => kv.counter(`limit/${user}`).add(1, { ttl: TTL_MS }),
    'set a field of a small hash': (user) => kv.map(`user/${user}`).set('seen', user),
  }
}

export function bareRequests(call: BareCall): Requests {
  const readJson = async (key: string): Promise<unknown> => JSON.parse(await call('get', key))
  const read = (user: number): Promise<unknown> => readJson(`session/${user}`)
  const save = (user: number): Promise<unknown> => call('put', `session/${user}`, JSON.stringify(SESSION))
  return {
    'set a flag': (user) => call('put', `flag/${user % FLAG_COUNT}`, 'true'),
    'read a flag': (user) => readJson(`flag/${user % FLAG_COUNT}`),
    'cache, 95 % reads': (user) => (user % CACHE_WRITE_INTERVAL === 0 ? save(user) : read(user)),
    'read and renew a session': async (user) => {
      await read(user)
      await call('touch', `session/${user}`)
    },
    'save a session': save,
    'count a rate limit': (user) => call('add', `limit/${user}`),
    'set a field of a small hash': (user) => call('put', `user/${user}/seen`, String(user)),
  }
}

export function redisRequests(redis: Redis): Requests {
  const readJson = async (key: string): Promise<unknown> => JSON.parse((await redis.get(key)) ?? 'null')
  const read = (user: number): Promise<unknown> => readJson(`session/${user}`)
  const save = (user: number): Promise<unknown> => redis.set(`session/${user}`, JSON.stringify(SESSION), 'PX', TTL_MS)
  return {
    'set a flag': (user) => redis.set(`flag/${user % FLAG_COUNT}`, 'true'),
    'read a flag': (user) => readJson(`flag/${user % FLAG_COUNT}`),
    'cache, 95 % reads': (user) => (user % CACHE_WRITE_INTERVAL === 0 ? save(user) : read(user)),
    'read and renew a session': async (user) => {
      await read(user)
      await redis.pexpire(`session/${user}`, TTL_MS)
    },
    'save a session': save,
    'count a rate limit': (user) =>
      Promise.all([redis.incr(`limit/${user}`), redis.pexpire(`limit/${user}`, TTL_MS, 'NX')]),
    'set a field of a small hash': (user) => redis.hset(`user/${user}`, 'seen', user),
  }
}
