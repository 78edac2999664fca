/**
 * The two works of a node that grow with all its data: the first sync of a new node, and the start from a log that is
 * about to get a checkpoint. Each runs once, and reports time, the peak of resident memory, and the greatest hold of the
 * event loop. The peer of the sync is a new replica of Redis, which writes no log and so has less to do. The baseline of
 * the start only reads the same files.
 */

import { createReadStream, readdirSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { finished } from 'node:stream/promises'
import { machineMs } from '../support/machine-clock.ts'
import { Scope } from '../support/scope.ts'
import { until } from '../support/until.ts'
import type { BenchOptions } from './options.ts'
import { redisVersion, startRedis } from './redis-server.ts'
import { type ChildNode, childNode } from './remote-node.ts'
import { type Bench, peerOf, type Row } from './rounds.ts'

/** Puts that one message requests. */
const SLICE = 100_000
/** The share of the keys that is written twice. A little more would make a checkpoint due. */
const OVERWRITTEN = 0.5
const REDIS_SYNC_MS_MAX = 600_000
const READ_BYTES: number = 1024 * 1024
const MB = 1e6

interface Work {
  readonly ms: number
  readonly rows: readonly Row[]
}

export const firstSync: Bench = {
  name: 'sync',
  about: 'the first sync of a new node with --keys keys; peer: a new replica of Redis',
  async run(options) {
    const version = redisVersion()
    const { ms, rows } = await syncNodes(options)
    const bare = version === undefined ? [] : [await syncRedis(options)]
    return [{ what: 'until the new node has all', unit: 'ms', ours: [ms], bare, ...peerOf('redis', version) }, ...rows]
  },
}

export const recovery: Bench = {
  name: 'recovery',
  about: 'the start from a log with --keys keys, half of them written twice; bare: reading its files',
  async run(options, scope) {
    const dataDir = join(scope.folder('bench', options.dir), 'a')
    {
      await using first = new Scope()
      const writer = childNode(first, 'writer')
      await writer.ask('open', 'a', { dataDir, fsync: 'never' })
      await putAll(writer, Math.round((1 + OVERWRITTEN) * options.keys), options)
      await writer.ask('close')
    }
    const files = readdirSync(dataDir).map((name) => join(dataDir, name))
    const hasCheckpoint = files.some((file) => file.endsWith('.checkpoint'))
    const note = hasCheckpoint ? 'a checkpoint has shortened the log' : undefined
    const logMb = files.reduce((sum, file) => sum + statSync(file).size, 0) / MB
    const { ms, rows } = await restart('a', dataDir, options.keys)
    return [
      { what: 'log', unit: 'MB', ours: [logMb], bare: [], note },
      { what: 'start', unit: 'ms', ours: [ms], bare: [await readAll(files)] },
      ...rows,
    ]
  },
}

async function putAll(node: ChildNode, puts: number, { keys, valueBytes }: BenchOptions): Promise<void> {
  for (let at = 0; at < puts; at += SLICE)
    await node.ask('putSmallBatches', at, Math.min(at + SLICE, puts), keys, valueBytes)
}

/** The peak of memory since the start of the process, and holds since the last call of `holds`. */
async function costsOf(node: ChildNode, what: string): Promise<Row[]> {
  const { ownMs, gcMs } = await node.ask('holds')
  return [
    { what: `${what}, peak memory`, unit: 'MB', ours: [(await node.ask('peakBytes')) / MB], bare: [] },
    { what: `${what}, hold`, unit: 'ms', ours: [ownMs], bare: [] },
    { what: `${what}, GC pause`, unit: 'ms', ours: [gcMs], bare: [] },
  ]
}

async function restart(name: string, dataDir: string, keys: number): Promise<Work> {
  await using scope = new Scope()
  const node = childNode(scope, name)
  await node.ask('holds')
  const { startMs } = await node.ask('open', name, { dataDir, fsync: 'never' })
  const rows = await costsOf(node, 'start')
  const status = await node.ask('status')
  if (status.keys !== keys) throw new Error(`the node restarted with ${status.keys} of ${keys} keys`)
  await node.ask('close')
  return { ms: startMs, rows }
}

async function syncNodes(options: BenchOptions): Promise<Work> {
  await using scope = new Scope()
  const folder = scope.folder('bench', options.dir)
  const [a, b] = [childNode(scope, 'a'), childNode(scope, 'b')]
  const { url } = await a.ask('open', 'a', { dataDir: join(folder, 'a'), fsync: 'never' })
  await a.ask('holds')
  await putAll(a, options.keys, options)
  const filling = await costsOf(a, 'filling the old node')
  await b.ask('holds')
  const beganMs = machineMs()
  await b.ask('open', 'b', { dataDir: join(folder, 'b'), fsync: 'never', seeds: [url] })
  await b.ask('untilKeys', options.keys)
  const ms = machineMs() - beganMs
  const rows = [...filling, ...(await costsOf(a, 'old node')), ...(await costsOf(b, 'new node'))]
  await b.ask('close')
  const again = await restart('b', join(folder, 'b'), options.keys)
  return {
    ms,
    rows: [...rows, { what: 'next start of the new node', unit: 'ms', ours: [again.ms], bare: [] }, ...again.rows],
  }
}

async function syncRedis({ dir, keys, valueBytes }: BenchOptions): Promise<number> {
  await using scope = new Scope()
  // The values of `DEBUG POPULATE` are mostly zeros, which compression would remove.
  const flags = { 'enable-debug-command': 'local', rdbcompression: 'no', 'repl-diskless-sync-delay': '0' }
  const primary = await startRedis(scope, scope.folder('redis', dir), flags)
  await primary.client.call('DEBUG', 'POPULATE', String(keys), 'key:00000000', String(valueBytes))
  const replica = await startRedis(scope, scope.folder('redis', dir), flags)
  const beganMs = machineMs()
  await replica.client.call('REPLICAOF', '127.0.0.1', String(primary.port))
  await until('the replica has all keys', REDIS_SYNC_MS_MAX, async () =>
    (await replica.client.call('INFO', 'replication')).includes('master_link_status:up'),
  )
  return machineMs() - beganMs
}

async function readAll(files: readonly string[]): Promise<number> {
  const beganMs = machineMs()
  for (const file of files.filter((name) => statSync(name, { throwIfNoEntry: false })?.isFile()))
    await finished(createReadStream(file, { highWaterMark: READ_BYTES }).resume())
  return machineMs() - beganMs
}
