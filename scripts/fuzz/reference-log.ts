/**
 * Writes a data folder with the real log: a checkpoint, and segments behind it. Returns the folder together with each
 * record and the offset of its bytes. The offsets are computed from the lengths alone, not by the code under test.
 */

import { seededRng } from '../../sim/seeded-rng.ts'
import type { LogRecord } from '../../src/core/protocol/log-record.ts'
import { fileNumber, segmentName } from '../../src/storage/format/segment.ts'
import { isSame } from './equality.ts'
import { LogHistory } from './log-history.ts'
import type { Image } from './memory-disk.ts'
import { OWNER, openAll } from './opening.ts'
import { replicaAfter } from './state-facts.ts'

export const FRAME_BYTES = 20
const UNKNOWN = 0xffffffff

/** A record of the log, and where its bytes are. */
export interface ReferenceRecord {
  readonly record: LogRecord
  readonly file: string
  /** Offsets in the file. */
  readonly offset: number
  readonly end: number
  /** Position of the record in the log. */
  readonly position: number
  /** The position up to which the log was synced, as the record declares it; −1 if it does not. */
  readonly synced: number
}

export interface ReferenceLog {
  readonly image: Image
  /** File names: first the checkpoint, then the segments in order. */
  readonly files: readonly string[]
  /** The records that a start reads, in order. */
  readonly list: readonly ReferenceRecord[]
  /** Number of records that a start must read for the checkpoint to be valid. */
  readonly needed: number
  /** All records that were ever appended. */
  readonly history: readonly LogRecord[]
  /** The checksum of each record begins with it. */
  readonly salt: number
  readonly headerBytes: number
  readonly segmentBytesMax: number
}

/** `bytes`: approximate size of the folder, half in the checkpoint and half in the segments behind it. */
export function writeReferenceLog({ seed, bytes }: { readonly seed: number; readonly bytes: number }): ReferenceLog {
  const halfBytes = Math.floor(bytes / 2)
  const keys = Math.max(12, Math.floor(halfBytes / 90))
  const history = new LogHistory({ seed, name: OWNER.name, keys, valueBytesMax: 90 })
  const rng = seededRng(seed + 1)
  const segmentBytesMax = Math.max(400, Math.floor(halfBytes / 3))
  const appended: LogRecord[] = []
  let isDue = false
  let snapshot: LogRecord[] = []
  const state = {
    isMerging: () => false,
    mergeSlice: () => {},
    memoryLimitBytes: () => Number.POSITIVE_INFINITY,
    liveBytes: () => (isDue ? 0 : Number.MAX_SAFE_INTEGER),
    endTurn: () => {},
    snapshot: () => {
      isDue = false
      snapshot = snapshotOf(appended)
      return snapshot.values()
    },
  }
  const { disk, log } = openAll(new Map(), { segmentBytesMax, state, rng: seededRng(seed + 2) })
  if (log === undefined) throw new Error('the log could not be created')
  /** Appends a group of one to four records. */
  const append = (): void => {
    for (let left = 1 + Math.floor(rng() * 4); left > 0; left--) {
      const record = history.next()
      appended.push(record)
      log.append(appended.length, record)
    }
    log.flush()
  }
  while (bytesOf(snapshotOf(appended)) < halfBytes) {
    for (let i = 0; i < 5; i++) append()
    disk.settle()
  }
  isDue = true
  append()
  const base = appended.length
  // These records arrive while the checkpoint is written. It is valid only together with them.
  for (let i = 0; i < 3; i++) append()
  disk.settle()
  const from = appended.length
  while (bytesOf(appended.slice(from)) < halfBytes || appended.at(-1)?.kind !== 'write') {
    append()
    disk.settle()
  }
  disk.finish('closing', (done) => log.close(done))
  if (log.counters.checkpointsWritten !== 1) throw new Error('the log was not written as planned')
  return describe(disk.image(), appended, base, snapshot, segmentBytesMax)
}

function snapshotOf(records: readonly LogRecord[]): LogRecord[] {
  const replica = replicaAfter(records)
  const own = records.findLast((record) => record.kind === 'origin')
  const taken: LogRecord[] = []
  for (const record of { [Symbol.iterator]: () => replica.snapshot() }) {
    // `replicaAfter` starts a run of its own, which is not part of the log.
    taken.push(record.kind === 'origin' && own !== undefined ? own : record)
    if (record.kind === 'vector') taken.push(...unfinished(records))
  }
  return taken
}

/** Returns the pieces of an unfinished pull. */
function unfinished(records: readonly LogRecord[]): LogRecord[] {
  const since = records.findLastIndex(({ kind }) => kind === 'commit' || kind === 'reconciled')
  return records.slice(since + 1).filter(({ kind }) => kind === 'stage')
}

function bytesOf(records: readonly LogRecord[]): number {
  let bytes = 0
  for (const record of records) {
    bytes += 60
    if ('entries' in record)
      for (const { key, value } of record.entries) bytes += 16 + key.length + (value?.length ?? 0)
  }
  return bytes
}

function describe(
  image: Map<string, Uint8Array>,
  history: readonly LogRecord[],
  base: number,
  snapshot: readonly LogRecord[],
  segmentBytesMax: number,
): ReferenceLog {
  const names = [...image.keys()].sort()
  const checkpoint = names.find((name) => name.endsWith('.checkpoint')) ?? ''
  const files = [checkpoint, ...names.filter((name) => fileNumber('segment', name) !== undefined)]
  const first = files[1] ?? ''
  if (first !== segmentName(fileNumber('checkpoint', checkpoint) ?? 0)) throw new Error('segments were left behind')
  const places = files.flatMap((file) => placesIn(file, image.get(file) ?? new Uint8Array()))
  const ofCheckpoint = places.filter(({ file }) => file === checkpoint).length
  const read = openAll(image, { segmentBytesMax }).records
  const through = read.find((record) => record.kind === 'end')?.through ?? 0
  const start = history.length - (places.length - ofCheckpoint)
  const records: LogRecord[] = [
    { kind: 'base', records: start },
    ...snapshot,
    { kind: 'end', through },
    ...history.slice(start),
  ]
  if (records.length !== places.length || read.length !== records.length) throw new Error('records are missing')
  const wrong = records.findIndex((record, i) => !isSame(record, read[i]))
  if (wrong >= 0 || start !== base)
    throw new Error(`the log does not hold what was appended: ${wrong}, ${start}, ${base}`)
  const list = places.map((place, i) => ({ ...place, record: records[i] as LogRecord }))
  const needed = list.filter(({ file, position }) => file === checkpoint || position < through).length
  const header = Buffer.from(image.get(checkpoint) ?? [])
  const [headerBytes, salt] = [header.readUInt16LE(10), header.readUInt32LE(25)]
  return { image, files, list, needed, history, salt, headerBytes, segmentBytesMax }
}

function placesIn(file: string, content: Uint8Array): Omit<ReferenceRecord, 'record'>[] {
  const bytes = Buffer.from(content)
  const places: Omit<ReferenceRecord, 'record'>[] = []
  for (let offset = bytes.readUInt16LE(10); offset < bytes.length;) {
    const end = offset + FRAME_BYTES + bytes.readUInt32LE(offset + 4)
    const position = Number(bytes.readBigUInt64LE(offset + 8))
    const unsynced = bytes.readUInt32LE(offset + 16)
    places.push({ file, offset, end, position, synced: unsynced === UNKNOWN ? -1 : position - unsynced })
    offset = end
  }
  return places
}
