/**
 * Maps the command names of Redis, etcd and the shell to the verbs and flags of `hearsay`. An exact synonym runs the
 * verb. A related command, whose arguments differ, only produces a suggestion, as does a typo.
 */

type Words = Readonly<Record<string, readonly string[]>>

/** The synonyms of each verb. */
export const SYNONYMS: Words = {
  put: ['set'],
  get: ['cat'],
  del: ['delete', 'remove', 'rm', 'unlink'],
  ls: ['keys', 'list', 'scan'],
  status: ['info'],
  help: ['?'],
}

/** Each suggestion, with the words that trigger it. */
const RELATED: Words = {
  get: ['mget', 'exists'],
  'get --json': ['ttl'],
  put: ['mset'],
  'put --if-version none': ['setnx'],
  field: ['hset'],
  insert: ['sadd'],
  score: ['zadd'],
  drop: ['hdel', 'srem', 'zrem'],
  'put --ttl': ['setex'],
  'touch --ttl': ['expire'],
  'touch --ttl never': ['persist'],
  'elect or put --ttl': ['lease'],
  'ls --count': ['dbsize'],
  'del --prefix': ['flushall', 'flushdb'],
  watch: ['monitor', 'subscribe'],
  'watch --prefix': ['psubscribe'],
  serve: ['start', 'run'],
  'serve --seeds': ['join'],
  members: ['member'],
  voters: ['voter', 'vote'],
  status: ['endpoint', 'ping'],
  doctor: ['health'],
  memory: ['du', 'bigkeys', 'memkeys'],
  backup: ['snapshot', 'save', 'bgsave'],
  elect: ['lead', 'leader', 'leaders', 'leadership', 'leases', 'election', 'elections', 'campaign', 'acquire'].concat([
    'lock',
    'locks',
    'flock',
    'mutex',
    'semaphore',
    'singleton',
    'cron',
    'crontab',
    'schedule',
    'scheduler',
  ]),
}

function meantBy(typed: string, all: Words): string | undefined {
  return Object.keys(all).find((meant) => all[meant]?.includes(typed.toLowerCase()))
}

/** Flags of other tools, with their equivalents for nodes and for clients. */
const RELATED_FLAGS: ReadonlyMap<string, readonly string[]> = new Map([
  ['port', ['listen', 'url']],
  ['host', ['listen', 'url']],
  ['bind', ['listen']],
  ['address', ['listen', 'url']],
  ['endpoints', ['url']],
  ['node', ['url']],
  ['join', ['seeds']],
  ['peers', ['seeds']],
  ['data', ['data-dir']],
  ['dir', ['data-dir']],
  ['expire', ['ttl']],
  ['maxmemory', ['memory-bytes-max']],
])

/** Returns the name of the verb that a typed word means. Redis users type verbs in upper case. */
export function toVerbName(typed: string): string {
  return meantBy(typed, SYNONYMS) ?? typed.toLowerCase()
}

/** Returns the equivalent of another tool's command, such as `put --ttl` for `setex`. */
export function relatedTo(typed: string): string | undefined {
  return meantBy(typed, RELATED)
}

/** Returns the flag among `known` that is equivalent to another tool's flag. */
export function relatedFlag(typed: string, known: readonly string[]): string | undefined {
  return RELATED_FLAGS.get(typed)?.find((flag) => known.includes(flag))
}

/**
 * Returns the only word that begins with `typed`, or else the most similar word, provided that it is similar enough.
 */
export function nearest(typed: string, words: readonly string[]): string | undefined {
  const begun = words.filter((word) => typed.length >= 3 && word.startsWith(typed))
  if (begun.length === 1) return begun[0]
  const most = Math.min(2, Math.floor(typed.length / 2))
  const ranked = words
    .map((word) => ({ word, distance: editDistance(typed, word) }))
    .filter(({ distance }) => distance <= most)
    .sort((a, b) => a.distance - b.distance)
  return ranked[0]?.word
}

/** Number of letters to change, add, drop, or swap with their neighbour (optimal string alignment). */
function editDistance(a: string, b: string): number {
  let beforeLast: number[] = []
  let last = Array.from({ length: b.length + 1 }, (_, j) => j)
  for (let i = 1; i <= a.length; i++) {
    const row = [i]
    for (let j = 1; j <= b.length; j++) {
      const same = a[i - 1] === b[j - 1] ? 0 : 1
      const steps = [(last[j] ?? 0) + 1, (row[j - 1] ?? 0) + 1, (last[j - 1] ?? 0) + same]
      const isSwap = i > 1 && j > 1 && a[i - 1] === b[j - 2] && a[i - 2] === b[j - 1]
      if (isSwap) steps.push((beforeLast[j - 2] ?? 0) + 1)
      row.push(Math.min(...steps))
    }
    beforeLast = last
    last = row
  }
  return last[b.length] ?? 0
}
