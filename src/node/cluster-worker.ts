/**
 * `node:cluster` and PM2 can run several instances of one program. Their nodes must not silently form separate
 * clusters, each with part of the data, so at most one worker of a program may run a node without seeds.
 */

import cluster from 'node:cluster'
import { createHash } from 'node:crypto'
import { invalidArgument } from '../core/errors.ts'
import { takeName } from '../platform/machine-name.ts'
import type { NodeSettings } from './node-options.ts'

const ADVICE =
  'Run one node for all workers, beside them or in the primary process, and connect() to it in each worker.'

/**
 * Refuses a node without seeds while another worker runs one. Resolves with a function that lets another worker run one.
 */
export async function takeWorkersNode({
  seeds,
  cluster: name,
}: Pick<NodeSettings, 'seeds' | 'cluster'>): Promise<() => void> {
  if (!cluster.isWorker || seeds.length > 0) return () => undefined
  // PM2 runs all programs as workers of one process.
  const program = JSON.stringify([process.ppid, process.env.pm_exec_path ?? process.argv[1], name])
  const free = await takeName(createHash('sha256').update(program).digest('hex'))
  if (free !== undefined) return free
  const text = `Another worker of this program runs a node, and without seeds the two would never meet. ${ADVICE}`
  throw invalidArgument(text)
}
