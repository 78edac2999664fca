/** The latest release opens a data folder with notes, early floors, a reconciliation in slices and a moved voter. */

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { LATEST_RELEASE } from '../../scripts/proof/release.ts'
import { bytes } from '../../src/client/index.ts'
import { isExpired } from '../../src/core/model/entry.ts'
import type { LogRecord } from '../../src/core/protocol/log-record.ts'
import { BackupEncoder } from '../../src/storage/checkpoint/backup-encoder.ts'
import { run } from '../cli/command.ts'
import { runAlone } from '../core/clusters.ts'
import {
  absentMember,
  bringBack,
  checkpointOf,
  entriesOf,
  KEEP_HEARTBEATS,
  put,
  restarted,
} from '../core/memory/short-memory.ts'
import { deliverAll, type ReplicaBench, runHeartbeats } from '../core/replica-bench.ts'
import { newFolder } from '../platform/folders.ts'
import { checkpointName } from '../storage/checkpoint/model-state.ts'
import { atEnd } from '../support/cleanup.ts'
import { eventually, QUIET, startNode } from '../support/nodes.ts'
import { spawnProgram } from '../support/programs.ts'
import { useRelease } from './unpacked-release.ts'

/** Node a has collected early. Node c has then caught up with it, and removed a value between two staged entries. */
function story(): { readonly a: ReplicaBench; readonly c: ReplicaBench; readonly checkpoint: LogRecord[] } {
  const options = { memoryBytesMax: 2 ** 30, forgetAfterMs: 100_000, pieceBytesMax: 1 }
  const [a, b, c] = absentMember(options, [put('overwritten'), put('spared'), put('kept')])
  c.write('replaced', 'written alone')
  a.writeAll([put('overwritten', 1), put('expired', 1, 100), ...[...'0123456789'].map((key) => put(key))])
  a.write('spared')
  runHeartbeats(KEEP_HEARTBEATS, a, b)
  a.writeAll([put('replaced', 1, 100)])
  runHeartbeats(3, a, b)
  const checkpoint = checkpointOf(a)
  runAlone(1, c)
  bringBack(c, a)
  deliverAll(a, c)
  return { a, c, checkpoint }
}

const released = useRelease(LATEST_RELEASE)

async function expectRestores(node: ReplicaBench, log: readonly LogRecord[]): Promise<void> {
  const dataDir = mkdtempSync(join(tmpdir(), 'hearsay-test-'))
  atEnd(() => rmSync(dataDir, { recursive: true }))
  const encoder = new BackupEncoder({ cluster: 'c', name: node.name }, 1)
  for (const record of log) encoder.add(record)
  encoder.end()
  writeFileSync(join(dataDir, checkpointName(1)), encoder.take(encoder.bytes))
  const options = { ...QUIET, dataDir, name: node.name, cluster: 'c', codec: bytes, joinTimeoutMs: 1 }
  await using old = await released().createNode(options)
  const found: unknown[] = []
  for await (const { key, value } of old.scan()) found.push({ key, value })
  const shown = entriesOf(node).filter((entry) => entry.kind === 'live' && !isExpired(entry, node.wallMs))
  expect(found).toEqual(shown.map(({ key, value }) => ({ key, value })))
  expect(
    old
      .members()
      .map(({ name }) => name)
      .sort(),
  ).toEqual(['a', 'b', 'c'])
  expect(old.status().tombstones, 'the tombstone of the spared key is still there').toBeGreaterThan(0)
}

it('reads a log with notes and early floors', async () => {
  const { a } = story()
  const kinds = a.records.map((record) => (record.kind === 'memberNotes' ? record.topic : record.kind))
  expect(kinds).toEqual(expect.arrayContaining(['silenceMs', 'memoryBytesMax', 'earlyFloor']))
  await expectRestores(a, a.records)
})

it('reads the log and the checkpoint of a node that spares keys for missed members', async () => {
  const [a, b, c] = absentMember({ forgetAfterMs: 12_000 }, [put('kept'), put('spared', 1, 8_000)])
  runAlone(16, c)
  c.write('brief', 'v', 100)
  runAlone(4, c)
  runHeartbeats(20, a, b)
  bringBack(c, a, b)
  deliverAll(a, b, c)
  const kinds = c.records.map((record) => (record.kind === 'memberNotes' ? record.topic : record.kind))
  expect(kinds).toEqual(expect.arrayContaining(['missedCuts', 'sparingFloor']))
  for (const log of [c.records, checkpointOf(c)]) await expectRestores(c, log)
})

it('reads the log and the checkpoint of a node that spares keys for an ended run', async () => {
  const [a, b, c] = absentMember({}, [put('kept'), put('spared', 1, 8_000)])
  runAlone(16, a, b, c)
  c.receive(restarted(a, a.records), { kind: 'gossip', updates: [] })
  for (const log of [c.records, checkpointOf(c)]) {
    expect(log).toContainEqual(expect.objectContaining({ topic: 'endedCuts' }))
    expect(log).toContainEqual(expect.objectContaining({ topic: 'arrivals' }))
    await expectRestores(c, log)
  }
})

it('reads a checkpoint that records since when keys are held', async () => {
  const { a, checkpoint } = story()
  const entries = checkpoint.flatMap((record) => (record.kind === 'held' ? record.entries : []))
  expect(entries.filter(({ key }) => key === 'overwritten')).toHaveLength(2)
  await expectRestores(a, checkpoint)
})

it('reads the staged removals of a reconciliation, and the checkpoint that follows them', async () => {
  const { c } = story()
  expect(c.records.map(({ kind }) => kind)).toContain('stageRemovals')
  await expectRestores(c, c.records)
  await expectRestores(c, checkpointOf(c))
})

it('restores a backup of the folder of a node that has founded its cluster', async () => {
  const [dataDir, folder] = [newFolder(), newFolder()]
  const founder = await startNode({
    name: 'a',
    dataDir,
    seeds: ['ws://127.0.0.1:1'],
    joinTimeoutMs: 1,
    startAlone: true,
  })
  await founder.put('stock', 5)
  await founder.close()
  const [backup, restored] = [join(folder, 'backup'), join(folder, 'restored')]
  expect(await run(['backup', dataDir, backup])).toMatchObject({ code: 0 })
  await spawnProgram(process.execPath, [released().main, 'restore', backup, restored]).ended
  await using old = await released().createNode({ ...QUIET, dataDir: restored, name: 'a' })
  expect(await old.get('stock')).toBe(5)
})

it('reads the log of a node that has become a voter by a reconfiguration', async () => {
  const dataDir = newFolder()
  const first = await startNode({ name: 'a' })
  await first.put('stock', 5, { agree: true })
  const next = await startNode({ name: 'b', dataDir, seeds: [first.url] })
  await first.setVoters(['b'])
  await next.close()
  await using old = await released().createNode({ ...QUIET, dataDir, name: 'b' })
  expect(old.status().voters).toEqual(['b'])
  expect(await old.get('stock')).toBe(5)
})

it('keeps the quorum of three automatic voters when the second one stops for its downgrade', async () => {
  const dataDir = newFolder()
  const a = await startNode({ name: 'a', dataDir })
  const b = await startNode({ name: 'b', dataDir: newFolder(), seeds: [a.url] })
  const c = await startNode({ name: 'c', dataDir: newFolder(), seeds: [a.url, b.url] })
  await c.put('stock', 5, { agree: true })
  await eventually(() => [a, b, c].every((node) => node.status().quorum?.failuresTolerated === 1))
  await a.close()
  await using old = await released().createNode({ ...QUIET, dataDir, name: 'a', seeds: [b.url, c.url] })
  await eventually(() => old.status().isVoting && b.status().quorum?.failuresTolerated === 1)
  await b.close()
  expect(c.status().voters).toEqual(['a', 'b', 'c'])
  expect(await c.get('stock', { agree: true })).toBe(5)
})
