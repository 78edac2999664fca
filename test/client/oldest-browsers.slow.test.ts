/** The code that runs in browsers needs no syntax and no built-in of JavaScript that the oldest supported ones lack. */

import { spawnSync } from 'node:child_process'
import { mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { compiled, sourcesOf } from '../support/bundle.ts'

const ROOT = join(import.meta.dirname, '../..')

/** As in `docs/compatibility.md`. */
const BROWSERS = ['safari18.2', 'chrome140', 'firefox133']
/** These browsers have all of ES2024 that a page can use, and the methods for base64 and hex. */
const LIBRARIES = ['ES2024', 'ES2026.TypedArrays', 'DOM']
/** The compiler accepts these all the same, because the types of Node.js declare them. */
const DECLARED_BY_NODE =
  /DisposableStack|SuppressedError|Float16Array|f16round|[gs]etFloat16|\[Symbol\.(async)?[dD]ispose\]\(\)(?!:)/

const sources = await sourcesOf([
  'src/client/index.browser.ts',
  'src/client/store/msgpack-codec.ts',
  'src/offline/browser/index.ts',
  'src/adapters/yjs.ts',
  'src/dashboard/main.tsx',
  'sim/report/page/main.tsx',
])

/** Returns the compiler's errors in the files. Other files contribute only types, and may use anything. */
function errorsIn(files: readonly string[]): string[] {
  using folder = mkdtempDisposableSync(join(ROOT, 'node_modules/.browsers-'))
  const compilerOptions = {
    lib: LIBRARIES,
    noEmit: true,
    composite: false,
    jsx: 'react-jsx',
    jsxImportSource: 'preact',
  }
  const project = { extends: '../../tsconfig.json', compilerOptions, files: files.map((file) => `../../${file}`) }
  writeFileSync(join(folder.path, 'tsconfig.json'), JSON.stringify(project))
  const args = ['node_modules/typescript/bin/tsc', '--pretty', 'false', '-p', folder.path]
  const { stdout } = spawnSync(process.execPath, args, { cwd: ROOT, encoding: 'utf8' })
  return stdout.split('\n').filter((line) => files.some((file) => line.startsWith(`${file}(`)))
}

it('uses no newer built-in', () => {
  // The error in this file of the node proves that the compiler has checked the others.
  const control = 'src/resp/port-counts.ts'
  expect(errorsIn([...sources, control])).toEqual([expect.stringMatching(`^${control}.*getOrInsertComputed`)])
})

it('uses no newer built-in that the types of Node.js declare', () => {
  expect(sources.filter((file) => DECLARED_BY_NODE.test(readFileSync(join(ROOT, file), 'utf8')))).toEqual([])
})

it('uses no newer syntax', () => {
  const control = 'test/client/oldest-browsers.slow.test.ts'
  const isRewritten = (file: string): boolean => compiled(file, BROWSERS) !== compiled(file, ['esnext'])
  expect([...sources, control].filter(isRewritten)).toEqual([control])
})
