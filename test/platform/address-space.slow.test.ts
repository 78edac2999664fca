/** A node recognizes a real limit of its address space. */

import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { expect, it } from 'vitest'

const MODULE_URL = new URL('../../dist/src/platform/address-space.js', import.meta.url)
const PROGRAM = `import(${JSON.stringify(MODULE_URL)}).then((module) => process.stdout.write(String(module.isAddressSpaceLimited())))`

it('reports no limit if a sandbox forbids reading it', () => {
  const args = ['--permission', `--allow-fs-read=${join(import.meta.dirname, '../../*')}`, '-e', PROGRAM]
  expect(execFileSync(process.execPath, args, { encoding: 'utf8', stdio: 'pipe' })).toBe('false')
})

it.runIf(process.platform === 'linux').each([
  ['unlimited', 'false'],
  ['12000000', 'true'],
])('reports whether `ulimit -v %s` limits the address space', (limit, expected) => {
  const command = `ulimit -v ${limit} && exec "$0" -e "$1"`
  expect(execFileSync('sh', ['-c', command, process.execPath, PROGRAM], { encoding: 'utf8' })).toBe(expected)
})
