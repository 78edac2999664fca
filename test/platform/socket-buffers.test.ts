/** A node finds out what socket buffers cost its container, and which client they belong to. */

import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { TLSSocket } from 'node:tls'
import { describe, expect, it } from 'vitest'
import { ConnectionBudget } from '../../src/budget/connection-budget.ts'
import { socketBuffers } from '../../src/platform/socket-buffers.ts'
import { MeteredSocket } from '../../src/transport/metered-socket.ts'
import { atEnd } from '../support/cleanup.ts'
import { VirtualTime } from '../support/virtual-time.ts'

async function connection(): Promise<{ client: Socket; accepted: Socket; budget: ConnectionBudget }> {
  const server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const client = connect((server.address() as AddressInfo).port, '127.0.0.1')
  const [[accepted]] = await Promise.all([once(server, 'connection'), once(client, 'connect')])
  server.close()
  atEnd(() => {
    accepted.destroy()
    client.destroy()
  })
  return { client, accepted, budget: new ConnectionBudget({ timers: new VirtualTime(), logger: console }) }
}

it('reads the charge of the innermost cgroup that accounts for memory', () => {
  const files: Record<string, string> = {
    '/proc/self/cgroup': '0::/a/b\n',
    '/sys/fs/cgroup/memory.stat': 'sock 9000\n',
    '/sys/fs/cgroup/a/memory.stat': 'anon 1\nsock 4096\nsock_throttled 2\n',
  }
  expect(socketBuffers((path) => files[path] ?? '').chargedBytes()).toBe(4_096)
})

it('finds no charge without cgroups', () => {
  expect(socketBuffers(() => '').chargedBytes()).toBe(0)
})

describe.runIf(process.platform === 'linux')('the kernel', () => {
  it('reveals what a client has not read', async () => {
    const { accepted, budget } = await connection()
    const { inode = 0 } = new MeteredSocket(accepted, budget)
    accepted.write(Buffer.alloc(2 ** 24))
    expect(socketBuffers().queuedBytes().get(inode)).toBeGreaterThan(0)
  })

  it('resets a TLS connection that is cut, and so drops its buffers', async () => {
    const { client, accepted, budget } = await connection()
    const encrypted = new TLSSocket(accepted, { isServer: true })
    new MeteredSocket(encrypted, budget).cut()
    const [[error]] = await Promise.all([once(client, 'error'), once(encrypted, 'close')])
    expect(error.code).toBe('ECONNRESET')
  })
})
