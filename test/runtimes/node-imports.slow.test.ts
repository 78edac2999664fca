/** An `import` of `node:http` or `node:process` reads all of its exports, which loads parts of Node.js that hearsay never uses. */

import { expect, it } from 'vitest'
import { spawnProgram } from '../support/programs.ts'
import { applicationFolder, importOf } from './programs.ts'

it('importing hearsay loads neither undici nor the reports of the process', async () => {
  const cwd = applicationFolder(`
    ${importOf('client')}
    ${importOf('hearsay')}
    console.log(process.moduleLoadList.join('\\n'))`)
  const program = spawnProgram(process.execPath, ['app.mjs'], { cwd })
  await program.ended
  const modules = program.stdout.text.split('\n')
  expect(modules).toContain('NativeModule http')
  expect(modules.filter((name) => /undici|process\/report/.test(name))).toEqual([])
})
