/**
 * Finds different free ports on the loopback. They lie below the range from which operating systems choose ports of
 * their own. So no other program gets one by chance between the search and its use.
 */

import { once } from 'node:events'
import { createServer, type Server } from 'node:net'

const FIRST_PORT = 15_000
const PORTS = 17_000

export async function freePorts(count: number): Promise<number[]> {
  const servers = new Map<number, Server>()
  while (servers.size < count) {
    const port = FIRST_PORT + Math.floor(Math.random() * PORTS)
    const server = createServer()
    server.listen(port, '127.0.0.1')
    // A port in use is no fault.
    const isFree = await once(server, 'listening').then(
      () => true,
      () => false,
    )
    if (isFree) servers.set(port, server)
  }
  await Promise.all([...servers.values()].map((server) => once(server.close(), 'close')))
  return [...servers.keys()]
}
