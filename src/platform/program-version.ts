/**
 * The version of hearsay, read from its package.json. This works in the sources, the compiled code and the bundled
 * command. The build adds the commit, which tells apart two builds of one version.
 */

import { readFileSync } from 'node:fs'

/** The build writes its commit there. Relative to package.json. */
const COMMIT_FILE = 'dist/src/commit.json'

/**
 * For example `0.7.0+1a2b3c4d`, or `0.7.0+1a2b3c4d-dirty` with uncommitted changes. Without the commit if it was built
 * outside of a clone, and `unknown` if package.json is not next to the code, as in a bundle.
 */
export function programVersion(): string {
  // A bundler that converts this module to CommonJS leaves `import.meta` empty.
  if (!import.meta.url) return 'unknown'
  for (const path of ['../../package.json', '../../../package.json', '../../../../package.json']) {
    const url = new URL(path, import.meta.url)
    const { name, version } = readJson(url)
    if (name !== 'hearsay' || typeof version !== 'string') continue
    const { commit } = readJson(new URL(COMMIT_FILE, url))
    return typeof commit === 'string' ? `${version}+${commit}` : version
  }
  return 'unknown'
}

/** Returns an empty object if there is no such file. */
function readJson(url: URL): Readonly<Record<string, unknown>> {
  try {
    return JSON.parse(readFileSync(url, 'utf8'))
  } catch {
    return {}
  }
}
