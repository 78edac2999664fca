/** Reads the entries of the package, and what else users depend on, from `package.json`. */

import { readFileSync } from 'node:fs'
import { join } from 'node:path'

/** A path, or a choice among paths by conditions such as `browser` and `require`. */
type Target = string | { readonly [condition: string]: Target }

export interface Manifest {
  readonly name: string
  readonly version: string
  readonly engines: Readonly<Record<string, string>>
  readonly bin: Readonly<Record<string, string>>
  readonly exports: Readonly<Record<string, Target>>
  readonly peerDependencies: Readonly<Record<string, string>>
}

export interface PackageEntry {
  /** As programs import it: `hearsay/client`. */
  readonly specifier: string
  /** `browser`: a second version of the entry, which bundlers choose for browsers. */
  readonly platform: 'default' | 'browser'
  /** The path of its `.d.ts` file in the package. */
  readonly types: string
}

export function readManifest(root: string): Manifest {
  return JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'))
}

export function packageEntries({ name, exports }: Manifest): readonly PackageEntry[] {
  return Object.entries(exports).flatMap(([path, target]): PackageEntry[] => {
    if (path === './package.json') return []
    const specifier = name + path.slice(1)
    const types = resolveTarget(target, ['types', 'import'])
    const browserTypes = resolveTarget(target, ['types', 'import', 'browser'])
    const entry: PackageEntry = { specifier, platform: 'default', types }
    return browserTypes === types ? [entry] : [entry, { specifier, platform: 'browser', types: browserTypes }]
  })
}

/** The entries whose types a release promises. Those of browsers repeat the others. */
export function guardedEntries(manifest: Manifest): readonly PackageEntry[] {
  return packageEntries(manifest).filter(
    ({ specifier, platform }) => platform === 'default' && specifier !== 'hearsay/browser',
  )
}

/** Lists each chain of conditions that leads to a file, such as `require browser`. */
export function conditionsOf(target: Target): readonly string[] {
  if (typeof target === 'string') return ['']
  return Object.entries(target).flatMap(([condition, inner]) =>
    conditionsOf(inner).map((rest) => `${condition} ${rest}`.trim()),
  )
}

/** As in Node.js, the first matching condition wins. */
function resolveTarget(target: Target, conditions: readonly string[]): string {
  if (typeof target === 'string') return target
  const match = Object.entries(target).find(([condition]) => condition === 'default' || conditions.includes(condition))
  if (match === undefined) throw new Error(`no file for ${conditions.join(', ')} in ${JSON.stringify(target)}`)
  return resolveTarget(match[1], conditions)
}
