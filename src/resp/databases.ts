/**
 * The databases of a Redis port. Database 0 has the keys as they are. The keys of the others stand below `@db/`, as
 * `@db/1/page`, behind the prefix of the port. So database 0 shows and takes no key below `@db/`.
 */

import { RESERVED_PREFIX } from '../core/model/key.ts'
import { prefixRange, rangeBehind } from '../core/model/key-range.ts'
import type { Clock, Timers } from '../core/ports.ts'
import type { HostApi } from '../host/host-api.ts'

export const DATABASES = 16
export const OTHER_DATABASES = '@db/'

const LOCATED: RegExp = /^@db\/([1-9]\d?)\/(.+)$/s

/** The beginning of all keys of a database, behind the prefix of the port. */
export function databasePrefix(database: number): string {
  return database === 0 ? '' : `${OTHER_DATABASES}${database}/`
}

/** The database of a key, and the key as its clients know it; `undefined`: no database shows it. */
export function locate(key: string): { readonly database: number; readonly short: string } | undefined {
  if (!key.startsWith(OTHER_DATABASES)) return { database: 0, short: key }
  const [, digits = '', short = ''] = LOCATED.exec(key) ?? []
  const database = Number(digits)
  return digits !== '' && database < DATABASES ? { database, short } : undefined
}

/** After a count in slices the next one begins when this many times its duration has passed. */
const PAUSE = 20

/**
 * Returns a function for the number of keys in each database, for `INFO`. Clients ask for it at each connect, so it never
 * waits: the node counts some thousand keys at once, and more in slices. Until then it shows the former result.
 */
export function databaseSizes(api: HostApi, clock: Clock, timers: Timers, prefix: string): () => readonly number[] {
  let sizes: readonly number[] = []
  let isCounting = false
  let pausedUntilMs = 0
  const advance = (counting: Iterator<void, readonly number[]>, startedMs: number): void => {
    const { done, value } = counting.next()
    if (done === true) sizes = value
    else timers.afterTurn(() => advance(counting, startedMs))
    const nowMs = clock.monoMs()
    if (done === true && isCounting) pausedUntilMs = nowMs + PAUSE * (nowMs - startedMs)
    isCounting = done !== true
  }
  return () => {
    const nowMs = clock.monoMs()
    if (!isCounting && nowMs >= pausedUntilMs) advance(countAll(api, prefix), nowMs)
    return sizes
  }
}

function* countAll(api: HostApi, prefix: string): Generator<void, readonly number[]> {
  const sizes: number[] = []
  for (let database = 1; database < DATABASES; database++)
    sizes[database] = yield* countBelow(api, prefix + databasePrefix(database))
  // The store knows the number of all its keys.
  const all = prefix === '' ? api.status().keys : yield* countBelow(api, prefix)
  const reserved = prefix === '' ? yield* countBelow(api, RESERVED_PREFIX) : 0
  sizes[0] = all - reserved - (yield* countBelow(api, prefix + OTHER_DATABASES))
  return sizes
}

function* countBelow({ reads }: HostApi, prefix: string): Generator<void, number> {
  while (reads.isPreparingReads()) yield
  const range = prefixRange(prefix)
  let { count, last } = reads.count(range)
  while (last !== undefined) {
    yield
    const next = reads.count(rangeBehind(range, last, false))
    count += next.count
    last = next.last
  }
  return count
}
