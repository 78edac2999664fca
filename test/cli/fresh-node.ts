/** Starts a node for each test of a file, and provides the variable that points commands to it. */

import { beforeEach } from 'vitest'
import type { HearsayNode } from '../../src/node/create-node.ts'
import { startNode } from '../support/nodes.ts'

export let node: HearsayNode
export let url: string
export let env: Record<string, string>

export function useNode(): void {
  beforeEach(async () => {
    node = await startNode()
    url = node.url
    env = { HEARSAY_URL: url }
  })
}
