/** Tells the files of hearsay from those of the user, for commands that delete or replace files. */

import { readdirSync, statSync } from 'node:fs'
import { open, stat } from 'node:fs/promises'
import { RESERVE_NAME } from '../core/ports.ts'
import { LOCK_NAME } from '../platform/folder-lock.ts'
import { CHECKPOINT_DRAFT, decodeHeader, fileNumber, HEADER_BYTES_MAX, SYNC_FAILED } from '../storage/format/segment.ts'

const FIXED_NAMES: readonly string[] = [CHECKPOINT_DRAFT, SYNC_FAILED, RESERVE_NAME, LOCK_NAME]
const QUARANTINED = /^(set-aside|salvaged|unread)-\d{8}/

/** The names of the files that a node has created in a folder. There are none unless the folder contains a log. */
export function nodeFilesIn(folder: string): readonly string[] {
  if (!statSync(folder, { throwIfNoEntry: false })?.isDirectory()) return []
  const names = readdirSync(folder)
  if (!names.some(hasRecords)) return []
  return names.filter((name) => hasRecords(name) || FIXED_NAMES.includes(name) || name.startsWith(`${LOCK_NAME}.`))
}

function hasRecords(name: string): boolean {
  const number = fileNumber('segment', name) ?? fileNumber('checkpoint', name)
  return number !== undefined || QUARANTINED.test(name)
}

/** Whether a readable file is a backup or part of a log. Pipes and devices are not opened. */
export async function isBackupOrLog(path: string): Promise<boolean> {
  const found = await stat(path).catch(() => undefined)
  const file = found?.isFile() ? await open(path).catch(() => undefined) : undefined
  if (file === undefined) return false
  try {
    const { buffer, bytesRead } = await file.read(Buffer.alloc(HEADER_BYTES_MAX), 0, HEADER_BYTES_MAX, 0)
    const { kind } = decodeHeader(buffer.subarray(0, bytesRead))
    return kind === 'header' || kind === 'foreign'
  } finally {
    await file.close()
  }
}
