/** The examples of the README also compile when a reader pastes them into a strict TypeScript project. */

import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { Subprocess } from '../scripts/support/subprocess.ts'
import { README } from './readme-setup.ts'
import { ROOT } from './support/doc-page.ts'

// The folder is inside the package, so that the examples can import `hearsay`.
const FOLDER = join(ROOT, '.hearsay', 'readme-types')
const COMPILER_OPTIONS = {
  strict: true,
  noEmit: true,
  module: 'nodenext',
  target: 'es2023',
  skipLibCheck: true,
  types: ['node'],
}

it('compiles the examples of the README as strict TypeScript', async () => {
  mkdirSync(FOLDER, { recursive: true })
  onTestFinished(() => rmSync(FOLDER, { recursive: true }))
  const examples = [...README.blocks('js'), ...README.blocks('javascript')]
  expect(examples.length).toBeGreaterThan(1)
  for (const [at, example] of examples.entries()) writeFileSync(join(FOLDER, `example-${at + 1}.ts`), example)
  writeFileSync(join(FOLDER, 'tsconfig.json'), JSON.stringify({ compilerOptions: COMPILER_OPTIONS }))
  const compiler = new Subprocess(process.execPath, [join(ROOT, 'node_modules/typescript/bin/tsc'), '-p', FOLDER])
  const { code } = await compiler.ended
  expect({ errors: compiler.stdout.text, code }).toEqual({ errors: '', code: 0 })
})
