/** Unpacks the release that later versions must live with: `test/release/README.md`. */

import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import type { connect } from '../../src/client/index.ts'
import type { createNode } from '../../src/index.ts'

const PACKAGE = 'test/release/hearsay-6be610f.tar.gz'

export interface Release {
  /** The file that Node.js runs as the command `hearsay`. */
  readonly main: string
  readonly connect: typeof connect
  readonly createNode: typeof createNode
  remove(): void
}

/** Needs the repository as its working directory, as npm and vitest set it. */
export async function unpackRelease(): Promise<Release> {
  // Here the release finds its dependencies, and npm packs nothing that a killed run leaves. A link to `node_modules`
  // would not do: after the `stat` of a pipe or socket, Node.js 20 follows no links, and imports empty modules.
  const folder = mkdtempSync(resolve('node_modules/.release-'))
  const remove = (): void => rmSync(folder, { recursive: true })
  execFileSync('tar', ['-xzf', PACKAGE, '-C', folder])
  const code = join(folder, 'package/dist/src')
  const load = (name: string): Promise<unknown> => import(pathToFileURL(join(code, name)).href)
  const client = (await load('client.js')) as Pick<Release, 'connect'>
  const node = (await load('index.js')) as Pick<Release, 'createNode'>
  return { main: join(code, 'main.js'), connect: client.connect, createNode: node.createNode, remove }
}
