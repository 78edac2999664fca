/**
 * The version of hearsay, read from its package.json. This works in the sources, the compiled code and the bundled
 * command. The build adds the commit, which tells apart two builds of one version.
 */

import { readFileSync } from 'node:fs'

/** The build writes its commit there. Relative to package.json. */
const COMMIT_FILE = 'dist/src/commit.json'

/**
 * For example `0.9.0+1a2b3c4d`, or `0.9.0+1a2b3c4d-dirty` with uncommitted changes. Without the commit if it was built
 * outside of a clone, and `unknown` if package.json is not next to the code, as in a bundle.
 */
export function programVersion(): string {
  const manifest = ownPackage()
  if (manifest === undefined) return 'unknown'
  const { commit } = readJson(new URL(COMMIT_FILE, manifest.url))
  return typeof commit === 'string' ? `${manifest.version}+${commit}` : manifest.version
}

/** The package.json of hearsay; `undefined` if it is not next to the code. */
export function ownPackage(): { readonly url: URL; readonly version: string } | undefined {
  // A bundler that converts this module to CommonJS leaves `import.meta` empty.
  if (!import.meta.url) return undefined
  for (const path of ['../../package.json', '../../../package.json', '../../../../package.json']) {
    const url = new URL(path, import.meta.url)
    const { name, version } = readJson(url)
    if (name === 'hearsay' && typeof version === 'string') return { url, version }
  }
  return undefined
}

/** Returns an empty object if there is no such file. */
function readJson(url: URL): Readonly<Record<string, unknown>> {
  try {
    return JSON.parse(readFileSync(url, 'utf8'))
  } catch {
    return {}
  }
}
