/** Bundles TypeScript into a single minified script for browsers. */

import { readFileSync } from 'node:fs'
import { join, relative } from 'node:path'
import { build, rolldown } from 'rolldown'
import { transformSync } from 'rolldown/utils'

const ROOT = join(import.meta.dirname, '../..')

type Names = Readonly<Record<string, string>>

/** `alias` replaces packages with files, and `define` replaces expressions with code. */
export async function bundle(file: string, alias: Names = {}, define: Names = {}): Promise<string> {
  const places = Object.entries(alias).map(([from, place]) => [from, join(ROOT, place)])
  const made = await rolldown({
    input: join(ROOT, file),
    platform: 'browser',
    transform: { define },
    resolve: { alias: Object.fromEntries(places) },
  })
  const { output } = await made.generate({ format: 'iife', name: 'exported', minify: true, codeSplitting: false })
  await made.close()
  return output[0].code
}

/** The source files that a bundler for browsers includes in `files`, as paths within the repository. */
export async function sourcesOf(files: readonly string[]): Promise<string[]> {
  const { output } = await build({ cwd: ROOT, input: [...files], platform: 'browser', write: false })
  const ids = output.flatMap((chunk) => (chunk.type === 'chunk' ? chunk.moduleIds : []))
  return ids.map((id) => relative(ROOT, id).replaceAll('\\', '/')).filter((path) => /^(src|sim)\//.test(path))
}

/** Compiles one source file, and rewrites any syntax that one of the `targets` lacks. */
export function compiled(file: string, targets: readonly string[]): string {
  return transformSync(file, readFileSync(join(ROOT, file), 'utf8'), { target: [...targets] }).code
}
