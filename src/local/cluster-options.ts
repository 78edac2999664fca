/** The options of `startCluster`. All of them are checked before any process starts. */

import { resolve } from 'node:path'
import { readSecrets } from '../access/secret.ts'
import { withWholeMs } from '../client/calls/durations.ts'
import type { Flexible } from '../client/calls/flexible.ts'
import { invalidArgument } from '../core/errors.ts'
import { MESH_MAX } from '../core/membership/topology.ts'
import { checkSettings, type NodeSettings, parseListen } from '../node/node-options.ts'
import { LOOPBACK, nodeNames, type ServeOptions } from './place.ts'

/** Up to this size, every node has a link to every other one. */
export const LOCAL_NODES_MAX: number = MESH_MAX
export const LOCAL_NODES_DEFAULT = 3

/** The settings that the cluster decides, and what to use instead. */
const RESERVED: Readonly<Record<string, string>> = {
  name: 'its nodes are called n1, n2 and so on',
  listen: 'it selects free ports, and lists them in urls',
  advertise: 'it selects free ports, and lists them in urls',
  seeds: 'its nodes find each other',
  dataDir: 'use dir, in which each node gets a folder',
  faults: 'its nodes always allow them',
}

/** The options of `hearsay serve`, by their names in `createNode`, except those that the cluster decides. */
export type LocalNodeOptions = {
  readonly [K in Exclude<
    keyof NodeSettings,
    'name' | 'listen' | 'advertise' | 'seeds' | 'dataDir' | 'faults' | 'resp'
  >]?: NodeSettings[K] | undefined
} & {
  /** The secret of the cluster, which `hearsay secret` generates. The clients of `connect` use it too. */
  readonly secret?: string | undefined
  /** `true` opens a free port for Redis clients, which `redisUrls` lists. A single node can also get a `host:port`. */
  readonly resp?: boolean | string | undefined
}

/** The options of `startCluster`. Node options apply to all nodes. */
export type LocalClusterOptions = LocalNodeOptions & {
  /** The number of nodes, 1 to 32. Default 3. */
  readonly nodes?: number | undefined
  /** A folder that keeps the data, and the logs of the latest start. Default: a temporary one, which is removed. */
  readonly dir?: string | undefined
  /** Options of single nodes, such as `{ n3: { zone: 'west' } }`. They override those for all nodes. */
  readonly perNode?: Readonly<Record<string, Flexible<LocalNodeOptions>>> | undefined
}

export interface ClusterSettings {
  /** An absolute path. */
  readonly dir: string | undefined
  /** The options of each node. A Redis address with port 0 still needs a free port. */
  readonly nodes: readonly ServeOptions[]
}

/** Throws `ERR_INVALID_ARGUMENT`. */
export function checkClusterOptions(options: Flexible<LocalClusterOptions>): ClusterSettings {
  if (!isObject(options)) throw invalidArgument('startCluster takes an object, as in startCluster({ nodes: 3 })')
  const { nodes: count = LOCAL_NODES_DEFAULT, dir, perNode = {}, ...common } = options
  if (!Number.isInteger(count) || count < 1 || count > LOCAL_NODES_MAX)
    throw invalidArgument(`nodes must be a whole number from 1 to ${LOCAL_NODES_MAX}, not ${JSON.stringify(count)}`)
  if (dir !== undefined && (typeof dir !== 'string' || dir === ''))
    throw invalidArgument('dir must be the path of a folder; omit it for a temporary one')
  if (!isObject(perNode) || !Object.values(perNode).every(isObject))
    throw invalidArgument("perNode must have options for each name, as in { n1: { zone: 'east' } }")
  const names = nodeNames(count)
  checkNames('perNode', Object.keys(perNode), names)
  const nodes = names.map((name) => checkNodeOptions({ ...common, ...perNode[name] }, names))
  checkCombination(nodes)
  return { dir: dir && resolve(dir), nodes }
}

function checkNodeOptions(
  { secret, resp, ...given }: Flexible<LocalNodeOptions>,
  names: readonly string[],
): ServeOptions {
  for (const [name, value] of Object.entries(given)) {
    if (Object.hasOwn(RESERVED, name)) throw invalidArgument(`a local cluster has no option ${name}: ${RESERVED[name]}`)
    // A flag would split or trim such an item, and a shorter prefix would evict or record other keys.
    if (Array.isArray(value) && value.some((item) => /,|^\s|\s$/.test(item)))
      throw invalidArgument(`an item of ${name} cannot contain a comma, or begin or end with a space`)
  }
  if (secret !== undefined && typeof secret !== 'string') throw invalidArgument('secret must be a string')
  if (secret !== undefined) readSecrets(secret, 'secret')
  const settings = { ...withWholeMs(given), resp: redisAddressOf(resp) }
  // The real seeds are known only with the ports.
  checkSettings({ ...settings, seeds: [`${LOOPBACK}:1`] })
  checkNames('voters', given.voters ?? [], names)
  checkNames('stalenessFrom', given.stalenessFrom ?? [], names)
  return { ...settings, secret } as ServeOptions
}

function redisAddressOf(resp: LocalNodeOptions['resp']): string | undefined {
  if (resp === undefined || typeof resp === 'string') return resp
  if (typeof resp !== 'boolean') throw invalidArgument('resp must be true for a free port, or host:port')
  return resp ? `${LOOPBACK}:0` : undefined
}

function checkCombination(nodes: readonly ServeOptions[]): void {
  const fixed = nodes.flatMap(({ resp }) => (resp === undefined || parseListen(resp).port === 0 ? [] : resp))
  if (new Set(fixed).size < fixed.length)
    throw invalidArgument('several nodes cannot share a Redis port: set resp to true, or give addresses in perNode')
  if (nodes.every(({ dialOnly }) => dialOnly))
    throw invalidArgument('dialOnly needs a node without it: set it for single nodes, in perNode')
}

function checkNames(option: string, given: readonly string[], names: readonly string[]): void {
  const unknown = given.find((name) => !names.includes(name))
  if (unknown !== undefined) throw invalidArgument(`${option} names ${unknown}, but the nodes are ${names.join(', ')}`)
}

function isObject(value: unknown): boolean {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}
