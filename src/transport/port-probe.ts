/**
 * Finds a listener that a new one would hide. Linux refuses to bind 127.0.0.1 while another program has the same port on
 * all interfaces, and the other way round. macOS and Windows allow both, and give each connection to the more specific
 * listener. A node would then silently take over the local clients of a Redis in Docker, or lose its own. So this file
 * tries to connect first, and only ever to addresses of this machine.
 */

import { lookup } from 'node:dns/promises'
import { connect, createServer, isIP } from 'node:net'
import { networkInterfaces } from 'node:os'
import { isLoopback } from '../access/host-name.ts'

/** A listener on this machine accepts much faster. Windows needs two seconds to refuse some connections. */
const PROBE_TIMEOUT_MS = 250

/** The loopback addresses that a listener on all interfaces serves. */
const LOOPBACKS_OF: ReadonlyMap<string, readonly string[]> = new Map([
  ['', ['127.0.0.1', '::1']],
  ['::', ['127.0.0.1', '::1']],
  ['0.0.0.0', ['127.0.0.1']],
])

/** Whether another listener accepts connections that are meant for this address. An empty host means all interfaces. */
export async function isPortServed(host: string, port: number): Promise<boolean> {
  if (port === 0) return false
  const addresses = await addressesToProbe(host)
  const answers = await Promise.all(addresses.map((address) => acceptsConnection(address, port)))
  return answers.includes(true)
}

async function addressesToProbe(host: string): Promise<readonly string[]> {
  if (isIP(host) !== 0 && isLoopback(host)) return [host]
  // On Linux the bind detects conflicts itself, and the proxy of a service mesh may accept connections to any port of a
  // pod.
  if (process.platform === 'linux') return []
  const loopbacks = LOOPBACKS_OF.get(host)
  if (loopbacks !== undefined) return loopbacks
  // The bind reports a name that does not resolve.
  const resolved = await lookup(host).catch(() => undefined)
  const own = Object.values(networkInterfaces()).flatMap((addresses = []) => addresses.map(({ address }) => address))
  return own.filter((address) => address === resolved?.address)
}

function acceptsConnection(host: string, port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect({ host, port, timeout: PROBE_TIMEOUT_MS })
    const finish = (isAccepted: boolean): void => {
      socket.destroy()
      resolve(isAccepted)
    }
    // TCP connects a socket to itself if the system happens to choose the free port as the local one.
    socket.once('connect', () => finish(socket.localPort !== socket.remotePort))
    socket.once('timeout', () => finish(false))
    socket.on('error', () => finish(false))
  })
}

/**
 * Resolves with the system's error code, such as `EADDRINUSE`, or with `undefined` if the address is free. An empty host
 * means all interfaces.
 */
export async function bindError(host: string, port: number): Promise<string | undefined> {
  if (await isPortServed(host, port)) return 'EADDRINUSE'
  return new Promise((resolve) => {
    const server = createServer()
    server.once('error', ({ code }: NodeJS.ErrnoException) => resolve(code ?? 'unknown'))
    server.listen({ host, port }, () => server.close(() => resolve(undefined)))
  })
}
