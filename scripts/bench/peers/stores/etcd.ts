/** etcd with its defaults, through etcd3. Reads are serializable, so they need no quorum. */

import { join } from 'node:path'
import { flagsOf, loadPackage, startServer } from '../installation.ts'
import { type Connection, HOST, LOCK_MS, type Member, type Store, type Token, type Value } from '../store.ts'

const PROGRAM = 'etcd'
/** By default, gRPC shares one socket among all clients of a process, and refuses a scan of more than 4 MiB. */
const GRPC_OPTIONS = { 'grpc.use_local_subchannel_pool': 1, 'grpc.max_receive_message_length': -1 }

interface Entry {
  readonly value: Buffer
  readonly mod_revision: string
}

interface Read<Result> {
  serializable(isOn: true): Result
}

interface Transaction {
  and(key: string, field: 'Mod', relation: '==', revision: Token): Transaction
  then(...writes: unknown[]): { commit(): Promise<{ succeeded: boolean; header: { revision: string } }> }
}

interface Watcher {
  on(event: 'put', listener: (entry: Entry) => void): void
  cancel(): Promise<void>
}

interface Client {
  readonly maintenance: { status(): Promise<{ leader: string; header: { member_id: string } }> }
  get(key: string): Read<{ json(): Promise<Value>; exec(): Promise<{ kvs: Entry[] }> }>
  getAll(): { prefix(prefix: string): Read<{ exec(): Promise<{ kvs: Entry[] }> }> }
  put(key: string): { value(text: string): { exec(): Promise<unknown> } }
  if(key: string, field: 'Mod', relation: '==', revision: Token): Transaction
  watch(): { key(key: string): { create(): Promise<Watcher> } }
  lock(key: string): { ttl(seconds: number): { acquire(): Promise<{ release(): Promise<void> }> } }
  close(): void
}

export const etcd: Store = {
  hasLocks: true,
  hasTransactions: true,
  requirements: {
    program: PROGRAM,
    versionMin: '3.4',
    advice: (home) => `download it from https://github.com/etcd-io/etcd/releases to ${join(home, 'bin')}`,
    packages: { etcd3: '1.1.2' },
  },
  start(scope, { home, members }) {
    const starts = members.map((member) => {
      const flags = flagsOf({
        name: member.name,
        'data-dir': member.folder,
        'listen-client-urls': urlOf(member.secondPort),
        'advertise-client-urls': urlOf(member.secondPort),
        'listen-peer-urls': urlOf(member.port),
        'initial-advertise-peer-urls': urlOf(member.advertisedPort),
        'initial-cluster': members.map(({ name, advertisedPort }) => `${name}=${urlOf(advertisedPort)}`),
      })
      return startServer(scope, home, [PROGRAM, ...flags], /ready to serve client requests/)
    })
    return Promise.all(starts)
  },
  async open({ home, members }) {
    const { Etcd3 } = loadPackage<{ Etcd3: new (options: object) => Client }>(home, 'etcd3')
    const clientOf = ({ secondPort }: Member): Client =>
      new Etcd3({ hosts: urlOf(secondPort), grpcOptions: GRPC_OPTIONS })
    return {
      async findLeader() {
        const leads = await Promise.all(members.map(clientOf).map(isLeader))
        return members[leads.indexOf(true)]
      },
      connect: async (member) => connectionOf(clientOf(member)),
    }
  },
}

function urlOf(port: number): string {
  return `http://${HOST}:${port}`
}

function parseValue({ value }: Entry): Value {
  return JSON.parse(value.toString())
}

async function isLeader(client: Client): Promise<boolean> {
  const status = await client.maintenance.status()
  client.close()
  return status.leader === status.header.member_id
}

function connectionOf(client: Client): Connection {
  const writeOf = (key: string, value: Value) => client.put(key).value(JSON.stringify(value))
  let watcher: Watcher | undefined
  return {
    get: (key) => client.get(key).serializable(true).json(),
    put: (key, value) => writeOf(key, value).exec(),
    async swap(key, value, token) {
      const result = await client
        .if(key, 'Mod', '==', token ?? 0)
        .then(writeOf(key, value))
        .commit()
      if (!result.succeeded) throw new Error(`${key} has another revision`)
      return result.header.revision
    },
    transactions: {
      async read(key) {
        const [entry] = (await client.get(key).serializable(true).exec()).kvs
        if (entry === undefined) throw new Error(`${key} is missing`)
        return { key, value: parseValue(entry), token: entry.mod_revision }
      },
      async swapBoth(one, other) {
        const result = await client
          .if(one.key, 'Mod', '==', one.token)
          .and(other.key, 'Mod', '==', other.token)
          .then(writeOf(one.key, one.value), writeOf(other.key, other.value))
          .commit()
        if (!result.succeeded) throw new Error(`${one.key} or ${other.key} has another revision`)
      },
    },
    async lock(name) {
      const lock = await client
        .lock(name)
        .ttl(LOCK_MS / 1_000)
        .acquire()
      return () => lock.release()
    },
    async scan(prefix) {
      const { kvs } = await client.getAll().prefix(prefix).serializable(true).exec()
      return kvs.map(parseValue)
    },
    async watch(key, onValue) {
      watcher = await client.watch().key(key).create()
      watcher.on('put', (entry) => onValue(parseValue(entry)))
    },
    async [Symbol.asyncDispose]() {
      await watcher?.cancel()
      client.close()
    },
  }
}
