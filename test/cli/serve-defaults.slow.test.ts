/** What a restart of `hearsay serve` keeps, and where, if it has no setting for its data. */

import { mkdirSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { scratchFolder } from '../support/cleanup.ts'
import { startClient } from '../support/nodes.ts'
import { PROGRAM, spawnProgram, urlOf } from '../support/programs.ts'

function serveIn(cwd: string, ...flags: readonly string[]) {
  return spawnProgram(process.execPath, [PROGRAM, 'serve', '--listen', '127.0.0.1:0', '--json', ...flags], { cwd })
}

it.each([
  [[], 'v', ['hearsay-data']],
  [['--name', 'n1'], 'v', ['hearsay-data-n1']],
  [['--in-memory'], undefined, []],
])('with the flags %j, a restart finds %s, and the folders are %j', async (flags, value, folders) => {
  const cwd = scratchFolder()
  const first = serveIn(cwd, ...flags)
  await startClient(await urlOf(first.stdout)).put('k', 'v')
  await first.kill()
  const second = serveIn(cwd, ...flags)
  expect(await startClient(await urlOf(second.stdout)).get('k')).toBe(value)
  expect(readdirSync(cwd)).toEqual(folders)
})

it('doctor takes a node that has used the default folder for one that is down', async () => {
  const cwd = scratchFolder()
  const node = serveIn(cwd)
  const { host } = new URL(await urlOf(node.stdout))
  await node.kill()
  const doctor = spawnProgram(process.execPath, [PROGRAM, 'doctor', '--listen', host, '--timeout', '500'], { cwd })
  const [, verdict] = await doctor.until(/^(\w+) +reach/m)
  expect(verdict).toBe('fail')
})

it('doctor checks the folder of a running node, even beside a default folder', async () => {
  const cwd = scratchFolder()
  mkdirSync(join(cwd, 'hearsay-data'))
  const { host } = new URL(await urlOf(serveIn(cwd, '--data-dir', 'other').stdout))
  const doctor = spawnProgram(process.execPath, [PROGRAM, 'doctor', '--listen', host], { cwd })
  const [line] = await doctor.until(/^\w+ +folder .*\n/m)
  expect(line).toContain(join(cwd, 'other'))
})

it.each([[[]], [['--data-dir', 'data']]])('in a build output, the flags %j create no folder', async (flags) => {
  const cwd = join(scratchFolder(), '.next/standalone')
  mkdirSync(cwd, { recursive: true })
  await serveIn(cwd, ...flags).stderr.until(/ERR_INVALID_ARGUMENT.*is inside \.next,/)
  expect(readdirSync(cwd)).toEqual([])
})
