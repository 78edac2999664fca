/**
 * The greatest hold of the event loop in the large works of a node: a checkpoint, the pull after a partition on both
 * sides, a start, and the first scan after it. Each figure is CPU time of the main thread, because other processes may
 * share the machine. The baseline is an event loop without a node.
 */

import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { connect } from 'hearsay/client'
import type { Scope } from '../scope.ts'
import type { Holds } from './loop-stalls.ts'
import type { BenchOptions } from './options.ts'
import { childNode } from './remote-node.ts'
import type { Bench, Row } from './rounds.ts'

const OWN_MS_MAX = 8
const GC_MS_MAX = 15
const IDLE_MS = 1_000
/** The keys are overwritten at most so many times until a checkpoint is written. */
const OVERWRITES_MAX = 4
/** Puts that one message requests. */
const SLICE = 50_000
const SEGMENT_BYTES_MAX = 64 * 1024 * 1024
const SEGMENT_BYTES_MIN = 4_096
const ENTRY_BYTES = 100

export const holds: Bench = {
  name: 'holds',
  about: 'greatest hold of the event loop in checkpoints, after a partition, in a start and its first scan; bare: idle',
  run,
}

async function run({ keys, missed, dir }: BenchOptions, scope: Scope): Promise<readonly Row[]> {
  const folder = scope.folder('bench', dir)
  const [a, b, c] = [childNode(scope, 'a'), childNode(scope, 'b'), childNode(scope, 'c')]
  const segmentBytesMax = Math.max(SEGMENT_BYTES_MIN, Math.min(SEGMENT_BYTES_MAX, keys * ENTRY_BYTES))
  const optionsOf = (name: string) =>
    ({ dataDir: join(folder, name), fsync: 'never', faults: true, segmentBytesMax }) as const
  const putAll = async (from: number, to: number): Promise<void> => {
    for (let at = from; at < to; at += SLICE) await a.ask('putSmallBatches', at, Math.min(at + SLICE, to), keys)
  }
  const checkpoints = async (): Promise<number | undefined> => (await a.ask('status')).counters.checkpointsWritten
  const told = new Map<string, Holds>()
  // The start of the processes does not count.
  await Promise.all([a, b, c].map((child) => child.ask('holds')))
  await sleep(IDLE_MS)
  const bare = await c.ask('holds')
  const { url } = await a.ask('open', 'a', optionsOf('a'))
  await putAll(0, keys - missed)
  await b.ask('open', 'b', { ...optionsOf('b'), seeds: [url] })
  await b.ask('untilKeys', keys - missed)
  const client = scope.keep(connect(url, { discover: false }))
  await client.admin.fault(['b'])
  await putAll(keys - missed, keys)
  await Promise.all([a.ask('holds'), b.ask('holds')])
  await client.admin.fault([])
  await client.close()
  await b.ask('untilKeys', keys)
  told.set('pull after a partition, requester', await b.ask('holds'))
  told.set('pull after a partition, responder', await a.ask('holds'))
  await b.ask('close')
  await a.ask('holds')
  const before = await checkpoints()
  for (let at = keys; (await checkpoints()) === before; at += SLICE) {
    if (at >= (1 + OVERWRITES_MAX) * keys) throw new Error('no checkpoint was written')
    await putAll(at, at + SLICE)
  }
  told.set('checkpoint', await a.ask('holds'))
  await a.ask('close')
  await c.ask('open', 'a', optionsOf('a'))
  told.set('start', await c.ask('holds'))
  await c.ask('scan')
  told.set('first scan', await c.ask('holds'))
  return [...told].flatMap(([work, { ownMs, gcMs }]) => [
    { what: `${work}, hold`, unit: 'ms', ours: [ownMs], bare: [bare.ownMs], goal: { atMost: OWN_MS_MAX } },
    { what: `${work}, GC pause`, unit: 'ms', ours: [gcMs], bare: [bare.gcMs], goal: { atMost: GC_MS_MAX } },
  ])
}
