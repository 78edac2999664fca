/** Nodes that share a process and dial a name in step must each reach all of its machines. */

import dns from 'node:dns'
import { syncBuiltinESMExports } from 'node:module'
import { expect, it } from 'vitest'
import { freePorts } from '../../scripts/support/free-ports.ts'
import { CLIENT_LINK } from '../../src/client/connection/connection.ts'
import { createWsTransport } from '../../src/transport/ws-transport.ts'
import { NO_OP_EVENTS } from '../host/disk-stage.ts'

const HOSTS = ['127.0.0.11', '127.0.0.12']

it.runIf(process.platform === 'linux')('rotates through the machines of a name for each node separately', async () => {
  const found = HOSTS.map((address) => ({ address, family: 4 }))
  const answer = (_name: string, _options: object, done: () => void) => process.nextTick(done, null, found)
  const { lookup } = dns
  // A transport keeps the function that it finds when it is created.
  Object.assign(dns, { lookup: answer })
  syncBuiltinESMExports()
  const transports = HOSTS.map(() => createWsTransport({ ...CLIENT_LINK, hasOwnRotation: true }))
  Object.assign(dns, { lookup })
  syncBuiltinESMExports()
  const [port] = await freePorts(1)
  for (const host of HOSTS)
    for (const { dial } of transports) {
      const reason = await new Promise((closed) => dial(`pods.test:${port}`, { ...NO_OP_EVENTS, closed }))
      expect(reason).toContain(host)
    }
})
