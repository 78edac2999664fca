/** The loss that a power failure can cause on a real node. A copy of what each file had at its last sync stands for it. */

import fs from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { basename, dirname, join } from 'node:path'
import { afterAll, beforeAll, expect, vi } from 'vitest'
import type { NodeOptions } from '../../src/node/create-node.ts'
import { until } from '../support/nodes.ts'
import { itTries, MINUTE_MS, type Trial } from './trial.ts'

/** Path → the content of that file at its last sync. */
const syncedFiles = new Map<string, Buffer>()
/** The files that were opened with `O_DSYNC`, so that each write is synced. */
const alwaysSynced = new Set<string>()

/** The nodes of this test write too little to rename or remove a file. */
beforeAll(() => {
  const { open, fdatasync } = fs
  const paths = new Map<number, string>()
  const recordingOpen = (path: string, flags: number, mode: number, done: (error: unknown, fd: number) => void): void =>
    open(path, flags, mode, (error, fd) => {
      paths.set(fd, path)
      if (error === null && (flags & fs.constants.O_DSYNC) !== 0) alwaysSynced.add(path)
      done(error, fd)
    })
  const recordingSync = (fd: number, done: fs.NoParamCallback): void => {
    const path = paths.get(fd) ?? expect.unreachable()
    const content = fs.readFileSync(path)
    fdatasync(fd, (error) => {
      if (error === null) syncedFiles.set(path, content)
      done(error)
    })
  }
  vi.spyOn(fs, 'open').mockImplementation(recordingOpen as typeof open)
  vi.spyOn(fs, 'fdatasync').mockImplementation(recordingSync as typeof fdatasync)
  syncBuiltinESMExports()
})

afterAll(() => {
  vi.restoreAllMocks()
  syncBuiltinESMExports()
})

/** A node loses power just after it has acknowledged a put. Returns what it finds after its restart. */
async function readAfterPowerFailure(trial: Trial, options: NodeOptions): Promise<unknown> {
  const [before, after] = [trial.newFolder(), trial.newFolder()]
  await trial.start('a', { ...options, dataDir: before })
  await trial.on('a').put('order', 'paid')
  for (const [path, content] of syncedFiles)
    if (dirname(path) === before)
      fs.writeFileSync(join(after, basename(path)), alwaysSynced.has(path) ? fs.readFileSync(path) : content)
  await trial.stop('a')
  await trial.start('a', { ...options, dataDir: after })
  const found = await trial.on('a').get('order')
  await trial.stop('a')
  return found
}

itTries("a power failure loses an acknowledged write, unless fsync is 'always'", async (begin) => {
  const trial = await begin('')
  const interval = { fsync: 'interval', fsyncIntervalMs: 10 * MINUTE_MS } as const
  // A node also syncs for reasons of its own, which can save the write by chance.
  await until('the write is lost', async () => (await readAfterPowerFailure(trial, interval)) === undefined)

  expect(await readAfterPowerFailure(trial, { fsync: 'always' })).toBe('paid')
})
