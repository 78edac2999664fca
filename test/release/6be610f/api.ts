/**
 * The public types of commit 6be610f, without comments and private members. `../README.md` tells how they were made.
 * `types.test.ts` compares them with the current types.
 */

import { type AbstractDatabaseOptions, AbstractLevel } from 'abstract-level'

type OriginId = string
interface Version {
  readonly time: number
  readonly origin: OriginId
}
interface LiveEntry extends Version {
  readonly kind: 'live'
  readonly key: string
  readonly value: Uint8Array
  readonly prior: number
  readonly expiresAt: number | undefined
}
interface Tombstone extends Version {
  readonly kind: 'tombstone'
  readonly key: string
  readonly value: undefined
  readonly prior: number
  readonly expiresAt: number | undefined
}
type Entry = LiveEntry | Tombstone
type MemberStatus = 'alive' | 'suspect' | 'dead' | 'left'
interface MemberReport {
  readonly name: string
  readonly status: MemberStatus
  readonly statusForMs: number
  readonly incarnation: number
  readonly self: boolean
  readonly linked: boolean
  readonly wireVersion: number | undefined
  readonly address: string
  readonly zone: string
  readonly origin: string
  readonly silentMs: number
  readonly lastWriteMs: number | undefined
  readonly agrees: boolean
  readonly lowMs: number | undefined
  readonly lagEntries: number | undefined
  readonly lagMs: number | undefined
  readonly roundTripMs: number | undefined
  readonly offsetMs: number | undefined
}
interface SyncReport {
  readonly peer: string
  readonly pulled: number
  readonly differed: number
  readonly taken: number
  readonly removed: number
  readonly bytes: number
}
interface ConflictReport {
  readonly key: string
  readonly lost: ConflictSide
  readonly kept: ConflictSide
  readonly gapMs: number
  readonly foundMs: number
}
interface ConflictSide {
  readonly kind: 'live' | 'tombstone'
  readonly node: string
  readonly origin: string
  readonly time: number
  readonly writtenMs: number
  readonly size: number
  readonly value: string | undefined
}
interface SalvageReport {
  readonly entries: number
  readonly awaits: readonly string[]
}
interface StatusReport {
  readonly state: 'recovering' | 'joining' | 'running' | 'read-only' | 'stopped'
  readonly recovery:
    | {
        readonly bytes: number
        readonly bytesAll: number
      }
    | undefined
  readonly disk: 'ok' | 'slow' | 'full' | 'failed'
  readonly name: string
  readonly programVersion: string
  readonly cluster: string
  readonly origin: string
  readonly address: string
  readonly zone: string
  readonly dataDir: string | undefined
  readonly fsync: string
  readonly uptimeMs: number
  readonly nowMs: number
  readonly keys: number
  readonly tombstones: number
  readonly tombstonesAwait: readonly string[]
  readonly floorMs: number | undefined
  readonly parked: number
  readonly salvage: SalvageReport | undefined
  readonly conflicts: number
  readonly clock: 'ok' | 'ahead' | 'behind'
  readonly offsetsMs: Readonly<Record<string, number>>
  readonly fingerprint: string
  readonly stableTimeMs: number | undefined
  readonly stalenessMs: number | undefined
  readonly stableTimeAwaits: readonly string[]
  readonly members: Readonly<Record<MemberStatus, number>>
  readonly links: number
  readonly logPendingBytes: number
  readonly linkPendingBytes: number
  readonly counters: Readonly<Record<string, number>>
}
type Ack = number | 'majority' | 'all'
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
  'ERR_NOT_ACKNOWLEDGED',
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
  'ERR_WATCH_OVERFLOW',
  'ERR_INTERNAL',
]
type ErrorCode = (typeof ERROR_CODES)[number]
declare class HearsayError extends Error {
  readonly name = 'HearsayError'
  // A later version may add codes.
  readonly code: string
  readonly retryable: boolean
  readonly maybeApplied: boolean
  readonly acks: number | undefined
  constructor(
    code: ErrorCode,
    message: string,
    options?: {
      maybeApplied?: boolean
      cause?: unknown
      acks?: number
    },
  )
}
interface ClientSketchView {
  readonly count: number
  readonly sum: string
  readonly estimator: Uint8Array
}
interface CallOptions {
  readonly signal?: AbortSignal | undefined
  readonly timeout?: number | undefined
}
interface Logger {
  debug(fields: object, text: string): void
  info(fields: object, text: string): void
  warn(fields: object, text: string): void
  error(fields: object, text: string): void
}
type LineStatus = 'connecting' | 'open' | 'closed'
interface Traffic {
  readonly sentBytes: number
  readonly receivedBytes: number
}
interface RangeOptions {
  readonly prefix?: string | undefined
  readonly gt?: string | undefined
  readonly gte?: string | undefined
  readonly lt?: string | undefined
  readonly lte?: string | undefined
}
interface RawScanOptions extends RangeOptions, CallOptions {
  readonly tombstones?: boolean | undefined
  readonly values?: boolean | undefined
}
interface ConflictsOptions {
  readonly prefix?: string | undefined
  readonly limit?: number | undefined
}
interface Sketch {
  readonly cells: Uint8Array
  readonly view: ClientSketchView
}
interface Admin {
  status(options?: CallOptions): Promise<StatusReport>
  members(options?: CallOptions): Promise<readonly MemberReport[]>
  scanEntries(options?: RawScanOptions): AsyncIterableIterator<readonly Entry[]>
  conflicts(options?: ConflictsOptions & CallOptions): Promise<readonly ConflictReport[]>
  sync(peer?: string, options?: CallOptions): Promise<readonly SyncReport[]>
  forget(name: string, options?: CallOptions): Promise<void>
  resetClock(options?: CallOptions): Promise<void>
  leave(options?: CallOptions): Promise<void>
  sketch(cells: number, options?: CallOptions): Promise<Sketch>
  resolve(ks: readonly number[], options?: CallOptions): Promise<readonly Entry[]>
  backup(options?: CallOptions): AsyncIterableIterator<Uint8Array>
  fault(refuse: readonly string[], options?: CallOptions): Promise<void>
}
interface Codec<V> {
  readonly name: string
  encode(value: V): Uint8Array
  decode(bytes: Uint8Array): V
}
interface JsonCodec extends Codec<unknown> {
  decode<T>(bytes: Uint8Array): T
}
declare const json: JsonCodec
declare const string: Codec<string>
declare const bytes: Codec<Uint8Array>
interface StoreEntry<V> {
  readonly key: string
  readonly value: V
  readonly version: Version
  readonly expiresAt?: number
}
interface ReadEntry<V> extends StoreEntry<V> {
  readonly stalenessMs: number | undefined
}
interface ReadOptions extends CallOptions {
  readonly after?: Version | readonly Version[] | undefined
  readonly maxStaleness?: number | undefined
}
interface WriteOptions extends CallOptions {
  readonly ack?: Ack | undefined
}
interface DeleteOptions extends WriteOptions {
  readonly ifVersion?: Version | null | undefined
}
interface PutOptions extends DeleteOptions {
  readonly ttl?: number | undefined
}
interface BatchPut<V> extends Pick<PutOptions, 'ttl' | 'ifVersion'> {
  readonly type: 'put'
  readonly key: string
  readonly value: V
}
interface BatchDelete extends Pick<DeleteOptions, 'ifVersion'> {
  readonly type: 'del'
  readonly key: string
}
type BatchOperation<V> = BatchPut<V> | BatchDelete
interface Written extends Version {
  readonly acks: number
}
interface ScanOptions extends RangeOptions, CallOptions {
  readonly reverse?: boolean | undefined
  readonly limit?: number | undefined
}
interface WatchOptions extends RangeOptions, CallOptions {
  readonly key?: string | undefined
  readonly from?: string | undefined
}
type WatchEvent<V> =
  | {
      readonly type: 'put'
      readonly key: string
      readonly value: V
      readonly version: Version
      readonly expiresAt?: number
      readonly cursor: string
    }
  | {
      readonly type: 'delete'
      readonly key: string
      readonly version: Version
      readonly cause: 'delete' | 'expire'
      readonly cursor: string
    }
  | {
      readonly type: 'ready'
    }
  | {
      readonly type: 'reset'
    }
interface Watch<V> extends AsyncIterableIterator<WatchEvent<V>>, AsyncDisposable {
  readonly cursor: string
  return(): Promise<IteratorResult<WatchEvent<V>>>
  [Symbol.asyncIterator](): Watch<V>
}
interface Store<V> extends AsyncDisposable {
  get(key: string, options?: ReadOptions): Promise<V | undefined>
  getEntry(key: string, options?: ReadOptions): Promise<ReadEntry<V> | undefined>
  getMany(keys: readonly string[], options?: ReadOptions): Promise<(V | undefined)[]>
  has(key: string, options?: ReadOptions): Promise<boolean>
  put(key: string, value: V, options?: PutOptions): Promise<Written>
  delete(key: string, options?: DeleteOptions): Promise<Written>
  batch(operations: readonly BatchOperation<V>[], options?: WriteOptions): Promise<Written>
  scan(options?: ScanOptions): AsyncIterableIterator<StoreEntry<V>>
  keys(options?: ScanOptions): AsyncIterableIterator<string>
  count(options?: RangeOptions & CallOptions): Promise<number>
  watch(options?: WatchOptions): Watch<V>
  sub<W extends V = V>(prefix: string): Store<W>
  sub<W>(prefix: string, codec: Codec<W>): Store<W>
  close(): Promise<void>
}
interface EmbeddedAdmin {
  status(): StatusReport
  members(): readonly MemberReport[]
  conflicts(options?: ConflictsOptions): readonly ConflictReport[]
  sync(peer?: string): Promise<readonly SyncReport[]>
  forget(name: string): Promise<void>
  resetClock(): Promise<void>
  leave(): Promise<void>
  backup(): AsyncIterableIterator<Uint8Array>
}
type LogLevel = 'debug' | 'info' | 'warn' | 'error' | 'silent'
type FsyncMode = 'always' | 'interval' | 'never'
interface NodeSettings {
  readonly name: string
  readonly cluster: string
  readonly dataDir: string | undefined
  readonly listen: string
  readonly advertise: string | undefined
  readonly seeds: readonly string[]
  readonly zone: string | undefined
  readonly fsync: FsyncMode
  readonly fsyncIntervalMs: number
  readonly segmentBytesMax: number
  readonly valueBytesMax: number
  readonly maxClockSkewMs: number
  readonly probeTimeoutMs: number
  readonly suspicionMs: number
  readonly forgetAfterMs: number
  readonly pushDelayMs: number
  readonly joinTimeoutMs: number
  readonly conflictValues: boolean
  readonly faults: boolean
  readonly logLevel: LogLevel
  readonly logFormat: 'text' | 'json'
}
type NodeOptions<V> = { readonly [K in keyof NodeSettings]?: NodeSettings[K] } & {
  readonly codec?: Codec<V>
  readonly logger?: Logger
  readonly onFatal?: (error: HearsayError) => void
  readonly onLeft?: () => void
}
interface HearsayNode<V> extends Store<V>, EmbeddedAdmin {
  readonly name: string
  readonly url: string
}
declare function createNode<V = unknown>(options?: NodeOptions<V>): Promise<HearsayNode<V>>
declare namespace node {
  export {
    type Ack,
    type BatchDelete,
    type BatchOperation,
    type BatchPut,
    bytes,
    type CallOptions,
    type Codec,
    type ConflictReport,
    type ConflictSide,
    type ConflictsOptions,
    createNode,
    type DeleteOptions,
    type ErrorCode,
    type FsyncMode,
    HearsayError,
    type HearsayNode,
    type JsonCodec,
    json,
    type Logger,
    type LogLevel,
    type MemberReport,
    type MemberStatus,
    type NodeOptions,
    type NodeSettings,
    type PutOptions,
    type RangeOptions,
    type ReadEntry,
    type ReadOptions,
    type SalvageReport,
    type ScanOptions,
    type StatusReport,
    type Store,
    type StoreEntry,
    type SyncReport,
    string,
    type Version,
    type Watch,
    type WatchEvent,
    type WatchOptions,
    type WriteOptions,
    type Written,
  }
}
interface StatusChange {
  readonly status: LineStatus
  readonly node: string | undefined
  readonly error: HearsayError | undefined
}
interface ConnectOptions<V> {
  readonly codec?: Codec<V> | undefined
  readonly cluster?: string | undefined
  readonly timeout?: number | undefined
  readonly queueMax?: number | undefined
  readonly failFast?: boolean | undefined
  readonly discover?: boolean | undefined
  readonly onStatus?: ((change: StatusChange) => void) | undefined
}
interface Client<V> extends Store<V> {
  readonly status: LineStatus
  readonly pending: number
  readonly node: string | undefined
  readonly traffic: Traffic
  readonly admin: Admin
}
type Connect = <V = unknown>(urls: string | readonly string[], options?: ConnectOptions<V>) => Client<V>
declare const connect: Connect
declare namespace client {
  export {
    type Ack,
    type Admin,
    type BatchDelete,
    type BatchOperation,
    type BatchPut,
    bytes,
    type CallOptions,
    type Client,
    type Codec,
    type ConflictReport,
    type ConflictSide,
    type ConflictsOptions,
    type Connect,
    type ConnectOptions,
    connect,
    type DeleteOptions,
    type Entry,
    type ErrorCode,
    HearsayError,
    type JsonCodec,
    json,
    type LineStatus,
    type LiveEntry,
    type MemberReport,
    type MemberStatus,
    type PutOptions,
    type RangeOptions,
    type RawScanOptions,
    type ReadEntry,
    type ReadOptions,
    type ScanOptions,
    type Sketch,
    type StatusChange,
    type StatusReport,
    type Store,
    type StoreEntry,
    type SyncReport,
    string,
    type Tombstone,
    type Traffic,
    type Version,
    type Watch,
    type WatchEvent,
    type WatchOptions,
    type WriteOptions,
    type Written,
  }
}
type Stored = string | Uint8Array
declare namespace level {
  export { HearsayLevel }
}
declare class HearsayLevel<K = string, V = string> extends AbstractLevel<Stored, K, V> {
  constructor(store: Pick<Store<unknown>, 'sub'>, options?: AbstractDatabaseOptions<K, V>)
}
declare namespace keyv {
  export { KeyvHearsay }
}
declare class KeyvHearsay {
  namespace?: string
  readonly opts: {
    readonly dialect: string
    readonly url: string
  }
  constructor(store: Pick<Store<unknown>, 'sub'>)
  get(key: string): Promise<string | undefined>
  getMany(keys: string[]): Promise<(string | undefined)[]>
  set(key: string, value: string, ttl?: number): Promise<boolean>
  delete(key: string): Promise<boolean>
  deleteMany(keys: string[]): Promise<boolean>
  has(key: string): Promise<boolean>
  hasMany(keys: string[]): Promise<boolean[]>
  clear(): Promise<void>
  iterator(namespace?: string): AsyncGenerator<[string, string], void>
  on(): this
  disconnect(): Promise<void>
}

export { client, keyv, level, node }
