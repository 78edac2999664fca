/**
 * Programs that were written against the types of this release compile against the current ones. The compiler checks this
 * in `npx tsc -b`. `../surface.slow.test.ts` checks that no export is missing.
 */

import { assertType, expect, expectTypeOf, it } from 'vitest'
import type * as sim from '../../../sim/index.ts'
import type * as keyv from '../../../src/adapters/keyv.ts'
import type * as level from '../../../src/adapters/level.ts'
import type * as rateLimit from '../../../src/adapters/rate-limit.ts'
import type * as session from '../../../src/adapters/session.ts'
import type * as socketIo from '../../../src/adapters/socket-io.ts'
import type * as yjs from '../../../src/adapters/yjs.ts'
import type * as client from '../../../src/client/index.ts'
import type * as msgpack from '../../../src/client/store/msgpack-codec.ts'
import type * as node from '../../../src/index.ts'
import type * as local from '../../../src/local/index.ts'
import type * as offline from '../../../src/offline/index.ts'
import type * as released from './api.ts'

interface V {
  readonly port: number
}

/** The compiler compares the parameters of functions strictly, but not those of methods. */
type Functions<T> = { [K in keyof T]: T[K] extends (...args: infer P) => infer R ? (...args: P) => R : T[K] }

/** Programs get clients and mirrors from hearsay, so they pass the current ones, with all members that were added. */
type Results<T> = { [K in keyof T]: T[K] extends (...args: never[]) => infer R ? R : T[K] }

it('exports all functions and classes of the release, with results of the same types', () => {
  expectTypeOf<typeof node>().toExtend<typeof released.nodeEntry>()
  expectTypeOf<typeof client>().toExtend<typeof released.clientEntry>()
  expectTypeOf<typeof msgpack>().toExtend<typeof released.msgpackEntry>()
  expectTypeOf<typeof local>().toExtend<typeof released.localEntry>()
  expectTypeOf<Results<typeof offline>>().toExtend<Results<typeof released.offlineEntry>>()
  expectTypeOf<Results<typeof socketIo>>().toExtend<Results<typeof released.socketIoEntry>>()
  expectTypeOf<level.HearsayLevel>().toExtend<released.levelEntry.HearsayLevel>()
  expectTypeOf<yjs.HearsayProvider>().toExtend<released.yjsEntry.HearsayProvider>()
})

it('accepts all arguments that the methods of the release accept', () => {
  expectTypeOf<Functions<node.HearsayNode<V>>>().toExtend<Functions<released.nodeEntry.HearsayNode<V>>>()
  expectTypeOf<Functions<client.Client<V>>>().toExtend<Functions<released.clientEntry.Client<V>>>()
  expectTypeOf<Functions<client.Admin>>().toExtend<Functions<released.clientEntry.Admin>>()
  expectTypeOf<Functions<client.Counter>>().toExtend<Functions<released.clientEntry.Counter>>()
  expectTypeOf<Functions<client.MergedMap<V>>>().toExtend<Functions<released.clientEntry.MergedMap<V>>>()
  expectTypeOf<Functions<client.MergedSet>>().toExtend<Functions<released.clientEntry.MergedSet>>()
  expectTypeOf<Functions<client.Ranking>>().toExtend<Functions<released.clientEntry.Ranking>>()
  expectTypeOf<Functions<client.Lease<V>>>().toExtend<Functions<released.clientEntry.Lease<V>>>()
  expectTypeOf<Functions<offline.OfflineMirror<V>>>().toExtend<Functions<released.offlineEntry.OfflineMirror<V>>>()
  expectTypeOf<Functions<keyv.KeyvHearsay>>().toExtend<Functions<released.keyvEntry.KeyvHearsay>>()
  expectTypeOf<Functions<rateLimit.RateLimitStore>>().toExtend<Functions<released.rateLimitEntry.RateLimitStore>>()
  expectTypeOf<Functions<session.SessionStore>>().toExtend<Functions<released.sessionEntry.SessionStore>>()
})

it('accepts all options and error codes of the release', () => {
  expectTypeOf<released.nodeEntry.NodeOptions<V>>().toExtend<node.NodeOptions<V>>()
  expectTypeOf<released.clientEntry.ConnectOptions<V>>().toExtend<client.ConnectOptions<V>>()
  expectTypeOf<released.offlineEntry.OfflineOptions<V>>().toExtend<offline.OfflineOptions<V>>()
  expectTypeOf<released.sessionEntry.SessionStoreOptions>().toExtend<session.SessionStoreOptions>()
  expectTypeOf<released.nodeEntry.ErrorCode>().toExtend<node.ErrorCode>()
})

/** An object that a program has built itself, with only the members that the release had. */
type Mock<Present, Released> = Pick<Present, keyof Released & keyof Present>

it('requires no new member from the mocks, wrappers and settings of a program', () => {
  expectTypeOf<Mock<client.Mirror, released.clientEntry.Mirror>>().toExtend<client.Mirror>()
  expectTypeOf<Mock<client.Client, released.clientEntry.Client>>().toExtend<client.Client>()
  expectTypeOf<Mock<client.Admin, released.clientEntry.Admin>>().toExtend<client.Admin>()
  expectTypeOf<Mock<node.HearsayNode, released.nodeEntry.HearsayNode>>().toExtend<node.HearsayNode>()
  expectTypeOf<released.nodeEntry.NodeSettings>().toExtend<node.NodeSettings>()
  expectTypeOf<() => client.Mirror>().toExtend<client.Store['mirror']>()
  expectTypeOf<() => client.Mirror>().toExtend<client.MergedMap['mirror']>()
})

const unused = (): never => expect.unreachable()

class MirrorMock<T> extends Map<string, T> implements client.Mirror<T> {
  readonly ready: Promise<client.Mirror<T>> = Promise.resolve(this)
  readonly closed = new Promise<client.HearsayError>(() => {})
  readonly ageMs = 0
  subscribe(_listener: (key: string) => void): () => void {
    return () => {}
  }
  close(): void {}
  [Symbol.dispose](): void {}
}

function setMock(members = new Set<string>()): client.MergedSet {
  return {
    async add(...added) {
      for (const member of added) members.add(member.trim())
    },
    delete: async (first, ...others) => [first, ...others].map((member) => members.delete(member)).includes(true),
    has: async (member) => members.has(member),
    values: async () => members,
    size: async () => members.size,
    watch: unused,
    mirror: () => new MirrorMock<true>(),
  }
}

class StoreMock<T> implements client.Store<T> {
  readonly #values = new MirrorMock<T>()
  async get(key: string): Promise<T | undefined> {
    return this.#values.get(key)
  }
  async put(key: string, value: T): Promise<client.Written> {
    this.#values.set(key, value)
    return unused()
  }
  mirror(): client.Mirror<T> {
    return this.#values
  }
  set(): client.MergedSet {
    return setMock()
  }
  sub<W>(): client.Store<W> {
    return new StoreMock<W>()
  }
  getEntry = unused
  getMany = unused
  has = unused
  delete = unused
  update = unused
  touch = unused
  batch = unused
  deletePrefix = unused
  scan = unused
  keys = unused
  count = unused
  watch = unused
  counter = unused
  map = unused
  ranking = unused
  publish = unused
  subscribe = unused
  token = unused
  async close(): Promise<void> {}
  async [Symbol.asyncDispose](): Promise<void> {}
}

class ClientMock<T> extends StoreMock<T> implements client.Client<T> {
  readonly status = 'open'
  readonly pending = 0
  readonly node = 'mock'
  readonly traffic = { sentBytes: 0, receivedBytes: 0 }
  get admin(): client.Admin {
    return unused()
  }
  acquire = unused
  lead = unused
  watchLease = unused
}

it('has handwritten mocks with exactly the members of the release', () => {
  expectTypeOf<keyof StoreMock<V>>().toEqualTypeOf<keyof released.clientEntry.Store>()
  expectTypeOf<keyof ClientMock<V>>().toEqualTypeOf<keyof released.clientEntry.Client>()
  expectTypeOf<Exclude<keyof MirrorMock<V>, keyof Map<string, V>>>().toExtend<keyof released.clientEntry.Mirror>()
})

it('accepts these mocks in variables whose types are inferred', () => {
  const replace = async (connect: typeof client.connect, createNode: typeof node.createNode) => {
    let kv = connect<V>('a:1')
    let store = kv.sub('a/')
    let mirror = kv.mirror()
    let ready = await (await createNode<V>()).mirror().ready
    let set = kv.set('a')
    kv = new ClientMock<V>()
    store = new StoreMock<V>()
    mirror = new MirrorMock<V>()
    ready = new MirrorMock<V>()
    set = setMock()
    return [kv, store, mirror, ready, set]
  }
  expectTypeOf(replace).toBeFunction()
  assertType<client.Connect>(<T>() => new ClientMock<T>())
})

it('accepts mapped types of what connect and mirror return, as in wrappers and the state of Vue', () => {
  type Connected = ReturnType<client.Connect>
  type Mirrored = ReturnType<client.Store['mirror']>
  expectTypeOf<Readonly<Connected>>().toExtend<Connected>()
  expectTypeOf<Omit<Connected, 'close'> & Pick<client.Client, 'close'>>().toExtend<Connected>()
  expectTypeOf<Readonly<Mirrored>>().toExtend<Mirrored>()
  assertType((base: ClientMock<unknown>, more: Partial<client.Client>): Connected => Object.assign(base, more))
  assertType((base: Connected, more: Partial<Connected>): Connected => ({ ...base, ...more }))
  assertType((base: ClientMock<unknown>, more: Partial<Connected>): Connected => Object.assign(base, more))
  assertType((base: MirrorMock<unknown>, more: Partial<Mirrored>): Mirrored => Object.assign(base, more))
  assertType((kv: client.Store) => kv.mirror() as client.SnapshotMirror<V>)
})

it('lets the implementations of a program keep members that are named like later additions', () => {
  interface OwnClient extends client.Client {
    readonly onStatus: Set<() => void>
  }
  interface OwnMirror extends client.Mirror {
    readonly snapshot: object
  }
  expectTypeOf<OwnClient>().toExtend<ReturnType<client.Connect>>()
  expectTypeOf<OwnMirror>().toExtend<ReturnType<client.Store['mirror']>>()
})

it('infers the parameters of a mock for a method that has gained overloads', () => {
  assertType<client.Store['mirror']>((_options) => expect.unreachable())
  assertType<client.Store['watch']>((_options) => expect.unreachable())
  assertType<session.SessionStore['get']>((_id, done) => done(null, { cookie: { originalMaxAge: null } }))
  assertType<yjs.HearsayProvider['on']>((_name, _listener) => expect.unreachable())
  assertType<yjs.HearsayProvider['once']>((_name, _listener) => {})
  assertType<yjs.HearsayProvider['off']>((_name, _listener) => {})
})

type Operation = released.clientEntry.BatchOperation<V> | released.clientEntry.BatchTouch

it('adds no operation to the types of a batch', () => {
  expectTypeOf<client.BatchOperation['type']>().toEqualTypeOf<'put' | 'del'>()
  expectTypeOf<Parameters<client.Store<V>['batch']>[0][number]>().toEqualTypeOf<Operation>()
  expectTypeOf<released.clientEntry.Store<V>['batch']>().toExtend<client.Store<V>['batch']>()
})

it('lets a typed store satisfy a handwritten interface for batches of any values', () => {
  interface Batcher {
    batch(operations: readonly (client.BatchOperation | client.BatchTouch)[]): Promise<unknown>
  }
  const narrow = (kv: client.Store<number>): Batcher => kv
  expectTypeOf(narrow).returns.toEqualTypeOf<Batcher>()
})

it('infers only the operations of the release for a wrapper of batch', () => {
  const wrap = (kv: client.Store<V>): Pick<client.Store<V>, 'batch'> => ({
    batch(operations, options) {
      assertType<readonly Operation[]>(operations)
      for (const operation of operations) {
        if (operation.type === 'put') assertType<V>(operation.value)
        else if (operation.type === 'touch') assertType<number | null>(operation.ttl)
        else if (operation.type !== 'del') assertType<never>(operation)
      }
      return kv.batch(
        operations.map((operation) => ({ ...operation, key: `app/${operation.key}` })),
        options,
      )
    },
  })
  expectTypeOf(wrap).returns.toExtend<Pick<released.clientEntry.Store<V>, 'batch'>>()
})

it('adds no event type to a watch with untyped options', () => {
  const watch = (kv: client.Store<V>) => kv.watch(JSON.parse('{}'))
  expectTypeOf(watch).returns.toExtend<released.clientEntry.Watch<V>>()
})

it('accepts any mirror in a variable whose type is inferred from a store', () => {
  const ofStore = (kv: client.Store<V>) => kv.mirror()
  const ofMap = (map: client.MergedMap<V>) => map.mirror()
  expectTypeOf<client.Mirror<V>>().toExtend<ReturnType<typeof ofStore>>()
  expectTypeOf<client.Mirror<V>>().toExtend<ReturnType<typeof ofMap>>()
})

it('mirrors a union of stores with different value types', () => {
  const mirror = (kv: client.Store<string> | client.Store<number>) => kv.mirror()
  expectTypeOf(mirror).returns.toExtend<client.Mirror>()
})

it('accepts a listener of the provider that declares other parameters', () => {
  const listen = (provider: yjs.HearsayProvider, listener: CallableFunction) => {
    provider.once<'status'>('status', listener)
    provider.off('status', listener)
    return provider.on('status', listener)
  }
  expectTypeOf(listen).returns.toEqualTypeOf<CallableFunction>()
})

it('accepts the options and results of tests that use a local cluster', () => {
  expectTypeOf<released.localEntry.LocalClusterOptions>().toExtend<local.LocalClusterOptions>()
  expectTypeOf<Functions<local.LocalCluster>>().toExtend<Functions<released.localEntry.LocalCluster>>()
  expectTypeOf<Mock<local.TestCluster, released.localEntry.TestCluster>>().toExtend<local.TestCluster>()
})

it('accepts the options, programs, scenarios and plans of the simulator', () => {
  expectTypeOf<released.simEntry.SimulateOptions>().toExtend<sim.SimulateOptions>()
  expectTypeOf<Functions<sim.SimulatedCluster>>().toExtend<Functions<released.simEntry.SimulatedCluster>>()
  expectTypeOf<released.simEntry.Scenario>().toExtend<sim.Scenario>()
  expectTypeOf<released.simEntry.Plan>().toExtend<sim.Plan>()
  expectTypeOf<released.simEntry.SwarmOptions>().toExtend<sim.SwarmOptions>()
  expectTypeOf<released.simEntry.AddNodeOptions>().toExtend<sim.AddNodeOptions>()
})

it('keeps the results of the simulator, and requires no new member from mocks of them', () => {
  expectTypeOf<Awaited<ReturnType<typeof sim.simulate>>>().toExtend<released.simEntry.SimulateResult>()
  expectTypeOf<ReturnType<typeof sim.runPlan>>().toExtend<released.simEntry.RunResult>()
  expectTypeOf<Mock<sim.SimulateResult, released.simEntry.SimulateResult>>().toExtend<sim.SimulateResult>()
  expectTypeOf<Mock<sim.SimulatedCluster, released.simEntry.SimulatedCluster>>().toExtend<sim.SimulatedCluster>()
})
