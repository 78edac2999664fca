/**
 * The errors of hearsay. A code never changes once published; messages may. Errors from peers are never thrown to users
 * (see `PeerError` in the wire format).
 */

/** `docs/errors.md` has a heading for each code; a test compares them. */
export const ERROR_CODES = [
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
  'ERR_LEASE_STATES_FULL',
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
] as const

/** The codes of all errors. `docs/errors.md` says for each code what has happened and what to do. */
export type ErrorCode = (typeof ERROR_CODES)[number]

/** Why a command or a call fails. */
export interface Refusal {
  readonly code: ErrorCode
  readonly reason: string
  readonly maybeApplied?: true
}

const RETRYABLE: readonly ErrorCode[] = [
  'ERR_TIMEOUT',
  'ERR_LEASE_HELD',
  'ERR_NO_MAJORITY',
  'ERR_BEHIND',
  'ERR_TOO_STALE',
  'ERR_VIEW_LOST',
  'ERR_NOT_READY',
  'ERR_CLOCK_SKEW',
  'ERR_OVERLOADED',
  'ERR_DISK_FULL',
  'ERR_MEMORY_FULL',
  'ERR_UNREACHABLE',
  'ERR_WATCH_OVERFLOW',
]

/** The error that every failed call throws. Check its `code`, because messages may change. */
export class HearsayError extends Error {
  override readonly name = 'HearsayError'
  readonly code: ErrorCode
  /** Whether the same call may succeed later without any change by the caller. */
  readonly retryable: boolean
  /** Whether a write may have taken effect although the call failed. */
  readonly maybeApplied: boolean
  /** With `ERR_NOT_ACKNOWLEDGED`: the number of members that confirmed the write in time. */
  readonly acks: number | undefined

  constructor(
    code: ErrorCode,
    message: string,
    options: { maybeApplied?: boolean; cause?: unknown; acks?: number | undefined } = {},
  ) {
    super(message, options.cause === undefined ? {} : { cause: options.cause })
    this.code = code
    this.retryable = RETRYABLE.includes(code)
    this.maybeApplied = options.maybeApplied ?? false
    this.acks = options.acks
  }
}

/**
 * Stops the node when hearsay has broken one of its own rules. Never use it for faults of a caller, a peer or a disk.
 */
export function invariant(holds: boolean, rule: string): asserts holds {
  if (!holds) throw new HearsayError('ERR_INTERNAL', `invariant broken: ${rule}`)
}

export function invalidArgument(why: string): HearsayError {
  return new HearsayError('ERR_INVALID_ARGUMENT', why)
}
