/**
 * Runs each benchmark at a tiny size in its own process of the built code, and checks its rows. No test judges a figure.
 */

import { spawnSync } from 'node:child_process'
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { redisVersion } from '../../scripts/bench/redis-server.ts'
import { findChromium } from '../../scripts/support/chromium.ts'
import { scratchFolder } from '../support/cleanup.ts'
import { IS_FULL_DEPTH } from '../support/depth.ts'

const MAIN = join(import.meta.dirname, '../../dist/scripts/bench/main.js')

const TINY = [
  ['--rounds', '1', '--round-ms', '5', '--writers', '1,3', '--in-flight', '1,3'],
  ['--samples', '5', '--warm-up-puts', '5', '--puts', '500', '--window', '50', '--keys', '1000', '--lookups', '500'],
  ['--users', '500', '--warm-up-requests', '5', '--letters', '200', '--typists', '1,2', '--presses', '3'],
  ['--stores', 'embedded,client', '--warm-up-ms', '5', '--rest-ms', '5', '--idle-ms', '5', '--watchers', '3'],
].flat()

const costsOf = (work: string): string[] => ['peak memory', 'hold', 'GC pause'].map((cost) => `${work}, ${cost}`)

const inBothVariants = (what: string): string[] => [`${what}, embedded`, `${what}, client`]

const ROWS: Readonly<Record<string, readonly string[]>> = {
  log: ['puts, 1 writer', 'puts, 3 writers', 'start, load', 'start, spawn to ready'],
  sync: [
    'until the new node has all',
    ...['filling the old node', 'old node', 'new node'].flatMap(costsOf),
    'next start of the new node',
    ...costsOf('start'),
  ],
  history: [
    'CPU of an overwrite',
    'memory that it adds',
    'list one revision of each key',
    'revert the delete of all keys',
  ],
  recovery: ['log', 'start', ...costsOf('start')],
  visible: ['fsync never, p50', 'fsync never, p99', 'fsync always, p50', 'fsync always, p99'],
  // These have no baseline other than Redis.
  ...(redisVersion() === undefined
    ? {}
    : {
        applications: [
          ...['read a flag', 'cache, 95 % reads', 'read and renew a session', 'save a session', 'count a rate limit'],
          ...['set a field of a small hash', 'read a flag, lone call', 'save a session, lone call'],
          ...['Express with sessions and a rate limit', 'Express with touchAfter'].flatMap((what) => [
            what,
            `${what}, CPU of all processes`,
          ]),
          'login',
        ].flatMap(inBothVariants),
        sizes: ['100 B', '2 kB', '20 kB', '500 kB', '20 kB in 400 MB', '2 kB with fsync always']
          .flatMap((size) => [`write ${size}`, `read ${size}`])
          .flatMap((what) => [`${what}, embedded`, `${what}, client`, `${what}, Redis port`]),
        spread: ['never', 'always'].flatMap((fsync) =>
          ['burst', 'burst in batches', 'single put, p50', 'single put, p99'].map((what) => `fsync ${fsync}, ${what}`),
        ),
        resp: [
          ...['SET of 1,000 keys', 'INCR of 1 counter; peer: SET', 'INCR of 1,000 counters'],
          ...['HSET of 1,000 fields', 'SADD of 1,000 members', 'ZADD of 1,000 members'],
        ]
          .map((what) => `${what}, -P 16`)
          .concat('SET, fsync always, -P 1', 'SET, fsync always, -P 16'),
      }),
  get: ['getSync, bytes', 'get, bytes', 'mirror get, bytes', 'getSync, json', 'get, json'],
  peers: [
    ...['gets, 64 callers', 'majority puts, 64 callers', 'lone compare-and-swap'].flatMap(inBothVariants),
    ...inBothVariants('two-key transfers, 64 callers'),
    ...['locks, 64 callers', 'scan of 1,000 keys', 'a write reaches 3 watchers'].flatMap(inBothVariants),
    'gap in writes after a kill, client',
    ...['majority put', 'compare-and-swap', 'a write reaches a watcher'].flatMap((what) => [
      ...inBothVariants(`30 ms, at the leader: ${what}`),
      `30 ms, at a follower: ${what}, client`,
    ]),
    ...['CPU', 'memory', 'private memory'].map((cost) => `idle ${cost} of a node, client`),
  ],
  heap: ['resident set'],
  client: ['get, 1 in flight', 'get, 3 in flight', 'put, 1 in flight', 'put, 3 in flight'],
  text: ['1 writer', '2 writers'].flatMap((writers) =>
    ['network for a key press', 'stored for a key press', 'stored', 'key press, p50', 'key press, p99', 'opening'].map(
      (what) => `${writers}, ${what}`,
    ),
  ),
  page: [
    ...(findChromium() === undefined
      ? []
      : [
          ...['picture of the cluster', 'list of keys'].flatMap((what) => [`${what}, first paint`, what]),
          ...['cluster', 'changes'].map((part) => `puts while #/${part} is open`),
        ]),
    ...['1000 events', '180 samples'],
  ],
}

/** Even at a tiny size, these take minutes together. */
const WITH_MANY_PROCESSES = ['applications', 'sizes', 'spread', 'resp', 'peers', 'page']

interface BenchReport {
  readonly bench: string
  readonly rows: readonly { readonly what: string; readonly hearsay: object }[]
}

function runBench(...flags: string[]): { status: number | null; stdout: string; stderr: string } {
  return spawnSync(process.execPath, ['--expose-gc', MAIN, ...flags], { encoding: 'utf8' })
}

describe('npm run bench', () => {
  it.each(Object.entries(ROWS).filter(([name]) => IS_FULL_DEPTH || !WITH_MANY_PROCESSES.includes(name)))(
    '%s prints its rows, and leaves no files',
    (name, rows) => {
      const folder = scratchFolder()
      const { status, stdout, stderr } = runBench(name, '--json', '--dir', folder, ...TINY)
      expect({ status, stderr }).toEqual({ status: 0, stderr: '' })
      expect(readdirSync(folder)).toEqual([])
      const report = JSON.parse(stdout) as BenchReport
      expect(report.bench).toBe(name)
      expect(report.rows.map(({ what }) => what)).toEqual(rows)
      for (const { hearsay } of report.rows)
        expect(hearsay).toMatchObject({ median: expect.any(Number), rounds: expect.any(Array) })
    },
  )

  it('prints a table for each benchmark without --json', () => {
    const { status, stdout } = runBench('get', 'client', ...TINY)
    expect(status).toBe(0)
    expect(stdout).toMatch(/hearsay +bare +ratio +goal/)
    expect(stdout).toMatch(/get, bytes +ns +\S+/)
    expect(stdout).toContain('put, 3 in flight')
  })

  it.runIf(process.platform === 'linux')('peers says how to install a missing store, and measures the others', () => {
    const choice = ['--stores', 'embedded,etcd', '--rows', 'put,idle', '--peers-dir', scratchFolder()]
    const sizes = ['--rounds', '1', '--round-ms', '5', '--warm-up-ms', '5', '--keys', '10']
    const { status, stdout } = runBench('peers', ...choice, ...sizes, '--rest-ms', '5', '--idle-ms', '5')
    expect(status, stdout).toBe(0)
    expect(stdout).toMatch(/SKIPPED: etcd\..*npm install .*etcd3@\d/)
    expect(stdout).toMatch(/unit +embedded +bare Node\.js\nmajority puts, 64 callers +calls\/s +\d/)
    expect(stdout).toMatch(/idle private memory of a node +MiB +– +\d/)
  })

  it('says which benchmark has replaced agreed', () => {
    expect(runBench('agreed')).toMatchObject({ status: 2, stderr: expect.stringContaining('npm run bench -- peers') })
  })

  it('exits with 2 for an unknown benchmark, size or part', () => {
    for (const flags of [['nothing'], ['log', '--writers', 'many'], ['log', '--parts', 'nothing']])
      expect(runBench(...flags).status).toBe(2)
  })
})
