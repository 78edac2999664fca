/**
 * This version opens the data folder and the backup of every release with all their content. The node has no peers here,
 * because they would repair what it fails to read.
 */

import { execFile } from 'node:child_process'
import { existsSync, mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { type Build, RELEASES, type Release } from '../../scripts/proof/release.ts'
import { Subprocess } from '../../scripts/support/subprocess.ts'
import type { Client, Store } from '../../src/client/index.ts'
import { REPLICA_DEFAULTS } from '../../src/core/replica-options.ts'
import { createNode, type HearsayNode } from '../../src/index.ts'
import { CHECKPOINT_DRAFT } from '../../src/storage/format/segment.ts'
import { run } from '../cli/command.ts'
import { eventually, QUIET } from '../support/nodes.ts'
import { urlOf } from '../support/programs.ts'
import { useRelease } from './unpacked-release.ts'

const SEGMENT_BYTES = 4_096
const FILLERS = 4
const FILLER_BYTES = 500_000
const DAY_MS = 86_400_000
const MANY_MEMBERS = Array.from({ length: 2 * REPLICA_DEFAULTS.smallValueEntriesMax }, (_, at) => `member ${at}`)
/** The same content is written before the checkpoint and after it, since a start reads the two in different ways. */
const PLACES = ['checkpoint/', 'segment/']

describe.each(RELEASES)('a killed node of $name', (release) => {
  const released = useRelease(release)
  let folder: string
  let shownByRelease: unknown[]

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'hearsay-test-'))
    shownByRelease = await fillFolder(released(), release, join(folder, 'data'), join(folder, 'backup'))
    const { code, stderr } = await run(['restore', join(folder, 'backup'), join(folder, 'restored')])
    expect(code, stderr).toBe(0)
  })

  afterAll(() => rmSync(folder, { recursive: true }))

  describe.each([
    ['data folder', 'data'],
    ['restored backup', 'restored'],
  ])('has a %s that', (_, subfolder) => {
    let node: HearsayNode

    beforeAll(async () => {
      node = await createNode({ ...QUIET, dataDir: join(folder, subfolder) })
    })

    afterAll(() => node?.close())

    it('has the same keys, values, versions and expiries', async () => {
      expect(await entriesOf(node)).toEqual(shownByRelease)
    })

    if (release.features.includes('merged values'))
      it.each(PLACES)('has merged values in the %s that accept further changes', async (place) => {
        const store = node.sub(place)
        expect(await store.counter('counter').add(1)).toBe(6)
        expect(await store.map('map').add('count', 1)).toBe(3)
        expect(await store.ranking('ranking').add('ada', 1)).toBe(13)
        expect(await store.set('large').size()).toBe(MANY_MEMBERS.length)
        expect(await store.set('large deleted').values()).toEqual(new Set(['added after the delete']))
      })

    // A restored cluster has no voters while a lease from before the restore may still be held.
    if (release.features.includes('agreement') && subfolder === 'data')
      it.each(PLACES)('has the voters, an agreed value and the saved state of a lease in the %s', async (place) => {
        expect(await node.update(`${place}agreed`, (count) => Number(count) + 1)).toBe(2)
        await using lease = await node.acquire(`${place}lease`)
        expect(lease.state).toEqual({ savedBy: expect.toSatisfy((token: number) => token < lease.token) })
      })
  })
})

/** Runs the release in a process, takes a backup after the last write, and kills it. Returns the entries that it showed then. */
async function fillFolder(
  { main, connect }: Build,
  { features }: Release,
  dataDir: string,
  backup: string,
): Promise<unknown[]> {
  const flags = ['--listen', QUIET.listen, '--data-dir', dataDir, '--segment-bytes-max', `${SEGMENT_BYTES}`]
  await using old = new Subprocess(process.execPath, [main, 'serve', '--name', 'old', ...flags])
  const url = await urlOf(old)
  await using client = connect(url)
  const write = async (place: string): Promise<void> => {
    if (features.includes('agreement')) await writeAgreedState(client, place)
    await writePlainKeys(client.sub(place))
    if (features.includes('merged values')) await writeMergedValues(client.sub(place))
  }
  await write('checkpoint/')
  // With this much live data, the writes after the checkpoint are too few for another one.
  for (let at = 0; at < FILLERS; at++) await client.put(`filler ${at}`, 'x'.repeat(FILLER_BYTES))
  await forceCheckpoint(client, dataDir)
  const latestFile = latestNumber(dataDir, '')
  await write('segment/')
  await promisify(execFile)(process.execPath, [main, 'backup', url, backup])
  expect(latestNumber(dataDir, '.checkpoint'), 'no checkpoint replaces the last writes').toBeLessThanOrEqual(latestFile)
  return await entriesOf(client)
}

async function writePlainKeys(store: Store): Promise<void> {
  await store.put('plain', { text: 'Grüße' })
  await store.put('expiring', 1, { ttl: DAY_MS })
  await store.put('deleted', 1)
  await store.delete('deleted')
}

async function writeMergedValues(store: Store): Promise<void> {
  await store.counter('counter').add(5, { ttl: DAY_MS })
  await store.counter('set counter').set(5, { ttl: DAY_MS })
  await store.counter('set counter').add()
  await store.map('touched map').add('count', 1)
  await store.touch('touched map', { ttl: DAY_MS })
  await store.map('touched map').add('count', 1)
  await store.map('map').set('field', 'value')
  await store.map('map').add('count', 2)
  await store.set('set').add('kept', 'deleted')
  await store.set('set').delete('deleted')
  await store.ranking('ranking').set('ada', 12)
  for (const key of ['large', 'large expiring', 'large deleted']) await store.set(key).add(...MANY_MEMBERS)
  await store.touch('large expiring', { ttl: DAY_MS })
  await store.delete('large deleted')
  await store.set('large deleted').add('added after the delete')
}

/** The first agreed call makes the node the only voter. */
async function writeAgreedState(client: Client, place: string): Promise<void> {
  await client.put(`${place}agreed`, 1, { agree: true })
  await using lease = await client.acquire(`${place}lease`, { leaseMs: 2_000 })
  await lease.save({ savedBy: lease.token })
}

/** Overwrites one key until the log has a checkpoint that began after this call. */
async function forceCheckpoint(store: Store, dataDir: string): Promise<void> {
  const latestFile = latestNumber(dataDir, '')
  await eventually(async () => {
    const isWritten = latestNumber(dataDir, '.checkpoint') > latestFile
    // Overwrites during a checkpoint could make the next one due.
    const isRunning = existsSync(join(dataDir, CHECKPOINT_DRAFT))
    if (!isWritten && !isRunning) await store.put('filler', 'x'.repeat(8 * SEGMENT_BYTES))
    return isWritten
  })
}

/** The greatest number among the files of the log with this suffix; 0 if there is none. */
function latestNumber(dataDir: string, suffix: string): number {
  const names = readdirSync(dataDir).filter((name) => /^\d+\./.test(name) && name.endsWith(suffix))
  return Math.max(0, ...names.map((name) => Number.parseInt(name, 10)))
}

async function entriesOf(store: Store): Promise<unknown[]> {
  const entries: unknown[] = []
  for await (const { key, value, version, expiresAt } of store.scan()) entries.push({ key, value, version, expiresAt })
  return entries
}
