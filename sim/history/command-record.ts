/** An operator command to a node, with its answer. */

import type { HearsayError } from '../../src/core/errors.ts'
import type { SyncReport } from '../../src/core/protocol/report.ts'

/** `write` is not an operator command, but the final write that every node must accept at the end of a run. */
type CommandKind = 'sync' | 'resetClock' | 'leave' | 'write'

export interface CommandRecord {
  readonly kind: CommandKind
  readonly node: string
  /** The peer to compare with, for `sync`. */
  readonly peer?: string
  /** The process that received the command, counted as in `SimNode.starts`. */
  readonly start: number
  /** Time on the node's own monotonic clock, ms. */
  readonly askedMs: number
  /** The error, if the node refused the command. */
  error?: HearsayError
  /** The result of a successful `sync`. */
  report?: SyncReport
}
