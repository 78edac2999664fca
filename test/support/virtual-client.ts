/** A client on virtual time, with servers and a network that tests can break. */

import { expect } from 'vitest'
import { seededRng } from '../../sim/seeded-rng.ts'
import { type Client, type Connect, type ConnectOptions, connectOver } from '../../src/client/client.ts'
import { string } from '../../src/client/codecs/codec.ts'
import { MemoryNet } from './memory-net.ts'
import { type ServerOptions, type SessionServer, startServer } from './session-server.ts'
import { VirtualTime } from './virtual-time.ts'

export const A = 'ws://a:1'
export const B = 'ws://b:1'
/** The age that a node must reach before it can determine whether a retried write was applied elsewhere. */
export const AGE_MS = 10_000

export interface VirtualClient {
  readonly time: VirtualTime
  readonly net: MemoryNet
  readonly connect: Connect
  serve(address: string, more?: ServerOptions): SessionServer
  client(): Client<string>
}

/** Creates clients with string values. */
export function virtual({
  urls = [A, B],
  ...options
}: ConnectOptions<string> & { urls?: string[] } = {}): VirtualClient {
  const time = new VirtualTime()
  const net = new MemoryNet(time)
  const connect = connectOver({ transport: net, timers: time, clock: time, rng: seededRng(1) })
  const client = (): Client<string> => connect(urls, { codec: string, ...options })
  const serve = (address: string, more?: ServerOptions): SessionServer => startServer(net, time, address, more)
  return { time, net, serve, client, connect }
}

/** Serves the address A, and connects a client to it. */
export async function connected(
  options?: Parameters<typeof virtual>[0],
): Promise<VirtualClient & SessionServer & { readonly kv: Client<string> }> {
  const parts = virtual(options)
  const server = parts.serve(A)
  const kv = parts.client()
  await parts.time.settle()
  return { ...parts, ...server, kv }
}

/** Serves the addresses A and B. The client dials A in the next turn. */
export function withTwoNodes(options?: Parameters<typeof virtual>[0]) {
  const parts = virtual(options)
  return { ...parts, a: parts.serve(A).host, b: parts.serve(B).host, kv: parts.client() }
}

/**
 * Returns the error of a promise that must reject. Attaches a handler immediately, so the rejection is never unhandled.
 */
export function errorOf(promise: Promise<unknown>): Promise<unknown> {
  return promise.then(
    () => expect.unreachable('the promise must fail'),
    (error: unknown) => error,
  )
}
