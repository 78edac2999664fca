/** A probe must not lead clients to a node before all of its ports are open. */

import { type ListenOptions, Server } from 'node:net'
import { expect, it, onTestFinished, vi } from 'vitest'
import { freePorts } from '../../scripts/support/free-ports.ts'
import { startNode } from '../support/nodes.ts'

it('a node is ready only when its Redis port is open', async () => {
  const [port, redisPort] = await freePorts(2)
  const statuses: number[] = []
  const probe = async (): Promise<void> => {
    const response = await fetch(`http://127.0.0.1:${port}/readyz`)
    await response.body?.cancel()
    statuses.push(response.status)
  }
  const { listen } = Server.prototype
  const spy = vi.spyOn(Server.prototype, 'listen').mockImplementation(function (this: Server, ...args) {
    const open = (): Server => listen.apply(this, args)
    if ((args[0] as ListenOptions).port !== redisPort) return open()
    void probe().then(open)
    return this
  })
  onTestFinished(() => spy.mockRestore())
  await startNode({ listen: `127.0.0.1:${port}`, resp: `127.0.0.1:${redisPort}` })
  await probe()
  expect(statuses).toEqual([503, 200])
})
