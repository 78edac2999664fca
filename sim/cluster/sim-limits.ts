/**
 * The two sets of limits of a simulated cluster. Plans and scenarios use the small ones, so that even short runs
 * exercise multiple pieces, windows and slices, and full queues. Programs under `simulate` meet those of real nodes.
 */

import { REPLICA_DEFAULTS } from '../../src/core/replica-options.ts'
import { HOST_DEFAULTS, type HostLimits } from '../../src/host/host-options.ts'
import { LINK_DEFAULTS, type LinkLimits } from '../../src/host/links/peer-links.ts'
import { FRAME_BYTES_MAX } from '../../src/wire/encoding/limits.ts'
import { NETWORK_DEFAULTS, type NetworkLimits } from '../network/traffic.ts'

export interface SimLimits {
  readonly replica: typeof REPLICA_DEFAULTS
  readonly links: LinkLimits
  readonly network: NetworkLimits
  host(pieceBytesMax?: number): HostLimits
  readonly segmentBytesMax: number
  readonly fsyncIntervalMs: number
  /** The longest frame of a client. */
  readonly frameBytesMax: number
  /** A node checks the length of a queue before it adds an item, so a queue can exceed its limit by this much. */
  readonly itemBytesMax: number
}

const SMALL_PIECE_BYTES = 512

export const SMALL_LIMITS: SimLimits = {
  replica: {
    ...REPLICA_DEFAULTS,
    pieceBytesMax: SMALL_PIECE_BYTES,
    pieceWindow: 3,
    pieceWindowMax: 5,
    pushBytesMax: 256,
    sliceEntriesMax: 16,
    valueVisitMs: 1_000,
    endedShardsMax: 0,
    grantedRangesKept: 3,
    leaseNamesMax: 100,
    savedStatesMax: 120,
    voterPatienceMs: 1_500,
  },
  links: { ...LINK_DEFAULTS, pushQueueBytesMax: 4 * 1024, linkQueueBytesMax: 16 * 1024 },
  network: NETWORK_DEFAULTS,
  // A node drops pieces while too many log writes are pending, so that limit must grow with the size of a piece.
  host: (pieceBytesMax = SMALL_PIECE_BYTES) => ({
    ...HOST_DEFAULTS,
    logPendingBytesMax: 16 * pieceBytesMax,
    tickMs: 200,
  }),
  segmentBytesMax: 4 * 1024,
  fsyncIntervalMs: 500,
  frameBytesMax: 1024 * 1024,
  itemBytesMax: 8 * 1024,
}

export const REAL_LIMITS: SimLimits = {
  replica: REPLICA_DEFAULTS,
  links: LINK_DEFAULTS,
  network: {
    highWaterBytes: 256 * 1024,
    lowWaterBytes: 64 * 1024,
    queueBytesMax: LINK_DEFAULTS.linkQueueBytesMax + FRAME_BYTES_MAX,
    heldBytesMax: LINK_DEFAULTS.linkQueueBytesMax,
  },
  host: () => HOST_DEFAULTS,
  // Smaller than on a real node, because simulated disks are in memory. No call can observe this size.
  segmentBytesMax: 1024 * 1024,
  fsyncIntervalMs: 1_000,
  frameBytesMax: FRAME_BYTES_MAX,
  itemBytesMax: FRAME_BYTES_MAX,
}
