/** No listener of hearsay hides that of another program, also where the system would allow both. */

import { once } from 'node:events'
import { type AddressInfo, createServer, type ListenOptions, Server } from 'node:net'
import { expect, it, onTestFinished, vi } from 'vitest'
import { freePorts } from '../../scripts/support/free-ports.ts'
import { createNode } from '../../src/index.ts'
import { bindError, isPortServed } from '../../src/transport/port-probe.ts'

/** Opens a port of another program. Afterwards every bind to it succeeds, as beside all interfaces on macOS. */
async function occupyPort(): Promise<number> {
  const other = createServer((socket) => socket.destroy())
  await once(other.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void other.close())
  const { port } = other.address() as AddressInfo
  const { listen } = Server.prototype
  const lenient = vi.spyOn(Server.prototype, 'listen').mockImplementation(function (
    this: Server,
    options,
    onListening,
  ) {
    const isOccupied = (options as ListenOptions).port === port
    return listen.call(this, isOccupied ? { host: '127.0.0.1', port: 0 } : options, onListening)
  })
  onTestFinished(() => lenient.mockRestore())
  return port
}

it.each(['listen', 'resp'])('a node refuses a port for `%s` that another program serves', async (option) => {
  const options = { listen: '127.0.0.1:0', [option]: `127.0.0.1:${await occupyPort()}` }
  await expect(createNode({ ...options, logLevel: 'silent' })).rejects.toMatchObject({ code: 'ERR_ADDRESS_IN_USE' })
})

it('the demo and the doctor count such a port as in use', async () => {
  expect(await bindError('127.0.0.1', await occupyPort())).toBe('EADDRINUSE')
})

it('a port without a listener is free', async () => {
  const [port = 0] = await freePorts(1)
  expect(await isPortServed('127.0.0.1', port)).toBe(false)
})

it.each(['0.0.0.0', ''])('on macOS, the host "%s" conflicts with a listener on the loopback', async (host) => {
  const port = await occupyPort()
  const real = process.platform
  Object.defineProperty(process, 'platform', { value: 'darwin' })
  onTestFinished(() => void Object.defineProperty(process, 'platform', { value: real }))
  expect(await isPortServed(host, port)).toBe(true)
})
