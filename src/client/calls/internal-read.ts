/**
 * An internal option for a read whose failure would not reach the program, such as a probe of an adapter. The client
 * reports missing writes only once, so it must not choose such a read for that (see `session-guarantees.ts`).
 */

import type { CallOptions } from './call-options.ts'

/** A global symbol, because a bundle may contain several copies of this module. */
const IS_INTERNAL = Symbol.for('hearsay.internal-read')

/** For reads of one key. With these options they accept the state of a node that has failed to catch up. */
export function asInternalRead(options: CallOptions = {}): CallOptions {
  return Object.assign({ [IS_INTERNAL]: true }, options)
}

export function isInternalRead(options: CallOptions | undefined): boolean {
  return options !== undefined && IS_INTERNAL in options
}
