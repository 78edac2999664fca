/** The public types of commit abd0a28e, from `npm run release:keep`. `types.test.ts` compares them with the current ones. */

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

interface Counter {
  add(by?: number, options?: AddOptions): Promise<number>
  get(options?: ReadOptions): Promise<number>
  set(value: number, options?: AddOptions): Promise<void>
}

interface DecodeOptions {
  readonly onError?: ((error: HearsayError, key: string) => void) | undefined
}

interface DeleteOptions extends WriteOptions, AgreeOptions {
  readonly ifVersion?: Version | null | undefined
}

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
  readonly text: string
  readonly times: number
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
  on<Name extends EventName>(name: Name, listener: ProviderListener<Name>): ProviderListener<Name>
  on<Name extends EventName>(name: Name, listener: CallableFunction): CallableFunction
  once<Name extends EventName>(name: Name, listener: ProviderListener<Name>): void
  once<Name extends EventName>(name: Name, listener: CallableFunction): void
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

interface HistoryReport {
  readonly events: readonly EventReport[]
  readonly samples: readonly SampleReport[]
}

interface JsonCodec extends Codec<unknown> {
  decode<T>(bytes: Uint8Array): T
}

declare class KeyvHearsay {
  get capabilities(): undefined
  clear(): Promise<void>
  constructor(store: Pick<Store<unknown>, 'sub'>, { timeout }?: OutageOptions)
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
  readonly offsetMs: number | undefined
  readonly origin: string
  readonly roundTripMs: number | undefined
  readonly self: boolean
  readonly silentMs: number
  readonly status: MemberStatus
  readonly statusForMs: number
  readonly wireVersion: number | undefined
  readonly zone: string
}

type MemberStatus = 'alive' | 'dead' | 'left' | 'suspect'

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
}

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
  readonly conflictValues: boolean
  readonly connectionBytesMax?: number | undefined
  readonly dataDir: string | undefined
  readonly evictPrefixes: readonly string[]
  readonly faults: boolean
  readonly forgetAfterMs: number
  readonly fsync: FsyncMode
  readonly fsyncIntervalMs: number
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

type OriginId = string

interface OutageOptions {
  readonly timeout?: number | undefined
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
  readonly largest: readonly PrefixMemory[]
  readonly prefixCount: number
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
  constructor(store: Pick<Store<unknown>, 'sub'>, prefix?: string, { timeout }?: OutageOptions)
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

interface StatusChange {
  readonly error: HearsayError | undefined
  readonly node: string | undefined
  readonly status: LineStatus
}

interface StatusReport extends Partial<AccessReport> {
  readonly address: string
  readonly awaitedMembers?: readonly string[] | undefined
  readonly behindMembers?: readonly string[] | undefined
  readonly clock: 'ok' | 'ahead' | 'behind'
  readonly clockBehindOwnMs?: number | undefined
  readonly cluster: string
  readonly conflicts: number
  readonly counters: Readonly<Record<string, number>>
  readonly dataDir: string | undefined
  readonly disk: 'ok' | 'slow' | 'full' | 'failed'
  readonly fingerprint: string
  readonly floorMs: number | undefined
  readonly fsync: string
  readonly heapShare?: number | undefined
  readonly isMerging?: boolean
  readonly isVoting?: boolean
  readonly keys: number
  readonly leaseTokens?: readonly LeaseToken[]
  readonly leases?: readonly LeaseVote[]
  readonly linkPendingBytes: number
  readonly links: number
  readonly logPendingBytes: number
  readonly members: Readonly<Record<MemberStatus, number>>
  readonly memory?: MemoryReport | undefined
  readonly name: string
  readonly nowMs: number
  readonly offsetsMs: Readonly<Record<string, number>>
  readonly origin: string
  readonly outOfSync?: readonly string[]
  readonly parked: number
  readonly programVersion: string
  readonly quorum?: QuorumReport | undefined
  readonly recovery: { readonly bytes: number; readonly bytesAll: number } | undefined
  readonly refusal?: string | undefined
  readonly salvage: SalvageReport | undefined
  readonly slowLinks?: readonly SlowLinkReport[]
  readonly stableTimeAwaits: readonly string[]
  readonly stableTimeMs: number | undefined
  readonly stalenessMs: number | undefined
  readonly state: 'recovering' | 'joining' | 'running' | 'read-only' | 'stopped'
  readonly tombstones: number
  readonly tombstonesAwait: readonly string[]
  readonly unmetSeeds?: string | undefined
  readonly uptimeMs: number
  readonly voters?: readonly string[]
  readonly votersWanted?: readonly string[] | undefined
  readonly zone: string
}

interface Store<V = unknown> extends AsyncDisposable {
  batch(operations: readonly (BatchOperation<V> | BatchTouch)[], options?: BatchOptions): Promise<Written>
  close(): Promise<void>
  count(options?: string | (RangeOptions & CallOptions & Pick<ReadOptions, 'maxStaleness'>)): Promise<number>
  counter(key: string): Counter
  delete(key: string, options?: DeleteOptions): Promise<Written>
  deletePrefix(prefix: string, options?: WriteOptions): Promise<number>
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

interface SyncReport {
  readonly bytes: number
  readonly differed: number
  readonly peer: string
  readonly pulled: number
  readonly removed: number
  readonly taken: number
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

interface Traffic {
  readonly receivedBytes: number
  readonly sentBytes: number
}

interface UpdateOptions extends CallOptions {
  readonly ttl?: number | null | undefined
}

type Updater<V = unknown> = (value: V | undefined) => V | undefined | PromiseLike<V | undefined>

interface Version {
  readonly origin: OriginId
  readonly time: number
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
  readonly from?: string | undefined
  readonly key?: string | undefined
}

interface WriteOptions extends CallOptions {
  readonly ack?: Ack | undefined
}

interface Written extends Version {
  readonly acks: number
}

declare const bytes: Codec<Uint8Array>

declare const connect: Connect

declare function createAdapter(
  store: Pick<Store<unknown>, 'sub'>,
  options?: ClusterAdapterOptions & OutageOptions,
): (namespace: { readonly name: string }) => ClusterAdapter

declare function createNode<V = unknown>(options?: NodeOptions<V>): Promise<HearsayNode<V>>

declare const json: JsonCodec

declare const msgpack: JsonCodec

declare function offline<V>(client: Client<V>, options: OfflineOptions<V>): OfflineMirror<V>

declare const string: Codec<string>

declare namespace nodeEntry {
  export {
    type Ack,
    type AddOptions,
    type AgreeOptions,
    type BatchDelete,
    type BatchOperation,
    type BatchOptions,
    type BatchPut,
    type BatchTouch,
    type BoundaryEvent,
    type BoundaryWatchOptions,
    bytes,
    type CallOptions,
    type ChannelEvent,
    type Codec,
    type ConflictReport,
    type ConflictSide,
    type ConflictsOptions,
    type Counter,
    createNode,
    type DecodeOptions,
    type DeleteOptions,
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
    type BatchDelete,
    type BatchOperation,
    type BatchOptions,
    type BatchPut,
    type BatchTouch,
    type BoundaryEvent,
    type BoundaryWatchOptions,
    bytes,
    type CallOptions,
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

export type {
  clientEntry,
  keyvEntry,
  levelEntry,
  msgpackEntry,
  nodeEntry,
  offlineEntry,
  rateLimitEntry,
  sessionEntry,
  socketIoEntry,
  yjsEntry,
}
