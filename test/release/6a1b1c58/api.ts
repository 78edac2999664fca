/** The public types of commit 6a1b1c58, from `npm run release:keep`. `types.test.ts` compares them with the current ones. */

import { type AbstractDatabaseOptions, AbstractLevel } from 'abstract-level'
import { Store as ExpressStore, type SessionData } from 'express-session'
import type { ClusterAdapter, ClusterAdapterOptions } from 'socket.io-adapter'
import type { Awareness } from 'y-protocols/awareness'
import * as Y from 'yjs'

interface AccessReport {
  readonly access: 'open' | 'secret'
  readonly certificateEndMs: number | undefined
  readonly secretIds: readonly string[]
}

type Ack = 'all' | 'majority' | number

interface AddNodeOptions {
  readonly isDiskless?: boolean
}

interface AddOptions extends WriteOptions {
  readonly ttl?: number | undefined
}

interface Admin extends VoterCommands {
  backup(options?: CallOptions): AsyncIterableIterator<Uint8Array>
  conflicts(options?: ConflictsOptions & CallOptions): Promise<readonly ConflictReport[]>
  fault(refuse: readonly string[], options?: CallOptions): Promise<void>
  forget(name: string, options?: CallOptions): Promise<void>
  history(options?: HistoryOptions & CallOptions): Promise<HistoryReport>
  leave(options?: CallOptions): Promise<void>
  members(options?: CallOptions): Promise<readonly MemberReport[]>
  memoryByPrefix(options?: PrefixMemoryOptions & CallOptions): Promise<PrefixMemoryReport>
  mergedTypes(
    options?: RangeOptions & CallOptions & { readonly reverse?: boolean | undefined },
  ): AsyncIterableIterator<readonly [key: string, type: MergedType]>
  resetClock(options?: CallOptions): Promise<void>
  resolve(ks: readonly number[], options?: CallOptions): Promise<readonly Entry[]>
  scanEntries(options?: RawScanOptions): AsyncIterableIterator<readonly Entry[]>
  sketch(cells: number, options?: CallOptions): Promise<Sketch>
  status(options?: CallOptions): Promise<StatusReport>
  sync(peer?: string, options?: CallOptions): Promise<readonly SyncReport[]>
}

interface AgreeOptions {
  readonly agree?: boolean | undefined
}

interface BatchAdd extends Pick<DeleteOptions, 'ifVersion'> {
  readonly by: number
  readonly key: string
  readonly ttl?: number | undefined
  readonly type: 'add'
}

interface BatchDelete extends Pick<DeleteOptions, 'ifVersion'> {
  readonly key: string
  readonly type: 'del'
}

type BatchOperation<V = unknown> = BatchDelete | BatchPut<V>

interface BatchOptions extends WriteOptions, AgreeOptions {}

interface BatchPut<V = unknown> extends Pick<PutOptions, 'ttl' | 'ifVersion'> {
  readonly key: string
  readonly type: 'put'
  readonly value: V
}

interface BatchTouch extends Pick<TouchOptions, 'ttl' | 'ifVersion'> {
  readonly key: string
  readonly type: 'touch'
}

interface BoundaryEvent {
  readonly type: 'boundary'
}

interface BoundaryWatchOptions extends WatchOptions {
  readonly boundaries: true
}

interface CallOptions {
  readonly signal?: AbortSignal | undefined
  readonly timeout?: number | undefined
}

interface Cast {
  readonly fsync: FsyncMode
  readonly names: readonly string[]
}

interface CatchUpReport {
  readonly elapsedMs: number
  readonly expectedBytes?: number | undefined
  readonly from: string
  readonly receivedBytes: number
  readonly state: 'receiving' | 'interrupted' | 'waiting'
}

type ChannelEvent<V = unknown> =
  { readonly type: 'gap' } | { readonly type: 'message'; readonly channel: string; readonly value: V }

interface Client<V = unknown> extends Store<V>, Elections<V> {
  readonly admin: Admin
  readonly node: string | undefined
  readonly pending: number
  readonly status: LineStatus
  readonly traffic: Traffic
}

interface ClientHits {
  readonly resetTime: Date | undefined
  readonly totalHits: number
}

interface ClientSketchView {
  readonly count: number
  readonly estimator: Uint8Array
  readonly sum: string
}

interface Cluster {
  connect<V = unknown>(nodes?: string | readonly string[], options?: ConnectOptions<V>): Client<V>
  crash(node: string): void
  disconnect(client: Pick<Client, 'status'>): () => void
  heal(): void
  hold(from: string, to: string): () => void
  readonly nodes: readonly string[]
  now(): number
  partition(...parts: (readonly string[])[]): () => void
  pause(node: string): void
  readonly random: Rng
  resume(node: string): void
  say(text: string): void
  readonly seed: number
  sleep(ms: number): Promise<void>
  start(node: string): void
}

interface Codec<V> {
  decode(bytes: Uint8Array): V
  encode(value: V): Uint8Array
  readonly name: string
}

interface Conflict<V = unknown> {
  readonly error?: HearsayError
  readonly kept: 'mine' | 'theirs' | 'merged'
  readonly key: string
  readonly maybeApplied: boolean
  readonly mine?: V
  readonly theirs?: V
}

interface ConflictReport {
  readonly field?: string | undefined
  readonly foundMs: number
  readonly gapMs: number
  readonly isProbable?: boolean | undefined
  readonly kept: ConflictSide
  readonly key: string
  readonly lost: ConflictSide
}

interface ConflictSide {
  readonly expiresAt?: number | null | undefined
  readonly kind: 'live' | 'tombstone'
  readonly node: string
  readonly origin: string
  readonly size: number
  readonly time: number
  readonly value: string | undefined
  readonly writtenMs: number
}

interface ConflictsOptions {
  readonly limit?: number | undefined
  readonly prefix?: string | undefined
}

type Connect = <V = unknown>(urls: string | readonly string[], options?: ConnectOptions<V>) => Client<V>

interface ConnectOptions<V = unknown> {
  readonly cluster?: string | undefined
  readonly codec?: Codec<V> | undefined
  readonly discover?: boolean | undefined
  readonly failFast?: boolean | undefined
  readonly onStatus?: ((change: StatusChange) => void) | undefined
  readonly queueMax?: number | undefined
  readonly secret?: string | undefined
  readonly timeout?: number | undefined
  readonly token?: TokenSource | undefined
}

interface ConvergedOptions {
  readonly timeout?: number | undefined
}

interface Core {
  readonly links: readonly (readonly [string, string])[]
  readonly nodes: readonly string[]
}

interface Counter {
  add(by?: number, options?: AddOptions): Promise<number>
  get(options?: ReadOptions): Promise<number>
  set(value: number, options?: AddOptions): Promise<void>
}

interface DecodeOptions {
  readonly onError?: ((error: HearsayError, key: string) => void) | undefined
}

interface DelayShape {
  readonly far: readonly [leastMs: number, mostMs: number]
  readonly matrixMs?: readonly (readonly number[])[]
  readonly near: readonly [leastMs: number, mostMs: number]
  readonly regions: readonly (readonly string[])[]
}

interface DeleteOptions extends WriteOptions, AgreeOptions {
  readonly ifVersion?: Version | null | undefined
}

interface DeletePrefixOptions extends WriteOptions, Omit<RangeOptions, 'prefix'> {}

declare const ERROR_CODES: readonly [
  'ERR_INVALID_KEY',
  'ERR_INVALID_VALUE',
  'ERR_VALUE_TOO_LARGE',
  'ERR_BATCH_TOO_LARGE',
  'ERR_INVALID_ARGUMENT',
  'ERR_USAGE',
  'ERR_ABORTED',
  'ERR_TIMEOUT',
  'ERR_VERSION_CHANGED',
  'ERR_NO_SUCH_KEY',
  'ERR_NOT_ACKNOWLEDGED',
  'ERR_LEASE_HELD',
  'ERR_LEASE_LOST',
  'ERR_NO_MAJORITY',
  'ERR_NO_VOTERS',
  'ERR_BEHIND',
  'ERR_TOO_STALE',
  'ERR_VIEW_LOST',
  'ERR_CLOSED',
  'ERR_NOT_READY',
  'ERR_CLOCK_SKEW',
  'ERR_NO_SUCH_MEMBER',
  'ERR_OVERLOADED',
  'ERR_UNREACHABLE',
  'ERR_PROTOCOL',
  'ERR_WRONG_CLUSTER',
  'ERR_NOT_ALLOWED',
  'ERR_NAME_IN_USE',
  'ERR_ADDRESS_IN_USE',
  'ERR_ADDRESS_UNAVAILABLE',
  'ERR_FOLDER_IN_USE',
  'ERR_FOLDER_UNUSABLE',
  'ERR_LOG_DAMAGED',
  'ERR_LOG_FOREIGN',
  'ERR_DISK_FULL',
  'ERR_DISK_FAILED',
  'ERR_MEMORY_FULL',
  'ERR_WATCH_OVERFLOW',
  'ERR_INTERNAL',
]

interface Elections<V = unknown> {
  acquire(name: string, options?: LeaseOptions): Promise<Lease<V>>
  lead<T>(name: string, work: (lease: Lease<V>) => T | Promise<T>, options?: LeaseOptions): Promise<T>
  watchLease(name: string, options?: { readonly signal?: AbortSignal | undefined }): AsyncIterable<LeaseHolder>
}

type ElementMirrorOptions = Omit<MirrorOptions, keyof RangeOptions>

type ElementWatchOptions = Omit<WatchOptions, keyof RangeOptions | 'key'>

interface EmbeddedAdmin extends VoterCommands {
  backup(): AsyncIterableIterator<Uint8Array>
  conflicts(options?: ConflictsOptions): readonly ConflictReport[]
  forget(name: string): Promise<void>
  history(options?: HistoryOptions): HistoryReport
  leave(): Promise<void>
  members(): readonly MemberReport[]
  memoryByPrefix(options?: PrefixMemoryOptions): Promise<PrefixMemoryReport>
  resetClock(): Promise<void>
  status(): StatusReport
  sync(peer?: string): Promise<readonly SyncReport[]>
}

interface EmbeddedCounter extends Counter {
  getSync(): number
}

interface EmbeddedMap<V = unknown> extends MergedMap<V> {
  entriesSync(options?: DecodeOptions): Map<string, V>
}

interface EmbeddedRanking extends Ranking {
  topSync(options?: TopOptions): [member: string, score: number][]
}

interface EmbeddedSet extends MergedSet {
  valuesSync(): Set<string>
}

interface EmbeddedStore<V> extends Store<V> {
  counter(key: string): EmbeddedCounter
  getManySync(keys: readonly string[], options?: DecodeOptions): (V | undefined)[]
  getSync(key: string): V | undefined
  hasSync(key: string): boolean
  map<W extends V = V>(key: string): EmbeddedMap<W>
  ranking(key: string): EmbeddedRanking
  set(key: string): EmbeddedSet
  sub<W extends V = V>(prefix: string): EmbeddedStore<W>
  sub<W>(prefix: string, codec: Codec<W>): EmbeddedStore<W>
}

type Entry = LiveEntry | Tombstone

type ErrorCode = (typeof ERROR_CODES)[number]

type EventName = (string & {}) | keyof ProviderEvents

interface EventReport {
  readonly about: Readonly<Record<string, string | number | boolean>>
  readonly atMs: number
  readonly latestMs: number
  readonly level: 'info' | 'warn' | 'error'
  readonly lostVersions?: readonly string[] | undefined
  readonly text: string
  readonly times: number
}

declare const FAULT_FAMILIES: readonly FaultFamily[]

declare const FEATURES: readonly [
  'memoryLimit',
  'eviction',
  'expiry',
  'mergedValues',
  'agreedCalls',
  'leases',
  'movingVoters',
  'devices',
  'mirrors',
  'messages',
  'invalidators',
]

type Fault = NetworkFault | NodeFault | StorageFault

interface FaultFamily<F extends FaultStep = FaultStep> {
  draw(rng: Rng, cast: Cast): Omit<F, 'kind' | 'atMs'>
  readonly fields: { readonly [Name in Exclude<keyof F, keyof FaultStep>]-?: Field }
  readonly isOrder?: boolean
  readonly kind: F['kind']
  readonly off?: string
  strike(fault: F, stage: Stage): () => void
  readonly strikesMax?: number
  readonly text: string
  where?(fault: F): readonly string[]
  words(fault: F): string
}

interface FaultStep {
  readonly atMs: number
  readonly forMs: number
  readonly kind: string
}

type Feature = (typeof FEATURES)[number]

interface Field {
  check(value: unknown, place: string, known: PlanNames): void
  readonly isOptional?: boolean
}

type FsyncMode = 'always' | 'interval' | 'never'

interface GetOptions extends ReadOptions, AgreeOptions {}

declare class HearsayError extends Error {
  readonly acks: number | undefined
  // A later version may add codes.
  readonly code: string
  constructor(
    code: ErrorCode,
    message: string,
    options?: { maybeApplied?: boolean; cause?: unknown; acks?: number | undefined },
  )
  readonly maybeApplied: boolean
  readonly name = 'HearsayError'
  readonly retryable: boolean
}

declare class HearsayLevel<K = string, V = string> extends AbstractLevel<Stored, K, V> {
  constructor(store: Pick<Store<unknown>, 'sub'>, options?: AbstractDatabaseOptions<K, V>)
}

interface HearsayNode<V = unknown> extends EmbeddedStore<V>, EmbeddedAdmin, Elections<V> {
  readonly name: string
  readonly redisUrl: string | undefined
  readonly url: string
}

declare class HearsayProvider extends Y.AbstractConnector {
  get [Symbol.toStringTag](): string
  awareness: Awareness
  connect(): void
  constructor(store: Pick<Store<unknown>, 'sub'>, doc: Y.Doc, options?: ProviderOptions)
  readonly destroy: () => Promise<boolean>
  disconnect(): void
  get hasUnsavedChanges(): boolean
  off<Name extends EventName>(name: Name, listener: ProviderListener<Name>): void
  off<Name extends EventName>(name: Name, listener: CallableFunction): void
  off<Name extends EventName>(name: Name, listener: ProviderListener<Name>): void
  on<Name extends EventName>(name: Name, listener: ProviderListener<Name>): ProviderListener<Name>
  on<Name extends EventName>(name: Name, listener: CallableFunction): CallableFunction
  on<Name extends EventName>(name: Name, listener: ProviderListener<Name>): ProviderListener<Name>
  once<Name extends EventName>(name: Name, listener: ProviderListener<Name>): void
  once<Name extends EventName>(name: Name, listener: CallableFunction): void
  once<Name extends EventName>(name: Name, listener: ProviderListener<Name>): void
  get shouldConnect(): boolean
  set shouldConnect(value: boolean)
  get status(): ProviderStatus
  set status(value: string)
  synced: boolean
  readonly whenSynced: Promise<unknown>
  get wsconnected(): boolean
  set wsconnected(value: boolean)
  get wsconnecting(): boolean
  set wsconnecting(value: boolean)
}

interface HistoryOptions {
  readonly withinMs?: number | undefined
}

interface HistoryPlan {
  readonly exceptAt?: string
  readonly keepMs?: number
  readonly prefixes: readonly string[]
}

interface HistoryReport {
  readonly events: readonly EventReport[]
  readonly samples: readonly SampleReport[]
}

// Internal to the simulator.
type Invariant = any

interface JsonCodec extends Codec<unknown> {
  decode<T>(bytes: Uint8Array): T
}

interface KeyHistoryReport {
  readonly budgetBytes: number
  readonly bytes: number
  readonly keepMs: number
  readonly outdatedMember: string | undefined
  readonly prefixes: readonly string[]
  readonly revisions: number
}

declare class KeyvHearsay {
  get capabilities(): undefined
  clear(): Promise<void>
  constructor(store: Pick<Store<unknown>, 'sub'>, options?: OutageOptions)
  delete(key: string): Promise<boolean>
  deleteMany(keys: string[]): Promise<boolean>
  disconnect(): Promise<void>
  get(key: string): Promise<string | undefined>
  getMany(keys: string[]): Promise<(string | undefined)[]>
  has(key: string): Promise<boolean>
  hasMany(keys: string[]): Promise<boolean[]>
  iterator(namespace?: string): AsyncGenerator<[string, string], void>
  namespace?: string
  on(event?: string, listener?: (error: unknown) => void): this
  readonly opts: { readonly dialect: string; readonly url: string }
  set(key: string, value: string, ttl?: number): Promise<boolean>
  get setMany(): ((entries: readonly KeyvStorageEntry[]) => Promise<boolean[]>) | undefined
}

interface KeyvStorageEntry {
  readonly key: string
  readonly ttl?: number | undefined
  readonly value: string
}

interface Lease<V = unknown> extends AsyncDisposable {
  readonly ended: Promise<void>
  readonly isHeld: boolean
  readonly leftMs: number
  readonly name: string
  release(): Promise<void>
  save(value: V): Promise<void>
  readonly signal: AbortSignal
  readonly state: V | undefined
  readonly token: number
}

interface LeaseHolder {
  readonly node: string | undefined
  readonly token: number | undefined
}

interface LeaseOptions extends CallOptions {
  readonly leaseMs?: number | undefined
  readonly onNoVoters?: ((error: HearsayError) => void) | undefined
}

interface LeaseToken {
  readonly client?: string | undefined
  readonly name: string
  readonly token: number
}

interface LeaseVote {
  readonly endsInMs: number
  readonly holder: string
  readonly name: string
  readonly number: number
}

type LineStatus = 'closed' | 'connecting' | 'open'

interface LiveEntry extends Version {
  readonly expiresAt: number | undefined
  readonly isAgreed?: true | undefined
  readonly key: string
  readonly kind: 'live'
  readonly prior: number
  readonly renews: Version | undefined
  readonly value: Uint8Array
}

interface LocalCluster extends TestCluster, AsyncDisposable {
  close(): Promise<void>
  crash(node: string): Promise<void>
  readonly dir: string
  heal(): Promise<void>
  log(node: string): string
  partition(...groups: (readonly string[])[]): Promise<() => Promise<void>>
  pause(node: string): Promise<void>
  readonly redisUrls: readonly string[]
  resume(node: string): Promise<void>
  start(node: string): Promise<void>
  readonly urls: readonly string[]
}

type LocalClusterOptions = LocalNodeOptions & {
  readonly dir?: string | undefined
  readonly nodes?: number | undefined
  readonly perNode?: Readonly<Record<string, LocalNodeOptions>> | undefined
}

type LocalNodeOptions = {
  readonly [K in Exclude<
    keyof NodeSettings,
    'name' | 'listen' | 'advertise' | 'seeds' | 'dataDir' | 'faults' | 'resp'
  >]?: NodeSettings[K] | undefined
} & {
  readonly resp?: boolean | string | undefined
  readonly secret?: string | undefined
}

type LogLevel = 'debug' | 'error' | 'info' | 'silent' | 'warn'

interface Logger {
  debug(fields: object, text: string): void
  error(fields: object, text: string): void
  info(fields: object, text: string): void
  warn(fields: object, text: string): void
}

interface MemberReport {
  readonly address: string
  readonly agrees: boolean
  readonly incarnation: number
  readonly lagEntries: number | undefined
  readonly lagMs: number | undefined
  readonly lastWriteMs: number | undefined
  readonly linked: boolean
  readonly lowMs: number | undefined
  readonly name: string
  readonly needsRelayForMs?: number | undefined
  readonly offsetMs: number | undefined
  readonly origin: string
  readonly relay?: string | undefined
  readonly roundTripMs: number | undefined
  readonly self: boolean
  readonly silentMs: number
  readonly status: MemberStatus
  readonly statusForMs: number
  readonly wireVersion: number | undefined
  readonly zone: string
}

type MemberStatus = 'alive' | 'dead' | 'left' | 'suspect'

interface MemoryPlan {
  readonly backlogBytesMax?: number
  readonly backlogKeepMs: number
  readonly ceilingBytes?: number
  readonly evictPrefixes: readonly string[]
  readonly limitsBytes: readonly number[]
  readonly moreMemoryAfterMs?: number
}

interface MemoryReport {
  readonly backlogBudgetBytes: number | undefined
  readonly backlogBytes: number
  readonly evictPrefixes: readonly string[]
  readonly limitBytes: number | undefined
  readonly limitedBy: string | undefined
  readonly ownLimitBytes: number | undefined
  readonly state: 'ok' | 'full' | 'exhausted'
  readonly transferBytes: number
  readonly usedBytes: number
}

interface MergedCollection<V> {
  mirror(options?: ElementMirrorOptions): Mirror<V>
  size(options?: ReadOptions): Promise<number>
  watch(options?: ElementWatchOptions): Watch<V>
}

interface MergedMap<V = unknown> extends MergedCollection<V> {
  add(name: string, by?: number, options?: AddOptions): Promise<number>
  delete(name: string, options?: WriteOptions): Promise<boolean>
  entries(options?: ReadOptions & DecodeOptions): Promise<Map<string, V>>
  get(name: string, options?: ReadOptions): Promise<V | undefined>
  has(name: string, options?: ReadOptions): Promise<boolean>
  set(name: string, value: V, options?: WriteOptions): Promise<void>
}

interface MergedSet extends MergedCollection<true> {
  add(...members: readonly string[]): Promise<void>
  delete(...members: readonly string[]): Promise<boolean>
  has(member: string, options?: ReadOptions): Promise<boolean>
  values(options?: ReadOptions): Promise<Set<string>>
}

type MergedType = 'counter' | 'map' | 'ranking' | 'set'

interface MetricsRegistry {
  registerMetric(metric: object): void
  removeSingleMetric(name: string): void
}

interface Mirror<V = unknown> extends ReadonlyMap<string, V>, Disposable {
  readonly ageMs: number
  close(): void
  readonly closed: Promise<HearsayError>
  readonly ready: Promise<Mirror<V>>
  subscribe(listener: (key: string) => void): () => void
}

interface MirrorOptions extends RangeOptions, CallOptions, DecodeOptions {
  readonly bytesMax?: number | undefined
  readonly onReset?: ((error: HearsayError | undefined) => void) | undefined
}

// Internal to the simulator.
type NetworkFault = any

// Internal to the simulator.
type NodeFault = any

type NodeOptions<V = unknown> = { readonly [K in keyof NodeSettings]?: NodeSettings[K] } & {
  readonly codec?: Codec<V>
  readonly logger?: Logger
  readonly metrics?: MetricsRegistry | undefined
  readonly onFatal?: (error: HearsayError) => void
  readonly onLeft?: () => void
  readonly secret?: string | undefined
}

interface NodeSettings {
  readonly advertise: string | undefined
  readonly backlogBytesMax: number | undefined
  readonly backlogKeepMs: number
  readonly cluster: string
  readonly compression?: boolean | undefined
  readonly conflictValues: boolean
  readonly connectionBytesMax?: number | undefined
  readonly dataDir: string | undefined
  readonly dialOnly?: boolean | undefined
  readonly evictPrefixes: readonly string[]
  readonly faults: boolean
  readonly forgetAfterMs: number
  readonly fsync: FsyncMode
  readonly fsyncIntervalMs: number
  readonly historyKeepMs?: number | undefined
  readonly historyPrefixes?: readonly string[] | undefined
  readonly joinTimeoutMs: number
  readonly listen: string
  readonly logFormat: 'text' | 'json'
  readonly logLevel: LogLevel
  readonly maxClockSkewMs: number
  readonly memoryBytesMax: number | undefined
  readonly name: string
  readonly pages: readonly string[]
  readonly probeTimeoutMs: number
  readonly pushDelayMs: number
  readonly readyAloneAfterMs: number
  readonly resp: string | undefined
  readonly respAllow: readonly string[]
  readonly respPrefix: string | undefined
  readonly secretFile: string | undefined
  readonly seeds: readonly string[]
  readonly segmentBytesMax: number
  readonly stalenessFrom?: readonly string[] | undefined
  readonly suspicionMs: number
  readonly tlsCert: string | undefined
  readonly tlsKey: string | undefined
  readonly trustDisk: boolean
  readonly valueBytesMax: number
  readonly voters: readonly string[]
  readonly zone: string | undefined
}

interface OfflineMirror<V = unknown> extends Mirror<V> {
  adopt(kept: 'mine' | 'theirs'): Promise<void>
  close(): Promise<void>
  readonly clusterError: HearsayError | undefined
  delete(key: string): Promise<void>
  readonly ready: Promise<OfflineMirror<V>>
  set(key: string, value: V, options?: { readonly ttl?: number | undefined }): Promise<void>
  snapshot(): ReadonlyMap<string, V>
  readonly storageError: HearsayError | undefined
  sync(options?: CallOptions): Promise<void>
  readonly unsent: ReadonlySet<string>
  wipe(): Promise<void>
}

interface OfflineOptions<V = unknown> {
  readonly bytesMax?: number | undefined
  readonly folder?: string | undefined
  readonly merge?: ((conflict: Conflict<V>) => V | undefined) | undefined
  readonly name: string
  readonly onConflict?: ((conflict: Conflict<V>) => void | Promise<void>) | undefined
  readonly onError?: ((error: HearsayError) => void) | undefined
  readonly prefix?: string | undefined
}

type Operation =
  | ValueOperation
  | {
      readonly kind: 'batch'
      readonly atMs: number
      readonly client: string
      readonly changes: readonly PlannedChange[]
    }
  | { readonly kind: 'delete'; readonly atMs: number; readonly client: string; readonly key: string }
  | { readonly kind: 'get'; readonly atMs: number; readonly client: string; readonly key: string }
  | { readonly kind: 'move'; readonly atMs: number; readonly client: string; readonly node: string }
  | {
      readonly kind: 'put'
      readonly atMs: number
      readonly client: string
      readonly key: string
      readonly value: string
      readonly ttlMs?: number
      readonly ack?: Ack
      readonly ifKnown?: boolean
    }
  | {
      readonly kind: 'scan'
      readonly atMs: number
      readonly client: string
      readonly prefix: string
      readonly limit: number
    }
  | { readonly kind: 'unwatch'; readonly atMs: number; readonly client: string }
  | { readonly kind: 'watch'; readonly atMs: number; readonly client: string; readonly prefix: string }

type OriginId = string

interface OutageOptions {
  readonly timeout?: number | undefined
}

interface Plan {
  readonly catchUpWithinMs?: number
  readonly clients: number
  readonly clocksMs?: readonly number[]
  readonly core: Core
  readonly delayMs: DelayShape
  readonly features?: readonly Feature[]
  readonly forgetAfterMs?: number
  readonly fsync: FsyncMode
  readonly history?: HistoryPlan
  readonly isDiskless?: boolean
  readonly lengthMs: number
  readonly memory?: MemoryPlan
  readonly nodes: number
  readonly pieceBytesMax?: number
  readonly progress?: ProgressPlan
  readonly repeatedListMax?: number
  readonly seed: number
  readonly seedCount?: number
  readonly sites?: readonly Site[]
  readonly slowLinkWithinMs?: number
  readonly smallValueEntriesMax?: number
  readonly stalenessFrom?: readonly string[]
  readonly steps: readonly Step[]
  readonly trustDisk?: boolean
  readonly voters?: readonly string[]
  readonly wholeListMax?: number
}

interface PlanNames {
  readonly atMs: number
  readonly clients: ReadonlySet<string>
  readonly joining: ReadonlyMap<string, number>
  readonly nodes: ReadonlySet<string>
}

interface PlannedChange {
  readonly key: string
  readonly ttlMs?: number
  readonly value?: string
}

interface PrefixMemory {
  readonly backlogBytes: number
  readonly bytes: number
  readonly keys: number
  readonly prefix: string
}

interface PrefixMemoryOptions {
  readonly limit?: number | undefined
  readonly prefix?: string | undefined
}

interface PrefixMemoryReport extends PrefixMemory {
  readonly historyBytes?: number | undefined
  readonly largest: readonly PrefixMemory[]
  readonly prefixCount: number
}

interface ProgressPlan {
  readonly copiesMax: number
  readonly deadlines: readonly { readonly prefix: string; readonly nodes: readonly string[]; readonly atMs: number }[]
}

interface ProviderEvents {
  deleted(): void
  error(error: HearsayError): void
  saved(isSaved: boolean): void
  status(event: { status: ProviderStatus }): void
  sync(isSynced: boolean): void
  synced(isSynced: boolean): void
}

type ProviderListener<Name extends string> = Name extends keyof ProviderEvents
  ? ProviderEvents[Name]
  : (...args: any[]) => unknown

interface ProviderOptions {
  readonly awareness?: Awareness | undefined
  readonly connect?: boolean | undefined
  readonly mirror?: OfflineMirror<Uint8Array> | undefined
}

type ProviderStatus = 'connected' | 'connecting' | 'disconnected'

interface PutOptions extends DeleteOptions {
  readonly ttl?: number | undefined
}

interface Quantiles {
  readonly p50: number
  readonly p99: number
}

interface QuorumReport {
  readonly available: readonly string[]
  readonly exists: boolean
  readonly failuresTolerated: number
  readonly isSelfNamed: boolean
}

interface RangeOptions {
  readonly gt?: string | undefined
  readonly gte?: string | undefined
  readonly lt?: string | undefined
  readonly lte?: string | undefined
  readonly prefix?: string | undefined
}

interface Ranking extends MergedCollection<number> {
  add(member: string, by?: number, options?: AddOptions): Promise<number>
  delete(member: string, options?: WriteOptions): Promise<boolean>
  score(member: string, options?: ReadOptions): Promise<number | undefined>
  set(member: string, score: number, options?: WriteOptions): Promise<void>
  top(options?: TopOptions): Promise<[member: string, score: number][]>
}

declare class RateLimitStore {
  constructor(store: Pick<Store<unknown>, 'sub'>, prefix?: string, options?: OutageOptions)
  decrement(key: string): Promise<void>
  get(key: string): Promise<ClientHits | undefined>
  increment(key: string): Promise<ClientHits>
  init(options: { readonly windowMs: number; readonly passOnStoreError?: boolean }): void
  readonly prefix: string
  resetKey(key: string): Promise<void>
}

interface RawScanOptions extends RangeOptions, CallOptions {
  readonly tombstones?: boolean | undefined
  readonly values?: boolean | undefined
}

interface ReadEntry<V = unknown> extends StoreEntry<V> {
  readonly stalenessMs: number | undefined
}

interface ReadOptions extends CallOptions {
  readonly after?: Version | readonly Version[] | undefined
  readonly maxStaleness?: number | undefined
}

type Rng = () => number

interface RunResult {
  readonly acknowledged: number
  readonly agreedAfterMs: number
  readonly calls: number
  readonly counts: Readonly<Record<string, number>>
  readonly endedMs: number
  readonly events: number
  readonly frames: number
  readonly seed: number
  readonly traceHash: string
  readonly violation: Violation | undefined
}

// Internal to the simulator.
type RunWatch = any

declare const SCENARIOS: readonly Scenario[]

declare const SWARM_DEFAULTS: Omit<SwarmOptions, 'seed'>

interface SalvageReport {
  readonly awaits: readonly string[]
  readonly entries: number
}

interface SampleReport {
  readonly atMs: number
  readonly entryBytes: number
  readonly logBytes: number | undefined
  readonly readsPerSecond: number
  readonly stalenessMs: number | undefined
  readonly syncMs: Quantiles | undefined
  readonly writeMs: Quantiles | undefined
  readonly writesPerSecond: number
}

interface Scan<T> extends AsyncIterableIterator<T> {
  [Symbol.asyncIterator](): Scan<T>
  toArray(): Promise<T[]>
}

interface ScanOptions extends RangeOptions, CallOptions, Pick<ReadOptions, 'maxStaleness'>, DecodeOptions {
  readonly limit?: number | undefined
  readonly reverse?: boolean | undefined
}

interface Scenario {
  readonly core?: Core
  readonly delayMs?: DelayShape
  readonly faults: readonly Fault[]
  readonly fsync?: FsyncMode
  readonly isDiskless?: boolean
  readonly name: string
  readonly nodes: number
  readonly off?: string
  readonly opsPerSecond?: number
  readonly seconds: number
  readonly seedCount?: number
  readonly sites?: readonly Site[]
  readonly text: string
}

type SessionCallback<T = void> = (error: unknown, result?: T) => void

declare class SessionStore extends ExpressStore {
  all(done: SessionCallback<Record<string, SessionData>>): void
  clear(done?: SessionCallback): void
  compareAndSet(id: string, expectedGeneration: string, session: SessionData, done?: SessionCallback): void
  constructor(store: Pick<Store<unknown>, 'sub'>, options?: SessionStoreOptions)
  createSession(
    request: Parameters<ExpressStore['createSession']>[0],
    loaded: SessionData,
  ): ReturnType<ExpressStore['createSession']>
  destroy(id: string, done?: SessionCallback): void
  get(id: string, done: SessionCallback<SessionData | null>): void
  get(id: string, done: SessionCallback<any>): void
  get(id: string, done: SessionCallback<SessionData | null>): void
  length(done: SessionCallback<number>): void
  set(id: string, session: SessionData, done?: SessionCallback): void
  touch(id: string, session: SessionData, done?: SessionCallback): void
}

interface SessionStoreOptions extends OutageOptions {
  readonly prefix?: string | undefined
  readonly touchAfter?: number | undefined
  readonly ttl?: number | undefined
}

interface SimulateOptions<C extends Cluster = Cluster> {
  readonly background?: number
  readonly faults?: 'all' | readonly string[] | readonly Fault[]
  readonly fsync?: FsyncMode
  readonly isDiskless?: boolean
  readonly likeLocal?: boolean
  readonly nodes?: number
  readonly seconds?: number
  readonly seed?: number
  readonly sites?: readonly Site[]
  workload(cluster: C): Promise<void>
}

interface SimulateResult extends RunResult {
  readonly error: unknown
  readonly ok: boolean
  report(): string
  trace(): string
}

interface SimulatedCluster extends Cluster, Pick<TestCluster, 'stop' | 'converged'> {}

interface Site {
  readonly bytesPerSecond?: number
  readonly delayMs?: number
  readonly dialOnly?: boolean
  readonly isUnreachable?: boolean
  readonly nodes: readonly string[]
}

interface Sketch {
  readonly cells: Uint8Array
  readonly view: ClientSketchView
}

interface SlowLinkReport {
  readonly from: string
  readonly sentBytesPerSecond: number
  readonly to: string
  readonly writtenBytesPerSecond: number
}

interface SnapshotMirror<V = unknown> extends Mirror<V> {
  readonly ready: Promise<SnapshotMirror<V>>
  snapshot(): ReadonlyMap<string, V>
}

// Internal to the simulator.
type Stage = any

interface StatusChange {
  readonly error: HearsayError | undefined
  readonly node: string | undefined
  readonly status: LineStatus
}

interface StatusReport extends Partial<AccessReport> {
  readonly address: string
  readonly awaitedMembers?: readonly string[] | undefined
  readonly behindMembers?: readonly string[] | undefined
  readonly catchUps?: readonly CatchUpReport[]
  readonly clock: 'ok' | 'ahead' | 'behind'
  readonly clockBehindOwnMs?: number | undefined
  readonly clockIgnoredMs?: number | undefined
  readonly cluster: string
  readonly conflicts: number
  readonly counters: Readonly<Record<string, number>>
  readonly countersAwait?: readonly string[] | undefined
  readonly dataDir: string | undefined
  readonly disk: 'ok' | 'slow' | 'full' | 'failed'
  readonly fingerprint: string
  readonly floorMs: number | undefined
  readonly fsync: string
  readonly heapShare?: number | undefined
  readonly isMerging?: boolean
  readonly isVoting?: boolean
  readonly keyHistory?: KeyHistoryReport | undefined
  readonly keys: number
  readonly leaseTokens?: readonly LeaseToken[]
  readonly leases?: readonly LeaseVote[]
  readonly linkPendingBytes: number
  readonly links: number
  readonly logPendingBytes: number
  readonly members: Readonly<Record<MemberStatus, number>>
  readonly memory?: MemoryReport | undefined
  readonly missedMembers?: readonly string[] | undefined
  readonly name: string
  readonly nowMs: number
  readonly offsetsMs: Readonly<Record<string, number>>
  readonly origin: string
  readonly outOfSync?: readonly string[]
  readonly parked: number
  readonly pastRuns?: number | undefined
  readonly programVersion: string
  readonly quorum?: QuorumReport | undefined
  readonly recovery: { readonly bytes: number; readonly bytesAll: number } | undefined
  readonly refusal?: string | undefined
  readonly relayedMembers?: number | undefined
  readonly relays?: readonly string[] | undefined
  readonly salvage: SalvageReport | undefined
  readonly seedFailures?: readonly { readonly seed: string; readonly reason: string }[] | undefined
  readonly servedPeers?: number | undefined
  readonly silentSeeds?: readonly string[] | undefined
  readonly slowLinks?: readonly SlowLinkReport[]
  readonly stableTimeAwaits: readonly string[]
  readonly stableTimeMs: number | undefined
  readonly stalenessFrom?: readonly string[] | undefined
  readonly stalenessMs: number | undefined
  readonly state: 'recovering' | 'joining' | 'running' | 'read-only' | 'stopped'
  readonly tombstones: number
  readonly tombstonesAwait: readonly string[]
  readonly unmetSeeds?: string | undefined
  readonly unreachableMembers?: readonly string[] | undefined
  readonly uptimeMs: number
  readonly voters?: readonly string[]
  readonly votersWanted?: readonly string[] | undefined
  readonly zone: string
}

type Step = Fault | Operation

// Internal to the simulator.
type StorageFault = any

interface Store<V = unknown> extends AsyncDisposable {
  batch<Extra extends { key: string } = BatchAdd, Type extends string = string>(
    operations: readonly (
      | BatchOperation<V>
      | BatchTouch
      | (Extra extends { by: number } ? BatchAdd & { type: Type } : BatchTouch)
    )[],
    options?: BatchOptions,
  ): Promise<Written>
  close(): Promise<void>
  count(options?: string | (RangeOptions & CallOptions & Pick<ReadOptions, 'maxStaleness'>)): Promise<number>
  counter(key: string): Counter
  delete(key: string, options?: DeleteOptions): Promise<Written>
  deletePrefix(prefix: string, options?: DeletePrefixOptions): Promise<number>
  get(key: string, options?: GetOptions): Promise<V | undefined>
  getEntry(key: string, options?: GetOptions): Promise<ReadEntry<V> | undefined>
  getMany(keys: readonly string[], options?: ReadOptions & DecodeOptions): Promise<(V | undefined)[]>
  has(key: string, options?: GetOptions): Promise<boolean>
  keys(options?: string | ScanOptions): Scan<string>
  map<W extends V = V>(key: string): MergedMap<W>
  mirror(options?: string | MirrorOptions): Mirror<V>
  publish(channel: string, value: V, options?: CallOptions): Promise<void>
  put(key: string, value: V, options?: PutOptions): Promise<Written>
  ranking(key: string): Ranking
  scan(options?: string | ScanOptions): Scan<StoreEntry<V>>
  set(key: string): MergedSet
  sub<W extends V = V>(prefix: string): Store<W>
  sub<W>(prefix: string, codec: Codec<W>): Store<W>
  subscribe(options?: string | SubscribeOptions): Subscription<V>
  token(rights: TokenOptions, options?: CallOptions): Promise<string>
  touch(key: string, options: TouchOptions): Promise<Written | undefined>
  update(key: string, change: Updater<V>, options?: UpdateOptions): Promise<V | undefined>
  watch(options?: string | (WatchOptions & { readonly boundaries?: never })): Watch<V>
  watch(options: BoundaryWatchOptions): Watch<V, WatchEvent<V> | BoundaryEvent>
  watch(options?: string | WatchOptions): Watch<V>
}

interface StoreEntry<V = unknown> {
  readonly expiresAt?: number
  readonly key: string
  readonly value: V
  readonly version: Version
}

type Stored = Uint8Array | string

interface SubscribeOptions extends CallOptions, DecodeOptions {
  readonly prefix?: string | undefined
}

interface Subscription<V = unknown> extends AsyncIterableIterator<ChannelEvent<V>>, AsyncDisposable {
  [Symbol.asyncIterator](): Subscription<V>
  readonly ready: Promise<void>
  return(): Promise<IteratorResult<ChannelEvent<V>>>
}

interface SwarmOptions {
  readonly faults: readonly string[]
  readonly nodes: number
  readonly oldShare?: number
  readonly opsPerSecond: number
  readonly seconds: number
  readonly seed: number
  readonly starShare?: number
}

interface SyncReport {
  readonly bytes: number
  readonly differed: number
  readonly peer: string
  readonly pulled: number
  readonly removed: number
  readonly taken: number
}

interface TestCluster {
  connect<V = unknown>(nodes?: string | readonly string[], options?: ConnectOptions<V>): Client<V>
  converged(options?: ConvergedOptions): Promise<void>
  crash(node: string): void | Promise<void>
  heal(): void | Promise<void>
  readonly nodes: readonly string[]
  partition(...groups: (readonly string[])[]): (() => void) | Promise<() => Promise<void>>
  pause(node: string): void | Promise<void>
  resume(node: string): void | Promise<void>
  sleep(ms: number): Promise<void>
  start(node: string): void | Promise<void>
  stop(node: string): Promise<void>
}

interface TokenOptions {
  readonly admin?: boolean | undefined
  readonly name: string
  readonly read?: string | readonly string[] | undefined
  readonly status?: boolean | undefined
  readonly ttl?: number | undefined
  readonly write?: string | readonly string[] | undefined
}

type TokenSource = (() => string | Promise<string>) | string

interface Tombstone extends Version {
  readonly expiresAt: number | undefined
  readonly isAgreed?: true | undefined
  readonly key: string
  readonly kind: 'tombstone'
  readonly prior: number
  readonly renews: undefined
  readonly value: undefined
}

interface TopOptions extends ReadOptions {
  readonly limit?: number | undefined
  readonly max?: number | undefined
  readonly min?: number | undefined
  readonly reverse?: boolean | undefined
}

interface TouchOptions extends Omit<DeleteOptions, 'agree'> {
  readonly ttl: number | null
}

interface TracedCall {
  readonly error?: unknown
  readonly key?: string
  readonly node: string | undefined
  readonly operation: string
  readonly prefix?: string
}

interface Traffic {
  readonly receivedBytes: number
  readonly sentBytes: number
}

interface UpdateOptions extends CallOptions {
  readonly ttl?: number | null | undefined
}

type Updater<V = unknown> = (value: V | undefined) => V | undefined | PromiseLike<V | undefined>

interface ValueOperation {
  readonly atMs: number
  readonly client: string
  readonly element: string
  readonly how: 'add' | 'put' | 'remove' | 'set' | 'delete' | 'expire' | 'fill'
  readonly key: string
  readonly kind: 'change'
  readonly loses?: 'request' | 'answer'
  readonly number: number
  readonly ttlMs?: number
}

interface Version {
  readonly origin: OriginId
  readonly time: number
}

declare class Violation extends Error {
  constructor(checker: Invariant, finding: string)
  readonly finding: string
  readonly id: string
  readonly rule: string
}

interface VoterCommands {
  autoVoters(options?: CallOptions): Promise<void>
  replaceVoter(former: string, next: string, options?: CallOptions): Promise<void>
  setVoters(names: readonly string[], options?: VotersOptions): Promise<void>
}

interface VotersOptions extends CallOptions {
  readonly again?: boolean | undefined
}

interface Watch<V = unknown, E = WatchEvent<V>> extends AsyncIterableIterator<E>, AsyncDisposable {
  [Symbol.asyncIterator](): Watch<V, E>
  readonly cursor: string
  return(): Promise<IteratorResult<E>>
}

type WatchEvent<V = unknown> =
  | {
      readonly type: 'delete'
      readonly key: string
      readonly version: Version
      readonly cause: 'delete' | 'expire'
      readonly cursor: string
    }
  | {
      readonly type: 'put'
      readonly key: string
      readonly value: V
      readonly version: Version
      readonly expiresAt?: number
      readonly cursor: string
    }
  | { readonly type: 'ready' }
  | { readonly type: 'reset' }

interface WatchOptions extends RangeOptions, CallOptions, DecodeOptions {
  readonly changesOnly?: boolean | undefined
  readonly from?: string | undefined
  readonly key?: string | undefined
}

interface WriteOptions extends CallOptions {
  readonly ack?: Ack | undefined
}

interface Written extends Version {
  readonly acks: number
}

declare function addNode(cluster: Cluster, options?: AddNodeOptions): string

declare const bytes: Codec<Uint8Array>

declare const connect: Connect

declare function createAdapter(
  store: Pick<Store<unknown>, 'sub'>,
  options?: ClusterAdapterOptions & OutageOptions,
): (namespace: { readonly name: string }) => ClusterAdapter

declare function createNode<V = unknown>(options?: NodeOptions<V>): Promise<HearsayNode<V>>

declare function drawPlan(options: SwarmOptions): Plan

declare const json: JsonCodec

declare function killNode(cluster: Cluster, node: string): void

declare const msgpack: JsonCodec

declare function offline<V>(client: Client<V>, options: OfflineOptions<V>): OfflineMirror<V>

declare function parsePlan(text: string): Plan

declare function planOf(scenario: Scenario, seed: number): Plan

declare function planText({ steps, ...head }: Plan): string

declare function run(options: SwarmOptions, watch?: RunWatch): RunResult

declare function runPlan(plan: Plan, watch?: RunWatch): RunResult

declare function simulate<Options extends SimulateOptions = SimulateOptions<SimulatedCluster>>(
  options: [Options][Options extends unknown ? 0 : never],
): Promise<SimulateResult>

declare function startCluster(options?: LocalClusterOptions): Promise<LocalCluster>

declare function stopNode(cluster: Cluster, node: string): Promise<void>

declare const string: Codec<string>

declare namespace nodeEntry {
  export {
    type Ack,
    type AddOptions,
    type AgreeOptions,
    type BatchAdd,
    type BatchDelete,
    type BatchOperation,
    type BatchOptions,
    type BatchPut,
    type BatchTouch,
    type BoundaryEvent,
    type BoundaryWatchOptions,
    bytes,
    type CallOptions,
    type CatchUpReport,
    type ChannelEvent,
    type Codec,
    type ConflictReport,
    type ConflictSide,
    type ConflictsOptions,
    type Counter,
    createNode,
    type DecodeOptions,
    type DeleteOptions,
    type DeletePrefixOptions,
    type Elections,
    type ElementMirrorOptions,
    type ElementWatchOptions,
    type EmbeddedCounter,
    type EmbeddedMap,
    type EmbeddedRanking,
    type EmbeddedSet,
    type EmbeddedStore,
    type ErrorCode,
    type EventReport,
    type FsyncMode,
    type GetOptions,
    HearsayError,
    type HearsayNode,
    type HistoryOptions,
    type HistoryReport,
    type JsonCodec,
    json,
    type KeyHistoryReport,
    type Lease,
    type LeaseHolder,
    type LeaseOptions,
    type LeaseToken,
    type LeaseVote,
    type Logger,
    type LogLevel,
    type MemberReport,
    type MemberStatus,
    type MemoryReport,
    type MergedCollection,
    type MergedMap,
    type MergedSet,
    type MetricsRegistry,
    type Mirror,
    type MirrorOptions,
    type NodeOptions,
    type NodeSettings,
    type PrefixMemory,
    type PrefixMemoryOptions,
    type PrefixMemoryReport,
    type PutOptions,
    type Quantiles,
    type QuorumReport,
    type RangeOptions,
    type Ranking,
    type ReadEntry,
    type ReadOptions,
    type SalvageReport,
    type SampleReport,
    type Scan,
    type ScanOptions,
    type SlowLinkReport,
    type SnapshotMirror,
    type StatusReport,
    type Store,
    type StoreEntry,
    type SubscribeOptions,
    type Subscription,
    type SyncReport,
    string,
    type TokenOptions,
    type TopOptions,
    type TouchOptions,
    type TracedCall,
    type UpdateOptions,
    type Updater,
    type Version,
    type VoterCommands,
    type VotersOptions,
    type Watch,
    type WatchEvent,
    type WatchOptions,
    type WriteOptions,
    type Written,
  }
}

declare namespace clientEntry {
  export {
    type Ack,
    type AddOptions,
    type Admin,
    type AgreeOptions,
    type BatchAdd,
    type BatchDelete,
    type BatchOperation,
    type BatchOptions,
    type BatchPut,
    type BatchTouch,
    type BoundaryEvent,
    type BoundaryWatchOptions,
    bytes,
    type CallOptions,
    type CatchUpReport,
    type ChannelEvent,
    type Client,
    type Codec,
    type ConflictReport,
    type ConflictSide,
    type ConflictsOptions,
    type Connect,
    type ConnectOptions,
    type Counter,
    connect,
    type DecodeOptions,
    type DeleteOptions,
    type DeletePrefixOptions,
    type Elections,
    type ElementMirrorOptions,
    type ElementWatchOptions,
    type Entry,
    type ErrorCode,
    type EventReport,
    type GetOptions,
    HearsayError,
    type HistoryOptions,
    type HistoryReport,
    type JsonCodec,
    json,
    type KeyHistoryReport,
    type Lease,
    type LeaseHolder,
    type LeaseOptions,
    type LeaseToken,
    type LeaseVote,
    type LineStatus,
    type LiveEntry,
    type MemberReport,
    type MemberStatus,
    type MemoryReport,
    type MergedCollection,
    type MergedMap,
    type MergedSet,
    type MergedType,
    type Mirror,
    type MirrorOptions,
    type PrefixMemory,
    type PrefixMemoryOptions,
    type PrefixMemoryReport,
    type PutOptions,
    type Quantiles,
    type QuorumReport,
    type RangeOptions,
    type Ranking,
    type RawScanOptions,
    type ReadEntry,
    type ReadOptions,
    type SampleReport,
    type Scan,
    type ScanOptions,
    type Sketch,
    type SlowLinkReport,
    type SnapshotMirror,
    type StatusChange,
    type StatusReport,
    type Store,
    type StoreEntry,
    type SubscribeOptions,
    type Subscription,
    type SyncReport,
    string,
    type TokenOptions,
    type TokenSource,
    type Tombstone,
    type TopOptions,
    type TouchOptions,
    type TracedCall,
    type Traffic,
    type UpdateOptions,
    type Updater,
    type Version,
    type VoterCommands,
    type VotersOptions,
    type Watch,
    type WatchEvent,
    type WatchOptions,
    type WriteOptions,
    type Written,
  }
}

declare namespace offlineEntry {
  export { type Conflict, type OfflineMirror, type OfflineOptions, offline }
}

declare namespace levelEntry {
  export { HearsayLevel }
}

declare namespace keyvEntry {
  export { KeyvHearsay, type KeyvStorageEntry }
}

declare namespace rateLimitEntry {
  export { type ClientHits, RateLimitStore }
}

declare namespace sessionEntry {
  export { type SessionCallback, SessionStore, type SessionStoreOptions }
}

declare namespace socketIoEntry {
  export { createAdapter, type OutageOptions }
}

declare namespace yjsEntry {
  export { HearsayProvider, type ProviderEvents, type ProviderListener, type ProviderOptions, type ProviderStatus }
}

declare namespace msgpackEntry {
  export { msgpack }
}

declare namespace localEntry {
  export {
    type ConvergedOptions,
    type LocalCluster,
    type LocalClusterOptions,
    type LocalNodeOptions,
    startCluster,
    type TestCluster,
  }
}

declare namespace simEntry {
  export {
    type AddNodeOptions,
    addNode,
    type Cluster,
    type ConvergedOptions,
    drawPlan,
    FAULT_FAMILIES,
    type Fault,
    type FaultFamily,
    type FaultStep,
    killNode,
    type Operation,
    type Plan,
    type PlannedChange,
    parsePlan,
    planOf,
    planText,
    type RunResult,
    run,
    runPlan,
    SCENARIOS,
    type Scenario,
    type SimulatedCluster,
    type SimulateOptions,
    type SimulateResult,
    type Site,
    type Step,
    SWARM_DEFAULTS,
    type SwarmOptions,
    simulate,
    stopNode,
    type TestCluster,
    type ValueOperation,
    Violation,
  }
}

export type {
  clientEntry,
  keyvEntry,
  levelEntry,
  localEntry,
  msgpackEntry,
  nodeEntry,
  offlineEntry,
  rateLimitEntry,
  sessionEntry,
  simEntry,
  socketIoEntry,
  yjsEntry,
}
