/** The exports that `hearsay` and `hearsay/client` share: the store, its codecs, errors and reports. */

export { type ErrorCode, HearsayError } from '../core/errors.ts'
export type { Version } from '../core/model/entry.ts'
export type { Ack } from '../core/model/write-request.ts'
export type { MemberStatus } from '../core/protocol/message.ts'
export type {
  CatchUpReport,
  ConflictReport,
  ConflictSide,
  EventReport,
  HistoryReport,
  KeyHistoryReport,
  LeaseNameReport,
  LeaseToken,
  LeaseVote,
  MemberReport,
  MemoryReport,
  PrefixMemory,
  PrefixMemoryReport,
  Quantiles,
  QuorumReport,
  SampleReport,
  SavedLeaseState,
  SlowLinkReport,
  StatusReport,
  SyncReport,
} from '../core/protocol/report.ts'
export type { ConflictsOptions, HistoryOptions, PrefixMemoryOptions } from './admin.ts'
export type { CallOptions } from './calls/call-options.ts'
export type { TracedCall } from './calls/call-tracing.ts'
export type { DisposableIterator } from './calls/disposable-iterator.ts'
export type { TemporalDuration } from './calls/durations.ts'
export type { Flexible } from './calls/flexible.ts'
export type { RangeOptions } from './calls/range-options.ts'
export type { Unsubscribe } from './calls/unsubscribe.ts'
export { bytes, type Codec, type JsonCodec, json, string } from './codecs/codec.ts'
export { type StandardSchema, withSchema } from './codecs/schema-codec.ts'
export type { DecodeOptions } from './codecs/value-decoder.ts'
export type { Elections, Lease, LeaseHolder, LeaseOptions, LeaseStatesOptions } from './leases/lease.ts'
export {
  type HistoryGap,
  type KeyHistory,
  type KeyRevision,
  type ReadHistoryOptions,
  type RecordedValue,
  readHistory,
} from './read-history.ts'
export type { Revocation } from './revoke.ts'
export type {
  AddOptions,
  AgreeOptions,
  BatchAdd,
  BatchCheck,
  BatchDelete,
  BatchOperation,
  BatchOptions,
  BatchPut,
  BatchTouch,
  BoundaryEvent,
  BoundaryWatchOptions,
  ChannelEvent,
  Counter,
  DeleteOptions,
  DeletePrefixOptions,
  ElementMirrorOptions,
  ElementWatchOptions,
  GetOptions,
  HearsayMirror,
  JointUpdater,
  MergedCollection,
  MergedMap,
  MergedSet,
  Mirror,
  MirrorOptions,
  PortableOperation,
  PutOptions,
  Ranking,
  ReadEntry,
  ReadOptions,
  Scan,
  ScanOptions,
  SnapshotMirror,
  Store,
  StoreEntry,
  SubscribeOptions,
  Subscription,
  TokenOptions,
  TopOptions,
  TouchOptions,
  UpdateOptions,
  Updater,
  Watch,
  WatchEvent,
  WatchOptions,
  WriteOptions,
  Written,
} from './store/store.ts'
export { formatVersion, parseVersion, timeOfVersion } from './versions.ts'
export type { VoterCommands, VotersOptions } from './voters.ts'
