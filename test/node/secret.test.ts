/** Real nodes with a secret: they find each other as without one, and refuse a node with another secret. */

import { expect, it } from 'vitest'
import { freePorts } from '../../scripts/support/free-ports.ts'
import { eventually, startClient, startNode, startWaitingNode } from '../support/nodes.ts'

const S = 'S'.repeat(40)
const T = 'T'.repeat(40)

it('links two nodes that dial each other concurrently, and refuses one with another secret', async () => {
  const ports = await freePorts(3)
  const seeds = ports.slice(0, 2).map((port) => `127.0.0.1:${port}`)
  const at = (name: string, port?: number) => ({ name, listen: `127.0.0.1:${port}`, seeds })
  const nodes = await Promise.all(['a', 'b'].map((name, i) => startNode({ ...at(name, ports[i]), secret: S })))
  startWaitingNode({ ...at('c', ports[2]), secret: T })
  const { admin } = startClient(`127.0.0.1:${ports[2]}`, { secret: T })
  expect(await eventually(async () => (await admin.status()).refusal)).toContain('the node has another secret')
  for (const node of nodes) {
    expect(node.status().links).toBe(1)
    expect(node.members().length).toBe(2)
  }
  const kv = startClient(`127.0.0.1:${ports[2]}`, { secret: T, failFast: true })
  await expect(kv.get('k')).rejects.toMatchObject({ code: 'ERR_NOT_READY' })
})
