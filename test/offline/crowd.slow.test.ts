/** The devices of a node that stops do not arrive at the next one together. */

import { expect, it } from 'vitest'
import { DeviceDisk } from '../../sim/devices/device-disk.ts'
import type { Client } from '../../src/client/client.ts'
import { DeviceMirror } from '../../src/offline/device-mirror.ts'
import { A, B, virtual } from '../support/virtual-client.ts'

function mirrorOf(kv: Client<string>, name: string): DeviceMirror<string> {
  const openStorage = async () => new DeviceDisk().open(async () => {})
  return new DeviceMirror(kv, { name }, { openStorage })
}

it('devices reconnect within ten seconds, and immediately if they are not idle', async () => {
  const { time, net, client, serve } = virtual()
  serve(A)
  const b = serve(B).host
  const clients: Client<string>[] = Array.from({ length: 104 }, client)
  const mirrors = clients.slice(4).map((kv) => mirrorOf(kv, 'ada'))
  void clients[7]?.watch('chat/')
  void clients[8]?.subscribe('chat/')
  await time.advance(1_000)
  net.kill(A)
  await time.settle()
  const connected = (): number => clients.filter(({ status }) => status === 'open').length
  expect(connected()).toBe(0)

  void mirrors[0]?.set('a', 'a change')
  void mirrors[1]?.sync()
  void clients[6]?.get('a')
  // Its first copy is missing.
  mirrorOf(clients[9] as Client<string>, 'bob')
  await time.advance(250)
  expect(clients.slice(0, 10).map(({ status }) => status)).toEqual(Array(10).fill('open'))
  for (let second = 1; second < 10; second++) {
    await time.advance(1_000)
    expect(Math.abs(connected() - 10 * second)).toBeLessThan(20)
  }
  await time.advance(1_000)
  expect(connected()).toBe(clients.length)
  expect(b.reads.get('a')?.kind).toBe('live')
})

it('a device reconnects immediately if its link to a healthy node breaks', async () => {
  const { time, net, client, serve } = virtual()
  serve(A)
  const kv = client()
  mirrorOf(kv, 'ada')
  for (let turn = 0; turn < 10; turn++) {
    await time.advance(3_000)
    for (const end of net.ends) end.close('the connection was lost')
    await time.settle()
    expect(kv.status).toBe('connecting')
    await time.advance(250)
    expect(kv.status).toBe('open')
  }
})

it('a device that abandons a silent node looks for another one immediately', async () => {
  const { time, net, client, serve } = virtual()
  serve(A)
  const kv = client()
  mirrorOf(kv, 'ada')
  await time.advance(1_000)
  serve(B)
  for (const end of net.ends) end.dead = true
  let tookMs = 0
  while (kv.status === 'open' && tookMs < 60_000) {
    await time.advance(100)
    tookMs += 100
  }
  expect(kv.status).toBe('connecting')
  await time.advance(250)
  expect(kv.status).toBe('open')
})
