/** The parts that all Redis clients of a node share. */

import type { RepeatedWarnings } from '../access/repeated-warnings.ts'
import type { ConnectionBudget } from '../budget/connection-budget.ts'
import type { Clock, Logger, Timers } from '../core/ports.ts'
import type { HostApi } from '../host/host-api.ts'
import type { DatabaseSizes } from './database-sizes.ts'
import type { PortCounts } from './port-counts.ts'
import type { Channels } from './pubsub/channels.ts'
import type { ClusterSubscribers } from './pubsub/cluster-subscribers.ts'
import type { KeyNotices } from './pubsub/key-notices.ts'
import type { ScanCursors } from './scan-cursors.ts'

export interface RespOptions {
  /** Clients see only the keys under this prefix, with the prefix removed. */
  readonly prefix: string
  /** All users of the keys talk to this node, so its commands need to be atomic among its own clients only. */
  readonly allowsLocal: boolean
  /** Allows `FLUSHDB` and `FLUSHALL`. */
  readonly allowsFlush: boolean
  readonly clientsMax: number
  /** The version of hearsay. */
  readonly version: string
  /** The operating system. */
  readonly system: string
  readonly architectureBits: 32 | 64
  readonly processId: number
  /** The SHA-1 of a script, in hexadecimal digits. */
  sha1Of(text: Uint8Array): string
  /** The resident memory of the process, and the processor time that it has used. */
  usage(): { readonly residentBytes: number; readonly userSeconds: number; readonly systemSeconds: number }
}

export interface RespShared {
  readonly api: HostApi
  readonly options: RespOptions
  readonly clock: Clock
  readonly timers: Timers
  readonly logger: Logger
  readonly warnings: RepeatedWarnings
  readonly cursors: ScanCursors
  readonly channels: Channels
  readonly subscribers: ClusterSubscribers
  /** Maps the SHA-1 of a script as a client sent it to the SHA-1 of its normalized text. */
  readonly spellings: Map<string, string>
  /** The SHA-1 of each unknown script that has had its own warning. */
  readonly unknownScripts: Set<string>
  readonly notices: KeyNotices
  readonly counts: PortCounts
  readonly sizes: DatabaseSizes
  /** When the port began to serve, monotonic ms. */
  readonly startedMs: number
  readonly budget: ConnectionBudget
}

export interface RespLink {
  /** For logs. */
  readonly remote: string
  send(bytes: Uint8Array): void
  /** Closes the connection after the bytes that are queued. */
  end(): void
  /** Closes the connection immediately. */
  cut(): void
}
