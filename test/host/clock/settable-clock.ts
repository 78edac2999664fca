/** Real nodes in this process, each on a machine whose clock the test can set. */

import { type HearsayNode, type NodeOptions, startNode } from '../../../src/node/create-node.ts'
import { systemClock } from '../../../src/platform/clock.ts'
import { atEnd } from '../../support/cleanup.ts'
import { QUIET } from '../../support/nodes.ts'

export const HOUR_MS = 3_600_000

/** `machine.offMs` is how far the node's clock is ahead. */
export async function startOn(machine: { offMs: number }, options: NodeOptions): Promise<HearsayNode> {
  const clock = { wallMs: () => Date.now() + machine.offMs, monoMs: systemClock.monoMs }
  const node = (await startNode({ ...QUIET, ...options }, new Promise(() => {}), { clock })) as HearsayNode
  atEnd(() => node.close())
  return node
}
