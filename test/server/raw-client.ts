/** A client that exchanges whole frames with a session, on virtual time. */

import type { Access } from '../../src/access/secret.ts'
import { decodeNodeFrame, encodeClientFrame } from '../../src/wire/client/codec.ts'
import type { ClientMessage, NodeMessage, Request } from '../../src/wire/client/messages.ts'
import { WIRE_VERSION } from '../../src/wire/encoding/checked-fields.ts'
import { type MemoryEnd, MemoryNet } from '../support/memory-net.ts'
import { startServer } from '../support/session-server.ts'
import { VirtualTime } from '../support/virtual-time.ts'

export const HELLO = { kind: 'hello', wire: WIRE_VERSION, cluster: 'test', client: '' } as const
export const value: Uint8Array = new TextEncoder().encode('x')

export const get = (id: number, key: string): Request => ({ kind: 'get', id, key, wantValue: true })

export function put(id: number, ...keys: string[]): Extract<Request, { kind: 'write' }> {
  return { kind: 'write', id, changes: keys.map((key) => ({ kind: 'put', key, value })) }
}

export function aNode(access?: Access) {
  const time = new VirtualTime()
  const net = new MemoryNet(time)
  return { time, net, ...startServer(net, time, 'node', { access }) }
}

export async function dial(node = aNode()) {
  const { time, net } = node
  const received: NodeMessage[] = []
  const closed: string[] = []
  const link = net.dial('node', {
    opened() {},
    frame: (bytes) => received.push(...decodeNodeFrame(bytes)),
    drained() {},
    closed: (reason) => closed.push(reason),
  })
  await time.settle()
  const request = async (...messages: ClientMessage[]): Promise<void> => {
    for (const message of messages) link.send(encodeClientFrame(message))
    await time.settle()
  }
  /** All replies since the previous call. */
  const replies = (): NodeMessage[] => received.splice(0)
  return { ...node, link, received, closed, request, replies, end: node.ends.at(-1) as MemoryEnd }
}
