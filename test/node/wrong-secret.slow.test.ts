/** A deploy with a wrong secret must not replace the running cluster with an empty one. */

import { expect, it } from 'vitest'
import { freePorts } from '../../scripts/support/free-ports.ts'
import { eventually, startNode } from '../support/nodes.ts'

it('new nodes with the same wrong secret stay unready, although they replicate writes to each other', async () => {
  const addresses = (await freePorts(3)).map((port) => `127.0.0.1:${port}`)
  await startNode({ name: 'old', listen: addresses[0]!, secret: 'right'.repeat(8) })
  const options = { seeds: addresses, secret: 'wrong'.repeat(8) }
  const [x, y] = await Promise.all([
    startNode({ ...options, name: 'x', listen: addresses[1]! }),
    startNode({ ...options, name: 'y', listen: addresses[2]! }),
  ])
  await Promise.all([x.put('of x', 1), y.put('of y', 1)])
  await eventually(() => x.hasSync('of y') && y.hasSync('of x'))
  await eventually(() => x.status().stalenessMs !== undefined && y.status().stalenessMs !== undefined)
  for (const address of addresses.slice(1)) expect((await fetch(`http://${address}/readyz`)).status).toBe(503)
})
