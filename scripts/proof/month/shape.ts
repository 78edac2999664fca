/** A shape is a kind of cluster, set up as the manual says, together with the events that it must endure. */

import type { WriteOptions } from '../../../src/client/index.ts'
import type { Say } from '../../support/part.ts'
import type { RedisCaller } from '../upgrade/lock-workload.ts'
import type { Caller, Workload } from '../upgrade/workload.ts'
import type { BoundEvent } from './event.ts'

/** A new disk loses the writes that no other node has. */
export const TWO_COPIES: WriteOptions = { ack: 2 }

export interface Shape {
  readonly secret?: string
  /** The options of a write that must survive every event. */
  readonly durable: WriteOptions
  /** Each stays at the node of one machine. */
  readonly callers: readonly (Caller & RedisCaller)[]
  readonly failoverClients: readonly Caller[]
  /** These happen once, at the beginning. */
  readonly firstEvents: readonly BoundEvent[]
  readonly everydayEvents: readonly BoundEvent[]
  /** Starts the workloads that not every shape has. */
  startWorkloads(): readonly Workload[]
  /** Resolves when the running nodes have found each other after an event. */
  untilComplete(): Promise<void>
  /** Resolves when the node of each running caller has the writes that any of them has made so far. */
  untilReplicated(): Promise<void>
  /** Checks that members and tombstones are bounded. Afterwards all members run, and none is replaced. */
  finish(say: Say): Promise<void>
  runningUrls(): readonly string[]
  /** By the names of the nodes or their processes. */
  logs(): ReadonlyMap<string, string>
}
