/** Any built checkout of hearsay with its default `fsync`. The application embeds the first node, or is a client of it. */

import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import type { Store as Calls, Elections, Version } from 'hearsay/client'
import type { Scope } from '../../../support/scope.ts'
import { ServedNode } from '../../../support/served-node.ts'
import { until } from '../../../support/until.ts'
import { flagsOf } from '../installation.ts'
import {
  type Cluster,
  type Connection,
  type Driver,
  HOST,
  LOCK_MS,
  type Member,
  type Store,
  type Value,
  WAIT_MS,
} from '../store.ts'

export const PROGRAM_PATH = 'dist/src/program/main.js'
const LOCK_WAIT_MS = 2_000

export const client: Store = {
  hasLocks: true,
  hasTransactions: true,
  start: (scope, cluster) => Promise.all(cluster.members.map((member) => serve(scope, cluster, member))),
  open: openClient,
}

export const embedded: Store = {
  hasLocks: true,
  hasTransactions: true,
  start: (scope, cluster) => Promise.all(cluster.members.slice(1).map((member) => serve(scope, cluster, member))),
  async open(cluster) {
    const [own] = cluster.members
    const { createNode }: typeof import('hearsay') = await import(libraryUrl(cluster, 'hearsay.js'))
    const node = await createNode<Value>({ ...identityOf(cluster, own), dataDir: own.folder, logLevel: 'error' })
    const local = connectionOf(node, async () => {})
    const { findLeader, connect } = await openClient(cluster)
    return { findLeader, connect: async (member) => (member === own ? local : connect(member)) }
  },
}

function identityOf({ members }: Cluster, { name, port, advertisedPort }: Member) {
  // The second member runs in both variants, so no node waits for its seed to be embedded.
  const seeds = [`${HOST}:${members[1].advertisedPort}`]
  return { name, listen: `${HOST}:${port}`, advertise: `${HOST}:${advertisedPort}`, seeds }
}

function serve(scope: Scope, cluster: Cluster, member: Member): Promise<ServedNode> {
  const flags = flagsOf({ ...identityOf(cluster, member), 'data-dir': member.folder })
  return ServedNode.start(scope, { main: join(cluster.home, PROGRAM_PATH), flags })
}

async function openClient(cluster: Cluster): Promise<Driver> {
  const { connect }: typeof import('hearsay/client') = await import(libraryUrl(cluster, 'client.js'))
  const [first] = cluster.members
  const names = cluster.members.map(({ name }) => name)
  await using operator = connect(`ws://${HOST}:${first.port}`)
  await until('the nodes have joined', WAIT_MS, async () => (await operator.admin.members()).length === names.length)
  await operator.admin.setVoters(names)

  const open = async ({ port }: Member, discover: boolean): Promise<Connection> => {
    const kv = connect<Value>(`ws://${HOST}:${port}`, { discover })
    return connectionOf(kv, () => kv.close())
  }
  return {
    findLeader: async () => first,
    connect: (member) => open(member, false),
    connectWithFailover: () => open(first, true),
  }
}

function libraryUrl({ home }: Cluster, file: string): string {
  return pathToFileURL(join(home, 'dist/src/library', file)).href
}

function connectionOf(kv: Calls<Value> & Elections<Value>, close: () => Promise<void>): Connection {
  return {
    get: (key) => kv.get(key),
    put: (key, value) => kv.put(key, value, { ack: 2 }),
    swap: (key, value, token) => kv.put(key, value, { agree: true, ifVersion: (token as Version | undefined) ?? null }),
    transactions: {
      async read(key) {
        const entry = await kv.getEntry(key)
        if (entry === undefined) throw new Error(`${key} is missing`)
        return { key, value: entry.value, token: entry.version }
      },
      swapBoth: (...entries) =>
        kv.batch(
          entries.map(({ key, value, token }) => ({ type: 'put', key, value, ifVersion: token as Version })),
          { agree: true },
        ),
    },
    async lock(name) {
      // Earlier versions, which `--other` may name, have no try-lock.
      const lease = await kv.acquire(name, { leaseMs: LOCK_MS, timeout: LOCK_WAIT_MS })
      return () => lease.release()
    },
    scan: async (prefix) => (await kv.scan(prefix).toArray()).map(({ value }) => value),
    watch(key, onValue) {
      const follow = async (onReady: () => void): Promise<void> => {
        for await (const event of kv.watch({ key })) {
          if (event.type === 'ready') onReady()
          if (event.type === 'put') onValue(event.value)
        }
      }
      return new Promise<void>((resolve, reject) => follow(resolve).catch(reject))
    },
    [Symbol.asyncDispose]: close,
  }
}
