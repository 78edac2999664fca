/** The calls with which a program adds nodes to its simulated cluster, and removes them permanently. */

import { HearsayError } from '../../src/core/errors.ts'
import type { Cluster } from './cluster.ts'
import { programOf } from './program.ts'

/** The machine of a new node. */
export interface AddNodeOptions {
  /** The node has no data folder. Default: the option `isDiskless` of `simulate`. */
  readonly isDiskless?: boolean
}

/**
 * Starts a node under a new name, and returns that name: `n4` for the first one in a cluster of three. The node then
 * joins through the two oldest nodes. Throws `ERR_INVALID_ARGUMENT` for invalid options, or if there are 500 nodes.
 */
export function addNode(cluster: Cluster, options: AddNodeOptions = {}): string {
  const { isDiskless, ...unknown } = options ?? {}
  const isFlag = isDiskless === undefined || typeof isDiskless === 'boolean'
  if (typeof options !== 'object' || !isFlag || Object.keys(unknown).length > 0)
    throw new HearsayError('ERR_INVALID_ARGUMENT', 'the only option of addNode is isDiskless, which is true or false')
  return programOf(cluster).add(isDiskless)
}

/**
 * Shuts a node down cleanly, and discards its disk. Resolves when its process has ended. Rejects with
 * `ERR_INVALID_ARGUMENT` if the node is unknown, or if no other node would remain.
 */
export async function stopNode(cluster: Cluster, node: string): Promise<void> {
  await programOf(cluster).stopForGood(node)
}

/**
 * Kills a node, and discards its disk. It remains a dead member until the program ends. Throws `ERR_INVALID_ARGUMENT`
 * if the node is unknown, or if no other node would remain.
 */
export function killNode(cluster: Cluster, node: string): void {
  programOf(cluster).killForGood(node)
}
