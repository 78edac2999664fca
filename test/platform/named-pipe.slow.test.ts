/** A pipe that nobody else uses blocks neither the process nor its end. */

import { execFileSync, spawn } from 'node:child_process'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { expect } from 'vitest'
import { isNamedPipe, readNamedPipe, writeNamedPipe } from '../../src/platform/named-pipe.ts'
import { itNeeds } from '../support/system.ts'
import { newFolder } from './folders.ts'

function aPipe(): string {
  const folder = newFolder()
  execFileSync('mkfifo', [join(folder, 'pipe')])
  return join(folder, 'pipe')
}

itNeeds('devices')('waits for the program at the other end, but not for ever', async () => {
  const [read, written] = [aPipe(), aPipe()]
  spawn('sh', ['-c', 'echo hello > "$0"', read])
  const printed = text(spawn('cat', [written]).stdout)
  const alone = Promise.all([readNamedPipe(aPipe()), writeNamedPipe(aPipe())])
  const [input, output] = await Promise.all([readNamedPipe(read), writeNamedPipe(written)])
  output?.end('hello')
  expect(input && (await text(input))).toBe('hello\n')
  expect(await printed).toBe('hello')
  expect(await isNamedPipe(read)).toBe(true)
  expect(await isNamedPipe(process.execPath)).toBe(false)
  expect(await alone).toEqual([undefined, undefined])
})
