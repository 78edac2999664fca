/** The options of a replica. `../replica-options.ts` has their defaults. */

import type { Rng } from '../model/rng.ts'

export interface ReplicaOptions {
  readonly name: string
  /** Seeds the hash of keys, so only nodes of one cluster can compare sketches. */
  readonly cluster: string
  /** The address at which peers can dial this node; empty if they cannot. */
  readonly address: string
  /** The node's location, such as a region or a rack. Links, digests and gossip prefer peers of the same zone. */
  readonly zone: string
  readonly rng: Rng
  /**
   * Whether this node has seeds. With seeds it knows no stable time until it has met a member; without them its own
   * counts.
   */
  readonly hasSeeds: boolean
  /** Whether this node lists its own address as a seed. `hasSeeds` does not count that one. */
  readonly isOwnSeed?: boolean
  /** No earlier process had this address, as with a random port, so no former peer dials it. */
  readonly isAddressNew?: boolean
  /** The option `voters`. With it, calls wait for voters without a limit. */
  readonly voters?: readonly string[] | undefined
  /** Whether this node keeps nothing on disk. */
  readonly isVolatile?: boolean
  /** The clock follows no timestamp that is further ahead of the machine's clock, ms. */
  readonly maxClockSkewMs: number
  /** A member has this long to answer a probe, ms; longer while the local health is poor. */
  readonly probeTimeoutMs: number
  /** From suspicion to death when several members agree, ms. */
  readonly suspicionMs: number
  /** The same when the member's address refuses connections, ms. */
  readonly refusedMs: number
  /** A member silent for this long is forgotten for good, ms; 0: never. */
  readonly forgetAfterMs: number
  /** The memory for entries at which clients can add no more data, bytes; 0: no limit. The smallest of all members counts. */
  readonly memoryBytesMax: number
  /** The memory at which the node takes no more values from peers either, since the process would be killed; 0: none. */
  readonly memoryCeilingBytes: number
  /** The least value to which an upgraded node raises a default limit that is too small, bytes; 0: the limit is no default. */
  readonly raisedLimitBytesMin: number
  /** The budget for garbage that waits for lagging members, bytes; 0: no limit; `undefined`: a quarter of the memory limit. */
  readonly backlogBytesMax: number | undefined
  /** Above that budget, the node keeps garbage only for this long, ms. */
  readonly backlogKeepMs: number
  /** A member may have received writes for this long after this node last heard it, ms. */
  readonly backlogSlackMs: number
  /** Near the memory limit, the node deletes the oldest keys with these prefixes. */
  readonly evictPrefixes: readonly string[]
  /** Automatic voters wait this long before a change that is not urgent, as when a voter with a disk is away, ms. */
  readonly voterPatienceMs: number
  /** A voter assumes that its disk has never gone back in time. */
  readonly trustDisk: boolean
  /** A joining node that finds no source for this long begins alone, ms. */
  readonly joinTimeoutMs: number
  /** A node that began alone counts as ready after this time, also without a member, ms. */
  readonly readyAloneAfterMs: number
  /** Whether the list of lost updates keeps small values. */
  readonly conflictValues: boolean
  /** The most entries of a pull, tombstones or expiring entries that one step handles. */
  readonly sliceEntriesMax: number
  /** The mean time between two visits of the merged values, which keep them small and correct their expiries, ms. */
  readonly valueVisitMs: number
  /** Shards of ended runs that a counter may have before a visit compacts them. */
  readonly endedShardsMax: number
  /** A merged value with more elements and shards is large: markers delete it and tell its expiry. */
  readonly smallValueEntriesMax: number
  /** A voter remembers the latest timestamp range of at least this many keys, and of at most twice as many. */
  readonly grantedRangesKept: number
  /** The shortest time between two pushes of this node's writes, ms; 0: only the rule `gather` delays a push. */
  readonly pushDelayMs: number
  /** A push ends with the call that passes this many bytes. */
  readonly pushBytesMax: number
  /** A piece of a pull, or an answer in a reconciliation, ends at the entry that passes this many bytes. */
  readonly pieceBytesMax: number
  /** Pieces, or batches of key hashes, in flight at first. After half this many pieces the next request goes out. */
  readonly pieceWindow: number
  /** The size to which that window may grow on a link with a long round trip. */
  readonly pieceWindowMax: number
  /** A responder drops a snapshot without a request for this long, ms. */
  readonly snapshotTimeoutMs: number
  /** Without an answer for this long a requester repeats its request, ms. */
  readonly exchangeTimeoutMs: number
  /** After this many repetitions the exchange ends without an effect. */
  readonly exchangeRetriesMax: number
}
