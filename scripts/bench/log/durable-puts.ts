/**
 * Measures durable puts into a store of `--keys` keys, by one writer and by many concurrent writers. The baseline is a
 * group commit of the same number of bytes as hearsay's log.
 */

import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { bytes } from 'hearsay'
import { benchNode, fill } from '../bench-node.ts'
import { type BenchOptions, numbersIn } from '../options.ts'
import { callsPerSecond, duel, type Row } from '../rounds.ts'
import { bytesOf, keyOf, keysOf } from '../samples.ts'
import { BareLog } from './bare-log.ts'

/** Keys that the writers overwrite again and again. */
const BUSY_KEYS = 10_000
const VALUE_BYTES = 100

/** Required ratio to the baseline, by number of writers. */
const RATIOS_LEAST: Readonly<Record<number, number>> = { 1: 0.85, 64: 0.75, 1024: 0.4 }

export async function durablePuts(options: BenchOptions, folder: string): Promise<readonly Row[]> {
  const { rounds, roundMs, budgetMs } = options
  const dataDir = join(folder, 'node')
  await using node = await benchNode('log', bytes, { dataDir, fsync: 'always' })
  using bare = new BareLog(join(folder, 'bare'))
  const keys = keysOf(Math.min(BUSY_KEYS, options.keys))
  const value = bytesOf(1, VALUE_BYTES)
  let puts = 0
  const put = (): Promise<unknown> => node.put(keys[puts++ % keys.length] ?? '', value)
  const key = (number: number): string => keys[number] ?? keyOf(number)
  await fill(node, options.keys, key, () => value)
  const allWriters = numbersIn(options.writers)
  const rows: Row[] = []
  for (const writers of allWriters) {
    const chunk = Buffer.alloc(await bytesOfPut(writers, put, dataDir), 1)
    const turns = await duel({
      rounds,
      budgetMs: budgetMs / allWriters.length,
      warmUp: true,
      ours: () => callsPerSecond(writers, roundMs, put),
      bare: () => callsPerSecond(writers, roundMs, () => bare.append(chunk)),
    })
    const ratioAtLeast = RATIOS_LEAST[writers]
    const goal = ratioAtLeast === undefined ? undefined : { ratioAtLeast }
    const what = `puts, ${writers === 1 ? '1 writer' : `${writers} writers`}`
    rows.push({ what, unit: 'puts/s', ...turns, peer: 'writev + fdatasync', goal })
  }
  return rows
}

/** Bytes that the log grows by for each put when this many puts share a group. */
async function bytesOfPut(writers: number, put: () => Promise<unknown>, dataDir: string): Promise<number> {
  const before = logBytes(dataDir)
  await Promise.all(Array.from({ length: writers }, put))
  return Math.ceil((logBytes(dataDir) - before) / writers)
}

/** Bytes of the segments without the zeros at their end, which the log has in advance; the other files do not grow. */
function logBytes(folder: string): number {
  const names = readdirSync(folder).filter((name) => name.endsWith('.log'))
  const bytesOf = (name: string): number => readFileSync(join(folder, name)).findLastIndex((byte) => byte !== 0) + 1
  return names.reduce((sum, name) => sum + bytesOf(name), 0)
}
