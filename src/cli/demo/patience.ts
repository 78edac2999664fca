/** Waits of the prompt. Unlike a script, the demo continues when one fails, and shows the state that it finds. */

import { HearsayError } from '../../core/errors.ts'
import { untilConverged } from '../../local/group-waits.ts'
import type { NodeGroup } from '../../local/node-group.ts'

/** Resolves with the time that the wait took, or with `undefined` if it has failed. */
export function timeOf(wait: Promise<number>): Promise<number | undefined> {
  return wait.catch((error: unknown) => (error instanceof HearsayError ? undefined : Promise.reject(error)))
}

/** Waits until the nodes of each side hold the same entries. */
export async function untilSpread(cluster: NodeGroup, limitMs: number): Promise<void> {
  const sides = cluster.sides.length === 0 ? [cluster.names] : cluster.sides
  await Promise.all(sides.map(([name]) => timeOf(untilConverged(cluster, limitMs, name))))
}
