/** Where a node of a local cluster lives, and with which options. All of it stays the same across restarts. */

import { join } from 'node:path'
import type { NodeSettings } from '../node/node-options.ts'

export const LOOPBACK = '127.0.0.1'

/** Options of `hearsay serve`, by their names in `createNode`. */
export type ServeOptions = { readonly [K in keyof NodeSettings]?: NodeSettings[K] | undefined } & {
  readonly secret?: string | undefined
}

export interface Place {
  readonly name: string
  readonly port: number
  readonly url: string
  readonly dataDir: string
  readonly logFile: string
  readonly options: ServeOptions
}

export function nodeNames(count: number): readonly string[] {
  return Array.from({ length: count }, (_, index) => `n${index + 1}`)
}

/** Returns a place in `dir` for each port. `optionsOf` receives the index of a node. */
export function placesAt(
  dir: string,
  ports: readonly number[],
  optionsOf: (index: number) => ServeOptions,
): readonly Place[] {
  const addresses = ports.map((port) => `${LOOPBACK}:${port}`)
  const seeds = addresses.filter((_, index) => optionsOf(index).dialOnly !== true)
  return ports.map((port, index) => {
    const name = `n${index + 1}`
    const listen = addresses[index]
    const dataDir = join(dir, name)
    const options = { ...optionsOf(index), name, listen, dataDir, seeds, faults: true }
    return { name, port, url: `ws://${listen}`, dataDir, logFile: join(dir, `${name}.log`), options }
  })
}
