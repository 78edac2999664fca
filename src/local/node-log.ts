/** Finds out from the log file of a node why it has ended. A missing file counts as empty. */

import { closeSync, openSync, readSync, statSync } from 'node:fs'
import { ERROR_CODES, type ErrorCode } from '../core/errors.ts'

const TAIL_BYTES = 16_384
/** The last words of `hearsay`, and those of Node.js. */
const FATAL_LINE = /^(hearsay: ERR_(?!INTERNAL)|FATAL ERROR|\w*Error\b)/

export function logBytesOf(file: string): number {
  return statSync(file, { throwIfNoEntry: false })?.size ?? 0
}

/** Returns the fatal error after `offset`, or else the last message. `reason` is empty if there is neither. */
export function failureIn(file: string, offset: number): { readonly code: ErrorCode; readonly reason: string } {
  const messages = tailOf(file, offset)
    .split('\n')
    .filter((line) => /^\S.*\w/.test(line) && !line.startsWith('Node.js v'))
  const line = messages.findLast((message) => FATAL_LINE.test(message)) ?? messages.at(-1) ?? ''
  const code = ERROR_CODES.find((known) => line.startsWith(`hearsay: ${known}:`)) ?? 'ERR_UNREACHABLE'
  const reason = line.replace(/^(\d{4}-\d\d-\d\d \S+|hearsay:) +/, '').replace(/[\s\p{Cc}]+/gu, ' ')
  return { code, reason }
}

function tailOf(file: string, offset: number): string {
  const bytes = logBytesOf(file)
  if (bytes <= offset) return ''
  const tail = Buffer.alloc(Math.min(TAIL_BYTES, bytes - offset))
  const log = openSync(file, 'r')
  const read = readSync(log, tail, 0, tail.length, bytes - tail.length)
  closeSync(log)
  return tail.toString('utf8', 0, read)
}
