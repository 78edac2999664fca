/** Tells the files of hearsay from those of the user, for commands that delete or replace files. */

import { readdirSync, statSync } from 'node:fs'
import { open, readdir, stat } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { RESERVE_NAME } from '../core/ports.ts'
import { LOCK_NAME } from '../platform/folder-lock.ts'
import {
  CHECKPOINT_DRAFT,
  decodeHeader,
  fileNumber,
  HEADER_BYTES_MAX,
  type HeaderRead,
  SYNC_FAILED,
} from '../storage/format/segment.ts'

const FIXED_NAMES: readonly string[] = [CHECKPOINT_DRAFT, SYNC_FAILED, RESERVE_NAME, LOCK_NAME]
const QUARANTINED = /^(set-aside|salvaged|unread)-\d{8}/

/** The names of the files that a node has created in a folder. There are none unless the folder contains a log. */
export function nodeFilesIn(folder: string): readonly string[] {
  if (!statSync(folder, { throwIfNoEntry: false })?.isDirectory()) return []
  const names = readdirSync(folder)
  if (!names.some(hasRecords)) return []
  return names.filter(isOwnName)
}

function isOwnName(name: string): boolean {
  return hasRecords(name) || FIXED_NAMES.includes(name) || name.startsWith(`${LOCK_NAME}.`)
}

function hasRecords(name: string): boolean {
  const number = fileNumber('segment', name) ?? fileNumber('checkpoint', name)
  return number !== undefined || QUARANTINED.test(name)
}

/** Whether a readable file is a backup or part of a log. */
export async function isBackupOrLog(path: string): Promise<boolean> {
  const kind = (await headerOf(path))?.kind
  return kind === 'header' || kind === 'foreign'
}

/** Whether a node would take a file at this path for one of its own. The file need not exist. */
export async function isPartOfLog(path: string): Promise<boolean> {
  if (!isOwnName(basename(path))) return false
  const folder = dirname(path)
  for (const name of await readdir(folder).catch(() => [])) if (await provesLog(folder, name)) return true
  return false
}

/** A name alone proves nothing, because a backup may be called `20270103.checkpoint`. */
async function provesLog(folder: string, name: string): Promise<boolean> {
  const number = fileNumber('segment', name) ?? fileNumber('checkpoint', name)
  const found = number === undefined ? undefined : await headerOf(join(folder, name))
  if (found?.kind !== 'header') return false
  // Every backup has the header of the first checkpoint.
  const mayBeBackup = found.header.kind === 'checkpoint' && found.header.number === 1
  return found.header.number === number && !mayBeBackup
}

/** `undefined` unless the path is a readable file. Pipes and devices are not opened. */
async function headerOf(path: string): Promise<HeaderRead | undefined> {
  const found = await stat(path).catch(() => undefined)
  const file = found?.isFile() ? await open(path).catch(() => undefined) : undefined
  if (file === undefined) return undefined
  try {
    const { buffer, bytesRead } = await file.read(Buffer.alloc(HEADER_BYTES_MAX), 0, HEADER_BYTES_MAX, 0)
    return decodeHeader(buffer.subarray(0, bytesRead))
  } finally {
    await file.close()
  }
}
