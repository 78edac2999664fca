/**
 * Surveys a log from end to end, also after damage, and reports all damage and the valid prefix. It changes nothing,
 * so a node may use the folder meanwhile. The rules for damage are in `integrity-report.ts`.
 */

import { compareVersions, type Version } from '../../core/model/entry.ts'
import type { Disk, SystemError } from '../../core/ports.ts'
import type { LogRecord } from '../../core/protocol/log-record.ts'
import { type Owner, SYNC_FAILED } from '../format/segment.ts'
import { type FileScan, scanFiles } from './file-scan.ts'
import { type LogVerdict, logFilesOf, ownerOf, type ScannedFile, verdictOf, verdictOfFile } from './integrity-report.ts'

interface LogFileSurvey extends ScannedFile {
  /** Whether recovery reads the file. It removes all others. */
  readonly isUsed: boolean
}

export interface LogSurvey extends Omit<LogVerdict, 'used'> {
  readonly owner: Owner | undefined
  /** In the order of the log. */
  readonly files: readonly LogFileSurvey[]
  /** Number of valid records in the used files. */
  readonly records: number
  readonly kinds: Readonly<Record<string, number>>
  /** The oldest and the newest version among the entries. */
  readonly first: Version | undefined
  readonly last: Version | undefined
  /** Size of all files. */
  readonly bytes: number
}

/** `name`: the unreadable file. If both `error` and `survey` are `undefined`, there is no log. */
export type SurveyDone = (error: SystemError | undefined, survey: LogSurvey | undefined, name?: string) => void

/** Finds the node to which a log belongs, from the headers alone. `undefined` if there is none or it is unreadable. */
export function findOwner(disk: Disk, done: (owner: Owner | undefined) => void): void {
  disk.list((_, names) => {
    scanFiles(disk, logFilesOf(names), { depth: 'header' }, (_error, scans) => done(ownerOf(scans)))
  })
}

export function surveyLog(disk: Disk, done: SurveyDone): void {
  disk.list((error, names) => {
    if (error !== undefined) return done(error, undefined)
    const context = { hasFailedSync: names.includes(SYNC_FAILED) }
    survey(disk, logFilesOf(names), (files) => [files, verdictOf(files, context)], done)
  })
}

/** Surveys a single file of any name: a backup, a segment or a checkpoint. */
export function surveyLogFile(disk: Disk, name: string, done: SurveyDone): void {
  const judge = ([file]: readonly FileScan[]): Judged => {
    const verdict = file === undefined ? undefined : verdictOfFile(file)
    return [verdict?.used ?? [], verdict]
  }
  survey(disk, [{ name }], judge, done)
}

type Judged = readonly [files: readonly ScannedFile[], verdict: LogVerdict | undefined]

function survey<File extends { readonly name: string }>(
  disk: Disk,
  files: readonly File[],
  judge: (scans: readonly (File & FileScan)[]) => Judged,
  done: SurveyDone,
): void {
  const contents = files.map(() => new Contents())
  const record = (each: LogRecord, at: number): void => contents[at]?.add(each)
  scanFiles(disk, files, { depth: 'records', record }, (error, scans) => {
    if (error !== undefined) return done(error, undefined, files[scans.length]?.name)
    const [all, judged] = judge(scans)
    if (judged === undefined || all.length === 0) return done(undefined, undefined)
    const { used, ...verdict } = judged
    const sum = new Contents()
    for (const [at, file] of all.entries()) if (used.includes(file)) sum.addAll(contents[at])
    done(undefined, {
      ...verdict,
      owner: ownerOf(all),
      files: all.map((file) => ({ ...file, isUsed: used.includes(file) })),
      records: used.reduce((count, { records }) => count + records, 0),
      kinds: sum.kinds,
      first: sum.first,
      last: sum.last,
      bytes: all.reduce((count, { bytes }) => count + bytes, 0),
    })
  })
}

/** Counts records by kind, and finds the least and greatest version of their entries. */
class Contents {
  readonly kinds: Record<string, number> = {}
  first: Version | undefined
  last: Version | undefined

  add(record: LogRecord): void {
    this.#count(record.kind, 1)
    if ('entries' in record) for (const { time, origin } of record.entries) this.#meet({ time, origin })
  }

  addAll({ kinds, first, last }: Contents = new Contents()): void {
    for (const [kind, count] of Object.entries(kinds)) this.#count(kind, count)
    for (const version of [first, last]) if (version !== undefined) this.#meet(version)
  }

  #count(kind: string, count: number): void {
    this.kinds[kind] = (this.kinds[kind] ?? 0) + count
  }

  #meet(version: Version): void {
    if (this.first === undefined || compareVersions(version, this.first) < 0) this.first = version
    if (this.last === undefined || compareVersions(version, this.last) > 0) this.last = version
  }
}
