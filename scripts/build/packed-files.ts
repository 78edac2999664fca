/**
 * Selects the files of `dist` that belong in the package: those that package.json names, and all that they import. The
 * other compiled modules serve only the tests and tools of a clone. npm reads the selection from an `.npmignore` in each
 * folder, which is ten times as fast as one long list.
 */

import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join, posix } from 'node:path'

/** The bundles, and the files that the code loads by a path. */
const ALWAYS_PACKED = [
  'dist/browser',
  'dist/sim/report/page-script.js',
  'dist/src/commit.json',
  'dist/src/commonjs',
  'dist/src/dashboard/*.html',
  'dist/src/dashboard/page.json',
  'dist/src/library',
  'dist/src/program',
]
const RELATIVE_IMPORT = /(?:\bfrom |\bimport ?\(?)["'](\.\.?\/[^"']+)["']/g
const DECLARATION = /\.d\.c?ts$/

/** `root` is the folder of the repository. */
export function selectPackedFiles(root: string): void {
  const { exports, types } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'))
  const named = pathsIn([exports, types]).filter((path) => path.startsWith('dist/'))
  const namesByFolder = new Map<string, Set<string>>()
  for (const path of [...ALWAYS_PACKED, ...withImports(root, named)].flatMap(withFoldersAbove)) {
    const { dir, base } = posix.parse(path)
    namesByFolder.set(dir, (namesByFolder.get(dir) ?? new Set<string>()).add(base))
  }
  for (const [folder, names] of namesByFolder) {
    if (ALWAYS_PACKED.some((whole) => `${folder}/`.startsWith(`${whole}/`))) continue
    const exceptions = [...names].map((name) => `!/${name}\n`)
    writeFileSync(join(root, folder, '.npmignore'), `/*\n${exceptions.join('')}`)
  }
}

/** The paths in a tree of conditions, such as `exports`. */
function pathsIn(target: string | object): string[] {
  return typeof target === 'string' ? [posix.normalize(target)] : Object.values(target).flatMap(pathsIn)
}

function withImports(root: string, entries: readonly string[]): Set<string> {
  const files = new Set(entries)
  // The loop also visits the files that it adds.
  for (const file of files) {
    for (const [, path = ''] of readFileSync(join(root, file), 'utf8').matchAll(RELATIVE_IMPORT)) {
      const module = posix.join(file, '..', path)
      const imported = DECLARATION.test(file) ? module.replace(/\.(js|tsx?)$/, '.d.ts') : module
      // An example in a comment can look like an import.
      if (existsSync(join(root, imported))) files.add(imported)
    }
  }
  return files
}

/** For `dist/a/b.js`, returns that path and `dist/a`. npm does not look into a folder that is ignored. */
function withFoldersAbove(path: string): string[] {
  return path === 'dist' ? [] : [path, ...withFoldersAbove(posix.dirname(path))]
}
