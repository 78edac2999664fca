/** Chooses where `hearsay serve` keeps its data. It stays in memory only if the user says so. */

import { NODE_SETTINGS } from '../../node/node-options.ts'
import { resolveFlags } from '../command/flags.ts'
import { usage } from '../command/verb.ts'
import type { Env } from '../io/io.ts'

export const IN_MEMORY_FLAG = {
  type: 'boolean',
  default: false,
  describe: 'use no data folder; the data is lost when the last node of the cluster stops',
} as const

interface FolderArgs {
  readonly name?: string | undefined
  readonly seeds: readonly string[]
  readonly dataDir?: string | undefined
  readonly inMemory: boolean
}

export type FolderChoice =
  | { readonly kind: 'given' | 'default'; readonly dataDir: string }
  | { readonly kind: 'memory'; readonly dataDir: undefined }

const IN_MEMORY: FolderChoice = { kind: 'memory', dataDir: undefined }

export function defaultFolder(name: string | undefined): string {
  return name === undefined ? './hearsay-data' : `./hearsay-data-${name}`
}

/** Throws `ERR_USAGE`. */
export function chooseFolder({ name, seeds, dataDir, inMemory }: FolderArgs, env: Env): FolderChoice {
  if (dataDir !== undefined) return inMemory ? chooseBetween(dataDir, env) : { kind: 'given', dataDir }
  if (inMemory) return IN_MEMORY
  const usual = defaultFolder(name)
  if (seeds.length === 0) return { kind: 'default', dataDir: usual }
  // The cluster waits for days for a member with a folder, so a pod that is replaced must not get one by default.
  throw usage(
    `a node with seeds needs a data folder, as in --data-dir ${usual}; to keep its data only in memory, pass --in-memory or set HEARSAY_IN_MEMORY=1`,
  )
}

/** A flag overrides a variable, such as the HEARSAY_DATA_DIR of the image. */
function chooseBetween(dataDir: string, env: Env): FolderChoice {
  const variables = resolveFlags({ dataDir: NODE_SETTINGS.dataDir, inMemory: IN_MEMORY_FLAG }, {}, env)
  const isFolderTyped = variables.dataDir !== dataDir
  const isMemoryTyped = variables.inMemory !== true
  if (isFolderTyped && isMemoryTyped) throw usage('pass --data-dir or --in-memory, not both')
  if (isFolderTyped) return { kind: 'given', dataDir }
  if (isMemoryTyped) return IN_MEMORY
  throw usage(
    'HEARSAY_DATA_DIR and HEARSAY_IN_MEMORY are both set; to keep the data, unset HEARSAY_IN_MEMORY; to stay in memory, set HEARSAY_DATA_DIR=',
  )
}
