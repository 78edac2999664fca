/** A source of leases: the host of a node in this process, or a node behind a connection. */

import type { Timers } from '../../core/ports.ts'
import type { StateRange } from '../../core/protocol/election-message.ts'
import type { LeaseStatePage } from '../../core/protocol/report.ts'
import type { LeaseHandle, LeaseListener } from '../../core/protocol/step.ts'
import type { CallOptions } from '../calls/call-options.ts'
import type { CallTarget } from '../calls/call-tracing.ts'
import type { InitialDelay } from '../calls/deadline.ts'

export interface LeaseSource extends InitialDelay, CallTarget {
  readonly timers: Timers
  /** Deadlines in events refer to `clock`. The listener is never called synchronously. */
  compete(name: string, leaseMs: number, tell: LeaseListener): LeaseHandle
  /** Resolves when the cluster has voters, selecting automatic ones if necessary. `name` is the lease that needs them. */
  requestVoters(name: string): Promise<unknown>
  /** Reads one page of the saved states. A source that ignores the options answers within a few seconds. */
  listStates(range: StateRange, options: CallOptions): Promise<LeaseStatePage>
  /** Waits briefly for the releases that have not reached a node yet. */
  untilReleased?(): Promise<void>
  /** Reports which node holds the lease. */
  watch(name: string, tell: LeaseListener): LeaseHandle
}
