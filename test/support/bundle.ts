/** Bundles TypeScript into a single minified script for browsers. */

import { join } from 'node:path'
import { rolldown } from 'rolldown'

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
