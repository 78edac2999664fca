/** Real nodes, clients and servers on free ports. Each closes at the end of its test. */

import { once } from 'node:events'
import { Server as HttpServer } from 'node:http'
import type { AddressInfo, Server } from 'node:net'
import { expect, vi } from 'vitest'
import { until as untilWithin } from '../../scripts/support/until.ts'
import type { Client, ConnectOptions } from '../../src/client/client.ts'
import { connect } from '../../src/client/connect.ts'
import {
  type LocalCluster,
  type LocalClusterOptions,
  startCluster as startLocalCluster,
} from '../../src/local/index.ts'
import { createNode, type HearsayNode, type NodeOptions, startNode as startUntil } from '../../src/node/create-node.ts'
import { atEnd } from './cleanup.ts'
import { PATIENCE_MS } from './patience.ts'

export const QUIET = { listen: '127.0.0.1:0', logLevel: 'silent' } as const

/** The node is named `a` and has no disk, unless the options say otherwise. */
export async function startNode<V = unknown>(options: NodeOptions<V> = {}): Promise<HearsayNode<V>> {
  const node = await createNode<V>({ ...QUIET, name: 'a', ...options })
  atEnd(() => node.close())
  return node
}

/** Starts a node that never becomes ready. At the end of the test, checks that stopping it aborts its startup. */
export function startWaitingNode(options: NodeOptions): void {
  const stop = new AbortController()
  const stopped = once(stop.signal, 'abort').then(() => {})
  const starting = startUntil({ ...QUIET, name: 'a', ...options }, stopped)
  atEnd(async () => {
    stop.abort()
    expect(await starting).toBeUndefined()
  })
}

/** Starts a node for each letter of `names`, and waits until all are linked. */
export async function startCluster(names: string, options: NodeOptions = {}): Promise<Cluster> {
  const nodes: HearsayNode[] = []
  for (const name of names) nodes.push(await startNode({ ...options, name, seeds: nodes.map(({ url }) => url) }))
  await eventually(() =>
    nodes.every((node) => node.members().filter(({ linked }) => linked).length === names.length - 1),
  )
  return nodes as Cluster
}

type Cluster = [a: HearsayNode, b: HearsayNode, c: HearsayNode, ...more: HearsayNode[]]

/** Starts a cluster whose nodes have processes of their own. */
export async function startProcesses(options?: LocalClusterOptions): Promise<LocalCluster> {
  const cluster = await startLocalCluster(options)
  atEnd(() => cluster.close())
  return cluster
}

/** Starts a node that is the only voter of its cluster. */
export async function startVoter(options: NodeOptions = {}): Promise<HearsayNode> {
  const node = await startNode(options)
  await node.setVoters([node.name])
  return node
}

export async function startRedisNode(options: NodeOptions = {}): Promise<HearsayNode & { readonly redisUrl: string }> {
  return (await startNode({ resp: '127.0.0.1:0', ...options })) as HearsayNode & { readonly redisUrl: string }
}

export function startClient<V = unknown>(urls: string | string[], options?: ConnectOptions<V>): Client<V> {
  const client = connect(urls, options)
  atEnd(() => client.close())
  return client
}

/** Returns the address of the server as `host:port`. */
export async function listen(server: Server): Promise<string> {
  await once(server.listen(0, '127.0.0.1'), 'listening')
  atEnd(() => {
    server.close()
    if (server instanceof HttpServer) server.closeAllConnections()
  })
  return `127.0.0.1:${(server.address() as AddressInfo).port}`
}

/** Polls until the result is truthy, for conditions that have no event to wait for. */
export function eventually<T>(look: () => T | Promise<T>): Promise<T> {
  return vi.waitUntil(look, { timeout: PATIENCE_MS, interval: 5 })
}

/** Like `eventually`, with a description for the failure. */
export async function until(what: string, holds: () => boolean | Promise<boolean>): Promise<void> {
  await untilWithin(what, PATIENCE_MS, holds)
}
