/**
 * Evaluates the scans of a log's files to list its damage and find its valid prefix. The rules are in FORMAT.md,
 * “Reading it back”. Recovery and the tools share them, but recovery stops at the first damage, while the tools report
 * all of it.
 */

import type { ErrorCode } from '../../core/errors.ts'
import { encodeHeader, fileName, fileNumber, type Owner, type SegmentHeader } from '../format/segment.ts'
import { type FileScan, headerOf, type InvalidRange } from './file-scan.ts'

export interface LogFileName {
  readonly name: string
  /** The kind according to the file name. */
  readonly kind: 'checkpoint' | 'segment'
  readonly number: number
}

export interface Damage {
  /** `ERR_LOG_FOREIGN`: the part belongs to another node or a newer version, and seems undamaged. */
  readonly code: Extract<ErrorCode, 'ERR_LOG_DAMAGED' | 'ERR_LOG_FOREIGN'>
  readonly file: string
  readonly offset: number
  /** 0 if something is missing. */
  readonly bytes: number
  /** A clause that describes the damage. */
  readonly what: string
}

/** An incomplete last write, left by a crash. It does not count as damage, and recovery truncates it. */
interface TornTail {
  readonly file: string
  readonly offset: number
  readonly bytes: number
}

/** The longest prefix of a log whose replay yields a valid state. */
export interface ValidPrefix {
  /** An optional checkpoint, then segments, in order. */
  readonly files: readonly ScannedFile[]
  /** Bytes of the last file that belong to the prefix. */
  readonly end: number
  /** The position at the end of the prefix. */
  readonly position: number
}

export interface LogVerdict {
  /** The files that recovery reads, in order. */
  readonly used: readonly ScannedFile[]
  /** In the order of the log. */
  readonly damage: readonly Damage[]
  /** Includes damage that is not listed. */
  readonly damageCount: number
  readonly torn: TornTail | undefined
  /** `undefined`: no part of the log can be used. */
  readonly prefix: ValidPrefix | undefined
}

export type ScannedFile = FileScan & LogFileName

/** Facts about a log from outside its files. */
interface LogContext {
  /** The node that opens the log. Default: the owner in the first header. */
  readonly owner?: Owner
  /** An earlier sync has failed, so the end of the log may have any content. */
  readonly hasFailedSync: boolean
}

/** Returns the log files among `names`, ordered by number, a checkpoint before its segment. */
export function logFilesOf(names: readonly string[]): LogFileName[] {
  const files = names.flatMap((name) =>
    (['checkpoint', 'segment'] as const).flatMap((kind) => {
      const number = fileNumber(kind, name)
      return number === undefined ? [] : [{ name, kind, number }]
    }),
  )
  return files.sort((a, b) => a.number - b.number || (a.kind === 'checkpoint' ? -1 : 1))
}

/** Checks the files that recovery reads: the latest checkpoint and the segments after it. */
export function verdictOfStart(files: readonly ScannedFile[], context: LogContext): LogVerdict {
  const checkpoint = files.findLast(({ kind }) => kind === 'checkpoint')
  const used = chainOf(files, checkpoint, context.owner)
  return { used, ...new LogChecker(files, context).walk(used) }
}

/** Checks all files of a folder, in order. */
export function verdictOf(all: readonly ScannedFile[], context: LogContext): LogVerdict {
  const checkpoint = all.findLast(({ kind }) => kind === 'checkpoint')
  const found = verdictOfStart(all, context)
  // If the latest checkpoint is unusable, the files that it replaces may still exist.
  let { prefix } = found
  const older = all.filter((file) => file.kind === 'checkpoint' && file !== checkpoint)
  for (const base of [...older.reverse(), undefined]) {
    if (checkpoint === undefined) break
    prefix ??= new LogChecker(all, context).walk(chainOf(all, base)).prefix
  }
  return { ...found, prefix }
}

/** Checks a single file. Whether the log that a checkpoint needs exists is not checked. */
export function verdictOfFile(scan: FileScan): LogVerdict {
  const header = headerOf(scan)
  const kind = header?.kind === 'checkpoint' ? 'checkpoint' : 'segment'
  const file = { ...scan, kind, number: header?.number ?? 1 } as const
  return { used: [file], ...new LogChecker([file], { hasFailedSync: false }).walk([file], true) }
}

/** Returns the files that recovery would read from this checkpoint on, or from the beginning of the log. */
function chainOf(
  all: readonly ScannedFile[],
  checkpoint: ScannedFile | undefined,
  owner: Owner | undefined = ownerOf(all),
): readonly ScannedFile[] {
  const first = checkpoint?.number ?? 1
  const segments = all.filter(({ kind, number }) => kind === 'segment' && number >= first)
  // A crash may leave trailing segments without headers, or without their checkpoints.
  for (let last = segments.pop(); last !== undefined; last = segments.pop()) {
    if (segments.length > 0 && last.number !== first && isUnfinished(last, owner)) continue
    segments.push(last)
    break
  }
  return checkpoint === undefined ? segments : [checkpoint, ...segments]
}

function isUnfinished(segment: ScannedFile, owner: Owner | undefined): boolean {
  const { header } = segment
  if (header.kind === 'header') return header.header.kind === 'successor'
  return header.kind !== 'foreign' && hasNoRoomForRecords(segment, owner)
}

/** Whether the file is no longer than its header. */
function hasNoRoomForRecords({ bytes, number }: ScannedFile, owner: Owner = { cluster: '', name: '' }): boolean {
  return bytes <= encodeHeader(owner, { kind: 'segment', number, base: 0, salt: 0 }).length
}

export function ownerOf(files: readonly FileScan[]): Owner | undefined {
  const header = files.map((file) => headerOf(file)).find((each) => each !== undefined)
  return header && { cluster: header.cluster, name: header.name }
}

type Found = Omit<LogVerdict, 'used'>

/** Checks the files of a log in order. */
class LogChecker {
  readonly #context: LogContext
  readonly #owner: Owner | undefined
  readonly #damage: Damage[] = []
  #damageCount = 0
  #torn: TornTail | undefined
  /** Expected base of the next segment; `undefined` after a file with an unknown position. */
  #position: number | undefined = 0
  #salt: number | undefined
  /** The checkpoint needs the log up to this position. */
  #through = 0
  /** Number of the segment that may be a successor. */
  #successor: number | undefined
  #prefix: ValidPrefix | undefined

  constructor(all: readonly ScannedFile[], context: LogContext) {
    this.#context = context
    this.#owner = context.owner ?? ownerOf(all)
  }

  walk(files: readonly ScannedFile[], isAlone = false): Found {
    const checkpoint = files[0]?.kind === 'checkpoint' ? files[0] : undefined
    const segments = checkpoint === undefined ? files : files.slice(1)
    if (checkpoint !== undefined) this.#checkCheckpoint(checkpoint)
    this.#successor = isAlone ? segments[0]?.number : checkpoint?.number
    if (isAlone) this.#position = undefined
    let expected = isAlone ? segments[0]?.number : (checkpoint?.number ?? 1)
    for (const [at, segment] of segments.entries()) {
      const isLast = at === segments.length - 1
      if (segment.number !== expected) {
        this.#addDamage(fileName('segment', expected ?? 1), 0, 0, 'the segment is missing, and there are later ones')
        this.#position = undefined
      }
      // At the end of a log this is a segment that a crash left incomplete. As a single file, it is a file without
      // usable content.
      if (isLast && !isAlone && this.#isUnmade(segment)) {
        if (segment.bytes > 0) this.#torn = { file: segment.name, offset: 0, bytes: segment.bytes }
      } else this.#checkSegment(segment, isLast)
      expected = segment.number + 1
    }
    if (!isAlone) this.#judgeThrough(files.at(-1))
    const prefix = this.#through <= (this.#prefix?.position ?? 0) ? this.#prefix : undefined
    return { damage: this.#damage, damageCount: this.#damageCount, torn: this.#torn, prefix }
  }

  #checkCheckpoint(file: ScannedFile): void {
    const header = this.#headerOf(file)
    if (header === undefined) return
    this.#position = header.base
    this.#salt = header.salt
    if (file.invalidRangeCount > 0) this.#addInvalidRanges(file)
    else if (file.through === undefined || file.roomBytes > 0)
      this.#addDamage(file.name, file.bytes, 0, 'the end of the checkpoint is missing')
    else {
      this.#through = file.through
      this.#keep(file, file.bytes, header.base)
    }
  }

  #checkSegment(file: ScannedFile, isLast: boolean): void {
    const header = this.#headerOf(file)
    if (header === undefined) return
    const { base, headerBytes } = header
    this.#salt ??= header.salt
    if (header.salt !== this.#salt) this.#addDamage(file.name, 0, file.bytes, 'it belongs to another log of this node')
    else if (this.#position !== undefined && base !== this.#position) {
      const what = `it begins at position ${base}, but the preceding data ends at ${this.#position}`
      this.#addDamage(file.name, 0, file.bytes, what)
    }
    const [invalid] = file.invalidRanges
    const endOf = (offset: number): number => base + offset - headerBytes
    // Only the last segment may end with preallocated space.
    const lostBytes = isLast ? 0 : file.roomBytes
    this.#position = endOf(file.bytes + lostBytes)
    if (invalid === undefined) {
      this.#keep(file, file.bytes, endOf(file.bytes))
      if (lostBytes > 0) this.#addDamage(file.name, file.bytes, lostBytes, 'not a record, to the end of the file')
      return
    }
    const { offset } = invalid
    this.#keep(file, offset, endOf(offset))
    if (isLast && this.#isTorn(file, invalid, endOf(offset))) {
      this.#torn = { file: file.name, offset, bytes: file.bytes - offset }
      this.#position = endOf(offset)
    } else this.#addInvalidRanges(file)
  }

  /** Whether a crash interrupted the creation of the last segment. The next start creates it again. */
  #isUnmade(file: ScannedFile): boolean {
    const { kind } = file.header
    if (!hasNoRoomForRecords(file, this.#owner) || this.#through > (this.#position ?? 0)) return false
    // After a power loss the file may have any bytes. If other files belong to this node, this one does, too.
    return kind === 'broken' || (kind === 'strange' && (file.number > 1 || this.#context.hasFailedSync))
  }

  /** Whether the last write is incomplete: no later record proves that the invalid bytes were synced. */
  #isTorn(file: ScannedFile, invalid: InvalidRange, position: number): boolean {
    return invalid.kind === 'broken' && file.behind.synced <= position && this.#through <= position
  }

  #judgeThrough(last: ScannedFile | undefined): void {
    if (this.#position === undefined || this.#through <= this.#position || this.#damageCount > 0) return
    if (last?.kind === 'segment') {
      this.#addDamage(last.name, last.bytes, 0, 'the log ends here, and the checkpoint needs more of it')
    } else {
      const name = fileName('segment', last?.number ?? 1)
      this.#addDamage(name, 0, 0, 'the segment is missing, and the checkpoint needs it')
    }
  }

  /** Returns the header if it is valid at this place; otherwise records the damage. */
  #headerOf(file: ScannedFile): SegmentHeader | undefined {
    const fault = this.#faultOfHeader(file)
    if (fault === undefined) return headerOf(file)
    this.#addDamage(file.name, 0, file.bytes, ...fault)
    this.#position = undefined
    return undefined
  }

  #faultOfHeader({ header: read, kind, number }: ScannedFile): [what: string, code?: Damage['code']] | undefined {
    const isStart = this.#context.owner !== undefined
    if (read.kind === 'foreign') return [`it ${read.because}`, 'ERR_LOG_FOREIGN']
    // Recovery reports a file with a wrong magic number as foreign. Then `open-log.ts` surveys the folder, and the
    // survey counts the file as damaged if another file has a valid header.
    if (read.kind === 'strange' && (this.#owner === undefined || isStart))
      return ['it is not a log of hearsay', 'ERR_LOG_FOREIGN']
    if (read.kind !== 'header') return ['its header is not valid']
    const { header } = read
    if (header.cluster !== this.#owner?.cluster || header.name !== this.#owner.name) {
      const owner = `it belongs to ${describeNode(header)}`
      return [isStart ? `${owner}, and this is ${describeNode(this.#context.owner)}` : owner, 'ERR_LOG_FOREIGN']
    }
    const isRight = header.kind === kind || (header.kind === 'successor' && number === this.#successor)
    return header.number === number && isRight ? undefined : [`inside, it is ${header.kind} ${header.number}`]
  }

  #addInvalidRanges(file: ScannedFile): void {
    for (const { offset, bytes, kind, type } of file.invalidRanges) {
      if (kind === 'unknown') {
        const what = `a record of type ${type} that only a newer version of hearsay can read`
        this.#addDamage(file.name, offset, bytes, what, 'ERR_LOG_FOREIGN')
      } else if (kind === 'nonsense') {
        this.#addDamage(file.name, offset, bytes, 'a record with a valid checksum but invalid contents')
      } else {
        const isEnd = offset + bytes === file.bytes
        this.#addDamage(file.name, offset, bytes, isEnd ? 'not a record, to the end of the file' : 'not a record')
      }
    }
    this.#damageCount += file.invalidRangeCount - file.invalidRanges.length
  }

  #keep(file: ScannedFile, end: number, position: number): void {
    // No file after the first damage belongs to the valid prefix.
    if (this.#damageCount === 0) this.#prefix = { files: [...(this.#prefix?.files ?? []), file], end, position }
  }

  #addDamage(
    file: string,
    offset: number,
    bytes: number,
    what: string,
    code: Damage['code'] = 'ERR_LOG_DAMAGED',
  ): void {
    this.#damageCount += 1
    this.#damage.push({ code, file, offset, bytes, what })
  }
}

function describeNode({ cluster, name }: Owner): string {
  return `node "${name}" of cluster "${cluster}"`
}
