/** The process of an application. The parent first calls one of the `use…` functions, and then measures requests. */

import { strictEqual } from 'node:assert'
import { randomBytes } from 'node:crypto'
import { RedisStore } from 'connect-redis'
import { createNode, type NodeOptions } from 'hearsay'
import { bytes, connect, type Store } from 'hearsay/client'
import { RateLimitStore } from 'hearsay/rate-limit'
import { SessionStore, type SessionStoreOptions } from 'hearsay/session'
import { Redis } from 'ioredis'
import { RedisStore as RedisLimitStore } from 'rate-limit-redis'
import { createClient } from 'redis'
import { inLanes } from '../../support/lanes.ts'
import { quantile } from '../rounds.ts'
import { bareWebStores } from './bare-adapters.ts'
import { type BareCall, BareNode, connectBareNode } from './bare-node.ts'
import { serveWeb, type WebServer, type WebStores } from './web-server.ts'
import { bareRequests, FLAG_COUNT, hearsayRequests, type Requests, redisRequests } from './workloads.ts'

export { cpuUs } from '../node-child.ts'

/** A prime, so that the requests reach all users, and neighbours follow each other rarely. */
const USER_STRIDE = 7_919
const FILL_LANES = 500
const VALUE_FILL_LANES = 16

interface ValueStore {
  put(key: string, value: Buffer): Promise<unknown>
  get(key: string): Promise<Uint8Array | null | undefined>
}

let requests: Requests
let valueStore: ValueStore
let value: Buffer
let openWebStores: () => Promise<WebStores>
let webServer: WebServer
let userCount = 0
let requestCount = 0

/** Returns the address of the node. */
export async function useEmbeddedNode(options: NodeOptions<unknown>): Promise<string> {
  const node = await createNode({ name: 'a', cluster: 'bench', listen: '127.0.0.1:0', logLevel: 'silent', ...options })
  useHearsay(node)
  return node.url
}

export function useClient(url: string): void {
  useHearsay(connect(url, { discover: false }))
}

function useHearsay(kv: Store<unknown>): void {
  requests = hearsayRequests(kv)
  valueStore = kv.sub('', bytes)
  openWebStores = async () => ({ sessions: (options) => new SessionStore(kv, options), limits: new RateLimitStore(kv) })
}

export function useRedis(port: number): void {
  const redis = new Redis(port, '127.0.0.1', { enableAutoPipelining: true })
  requests = redisRequests(redis)
  valueStore = { put: (key, written) => redis.set(key, written), get: (key) => redis.getBuffer(key) }
  openWebStores = async () => {
    // connect-redis supports only node-redis.
    const client = await createClient({ url: `redis://127.0.0.1:${port}` }).connect()
    const limits = new RedisLimitStore({ sendCommand: (...words: string[]) => client.sendCommand(words) })
    return { sessions: () => new RedisStore({ client }), limits }
  }
}

/** Returns the address of the node. Without a replica, it is one itself. */
export async function useBareNode(dataDir: string, replicaUrl?: string): Promise<string> {
  const node = new BareNode(dataDir)
  if (replicaUrl !== undefined) await node.replicateTo(replicaUrl)
  useBare(node.call)
  return node.listen()
}

export async function useBareClient(url: string): Promise<void> {
  useBare(await connectBareNode(url))
}

function useBare(call: BareCall): void {
  requests = bareRequests(call)
  openWebStores = async () => bareWebStores(call)
}

/** Writes the flags, and a session for each user. */
export async function fill(users: number): Promise<void> {
  userCount = users
  await inLanes(FILL_LANES, FLAG_COUNT, requests['set a flag'])
  await inLanes(FILL_LANES, users, requests['save a session'])
}

/** Writes a value of this size for each user. */
export async function fillValues(users: number, valueBytes: number): Promise<void> {
  userCount = users
  value = randomBytes(valueBytes)
  await inLanes(VALUE_FILL_LANES, users, writeValue)
}

function writeValue(user: number): Promise<unknown> {
  return valueStore.put(`${value.length}/${user}`, value)
}

async function readValue(user: number): Promise<void> {
  const found = await valueStore.get(`${value.length}/${user}`)
  strictEqual(found?.length, value.length)
}

/** Resolves with the port of the web server. */
export async function listen(): Promise<number> {
  webServer = await serveWeb(await openWebStores())
  return webServer.port
}

export function configureSessions(options: SessionStoreOptions): void {
  webServer.configureSessions(options)
}

export function repeat(workload: keyof Requests, callers: number, forMs: number): Promise<number> {
  return repeatRequest(requests[workload], callers, forMs)
}

export function repeatWithValues(work: 'write' | 'read', callers: number, forMs: number): Promise<number> {
  return repeatRequest(work === 'write' ? writeValue : readValue, callers, forMs)
}

/** Resolves with the number of requests. Each begins in a callback of its own, as it does in a server. */
async function repeatRequest(
  request: (user: number) => Promise<unknown>,
  callers: number,
  forMs: number,
): Promise<number> {
  const endMs = performance.now() + forMs
  const countBefore = requestCount
  const caller = async (): Promise<void> => {
    do {
      await request(nextUser())
      await new Promise(setImmediate)
    } while (performance.now() < endMs)
  }
  await Promise.all(Array.from({ length: callers }, caller))
  return requestCount - countBefore
}

/** Resolves with the median latency of requests that are made one at a time, µs. */
export async function loneLatencyUs(workload: keyof Requests, forMs: number): Promise<number> {
  const latenciesMs: number[] = []
  const endMs = performance.now() + forMs
  do {
    await new Promise(setImmediate)
    const startMs = performance.now()
    await requests[workload](nextUser())
    latenciesMs.push(performance.now() - startMs)
  } while (performance.now() < endMs)
  return 1_000 * quantile(latenciesMs, 0.5)
}

function nextUser(): number {
  requestCount++
  return (requestCount * USER_STRIDE) % userCount
}
