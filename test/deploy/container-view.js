/**
 * Preloaded into a node, this gives it the view from inside a container: its own IP address on the loopback, its host name,
 * its memory limit, and a DNS that knows only the names in a file. `containers.ts` passes these in `CONTAINER`.
 */

import dns from 'node:dns'
import { readFileSync } from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { isIP, Server } from 'node:net'
import os from 'node:os'

const { address, hostName, memoryBytes, dnsFile } = JSON.parse(process.env.CONTAINER)

os.hostname = () => hostName
process.constrainedMemory = () => memoryBytes

const { listen } = Server.prototype
Server.prototype.listen = function (options, ...rest) {
  const isEveryInterface = options.port !== undefined && ['', '::', '0.0.0.0'].includes(options.host ?? '')
  return listen.call(this, isEveryInterface ? { ...options, host: address } : options, ...rest)
}

dns.lookup = (name, ...rest) => {
  const [options, done] = rest.length === 1 ? [{}, ...rest] : rest
  const addresses = isIP(name) === 0 ? (JSON.parse(readFileSync(dnsFile, 'utf8'))[name] ?? []) : [name]
  const found = addresses.map((address) => ({ address, family: 4 }))
  const unknown = Object.assign(new Error(`getaddrinfo ENOTFOUND ${name}`), { code: 'ENOTFOUND' })
  if (found.length === 0) process.nextTick(done, unknown)
  else if (options.all) process.nextTick(done, null, found)
  else process.nextTick(done, null, addresses[0], 4)
}

syncBuiltinESMExports()
