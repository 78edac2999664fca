/** A NATS KV bucket with three replicas that sync each write, through the official client. Any replica answers gets. */

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { until } from '../../../support/until.ts'
import { loadPackage, startServer } from '../installation.ts'
import { type Connection, HOST, type Member, type Store, type Token, type Value, WAIT_MS } from '../store.ts'

const PROGRAM = 'nats-server'
const BUCKET = 'bench'
const TRANSPORT_PACKAGE = '@nats-io/transport-node'
const KV_PACKAGE = '@nats-io/kv'

interface Link {
  close(): Promise<void>
}

interface Entry {
  json(): Value
}

interface Bucket {
  get(key: string): Promise<Entry | null>
  put(key: string, text: string, condition?: { previousSeq: Token }): Promise<number>
  history(filter: { key: string }): Promise<AsyncIterable<Entry>>
  watch(filter: { key: string }): Promise<AsyncIterable<Entry>>
  status(): Promise<{ streamInfo: { cluster: { leader?: string } } }>
}

type Buckets = Record<'create' | 'open', (name: string, options: object) => Promise<Bucket>>

export const nats: Store = {
  requirements: {
    program: PROGRAM,
    // Earlier versions also sync each message of the stream, and those before 2.10.23 do not sync the Raft log.
    versionMin: '2.15',
    advice: (home) => `download it from https://github.com/nats-io/nats-server/releases to ${join(home, 'bin')}`,
    packages: { [TRANSPORT_PACKAGE]: '3.4.0', [KV_PACKAGE]: '3.4.0' },
  },
  async start(scope, { home, members }) {
    const starts = members.map((member) => {
      const file = join(member.folder, 'nats.conf')
      writeFileSync(file, JSON.stringify(configurationOf(member, members), undefined, 2))
      return startServer(scope, home, [PROGRAM, '--config', file], /JetStream cluster (new )?metadata leader/)
    })
    return Promise.all(starts)
  },
  async open({ home, members }) {
    const { connect } = loadPackage<{ connect(options: object): Promise<Link> }>(home, TRANSPORT_PACKAGE)
    const { Kvm } = loadPackage<{ Kvm: new (link: Link) => Buckets }>(home, KV_PACKAGE)
    // By default, the client captures a stack trace for each request.
    const linkTo = ({ secondPort }: Member): Promise<Link> =>
      connect({ servers: `${HOST}:${secondPort}`, noAsyncTraces: true })
    const buckets = new Kvm(await linkTo(members[0]))
    await until('the bucket is created', WAIT_MS, () => tryToCreate(buckets))
    const bucket = await buckets.open(BUCKET, {})
    return {
      async findLeader() {
        const { streamInfo } = await bucket.status()
        return members.find(({ name }) => name === streamInfo.cluster.leader)
      },
      async connect(member) {
        const link = await linkTo(member)
        return connectionOf(link, await new Kvm(link).open(BUCKET, { allow_direct: true }))
      },
    }
  },
}

function configurationOf(member: Member, members: readonly Member[]): object {
  const routes = members.filter((other) => other !== member).map((other) => `nats://${HOST}:${other.advertisedPort}`)
  return {
    server_name: member.name,
    listen: `${HOST}:${member.secondPort}`,
    jetstream: { store_dir: member.folder, sync_interval: 'always' },
    cluster: { name: 'bench', listen: `${HOST}:${member.port}`, advertise: `${HOST}:${member.advertisedPort}`, routes },
  }
}

/** A new leader cannot place the replicas until it has heard from all servers. */
async function tryToCreate(buckets: Buckets): Promise<boolean> {
  try {
    await buckets.create(BUCKET, { replicas: 3, history: 1, storage: 'file' })
    return true
  } catch (error) {
    if (/no suitable peers|temporarily unavailable|timeout/.test(String(error))) return false
    throw error
  }
}

function connectionOf(link: Link, bucket: Bucket): Connection {
  return {
    get: async (key) => (await bucket.get(key))?.json(),
    put: (key, value) => bucket.put(key, JSON.stringify(value)),
    swap: (key, value, token) => bucket.put(key, JSON.stringify(value), { previousSeq: token ?? 0 }),
    // The bucket keeps one revision of each key, so its history streams the current values.
    async scan(prefix) {
      const values: Value[] = []
      await consume(await bucket.history({ key: `${prefix}>` }), (value) => values.push(value))
      return values
    },
    async watch(key, onValue) {
      void consume(await bucket.watch({ key }), onValue)
    },
    [Symbol.asyncDispose]: () => link.close(),
  }
}

async function consume(entries: AsyncIterable<Entry>, onValue: (value: Value) => void): Promise<void> {
  for await (const entry of entries) onValue(entry.json())
}
