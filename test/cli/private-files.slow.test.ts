/** In a real shell, new files with credentials or data are private, and a mode that somebody has chosen remains. */

import { execFile } from 'node:child_process'
import { readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect } from 'vitest'
import { newFolder } from '../platform/folders.ts'
import { PROGRAM } from '../support/programs.ts'
import { itNeeds } from '../support/system.ts'
import { startNode } from './command.ts'
import { S } from './secret-setup.ts'

const LINE = '{"key":"k","value":1}\n'

/** Runs a script beside a node with one key, and describes the file `out`. */
async function shell(script: string) {
  const node = await startNode({ secret: S })
  await node.put('k', 1)
  const cwd = newFolder()
  const env = { PATH: process.env.PATH, HEARSAY_URL: node.url, HEARSAY_SECRET: S, NODE: process.execPath, PROGRAM }
  const setup = 'set -e; umask 022; hearsay() { "$NODE" "$PROGRAM" "$@"; }'
  const { stderr } = await promisify(execFile)('sh', ['-c', `${setup}; ${script}`], { cwd, env })
  const out = join(cwd, 'out')
  return { mode: (statSync(out).mode & 0o777).toString(8), text: readFileSync(out, 'utf8'), stderr }
}

itNeeds('shell').each([
  ['600', 'hearsay secret > out'],
  ['600', 'hearsay secret >> out'],
  ['600', 'umask 027; hearsay secret > out'],
  ['600', 'echo old > out; hearsay secret > out'],
  ['640', 'echo old > out; chmod 640 out; hearsay secret > out'],
  ['640', 'touch out; chmod 640 out; hearsay secret > out'],
  ['640', 'echo old > out; chmod 640 out; hearsay secret >> out'],
  ['644', 'hearsay secret | cat > out'],
  ['600', 'hearsay token --name a --read a/ > out'],
  ['600', 'hearsay token --name a --admin > out'],
  ['644', 'hearsay token --name prometheus --status > out'],
  ['600', 'hearsay backup - > out'],
  ['600', 'hearsay export > out'],
  ['600', 'hearsay export --out out'],
  ['600', 'hearsay export --out /dev/stdout > out'],
  ['600', 'ln -s out link; hearsay export --out link'],
  ['644', 'echo old > out; hearsay export --out out'],
  ['644', 'hearsay export > out; chmod 644 out; hearsay export > out'],
  ['644', 'hearsay get k > out'],
])('the mode is %s after: %s', async (mode, script) => {
  const file = await shell(script)
  expect(file.mode).toBe(mode)
  expect(file.text).not.toBe('')
})

itNeeds('shell')('a secret that is appended to a public file causes a warning', async () => {
  const warned = { mode: '644', stderr: expect.stringContaining('every user can read') }
  expect(await shell('echo old > out; hearsay secret >> out')).toMatchObject(warned)
})

itNeeds('shell')('an export to /dev/stdout appends if the shell does', async () => {
  const { text } = await shell('echo old > out; hearsay export --json --out /dev/stdout >> out')
  expect(text).toBe(`old\n${LINE}`)
})

itNeeds('shell').each(['--out fifo', '> fifo'])('an export with %s leaves the mode of a named pipe', async (words) => {
  const { text } = await shell(`mkfifo fifo; cat fifo > out & hearsay export ${words}; wait; ls -l fifo >> out`)
  expect(text).toContain(`${LINE}prw-r--r--`)
})
