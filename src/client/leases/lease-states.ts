/** Lists and deletes the saved states of leases. Like any other change of a state, a delete needs the lease. */

import { TOMBSTONE } from '../../core/election/base/deleted-state.ts'
import { invalidArgument } from '../../core/errors.ts'
import { fitsUtf8, KEY_BYTES_MAX } from '../../core/model/key.ts'
import type { SavedLeaseState } from '../../core/protocol/report.ts'
import { abortedError, onAbort, TIMEOUT_MS_DEFAULT, timeoutError } from '../calls/call-options.ts'
import { Deadline } from '../calls/deadline.ts'
import type { HeldLease } from './held-lease.ts'
import type { LeaseStatesOptions } from './lease.ts'
import type { LeaseSource } from './lease-source.ts'

export async function listStates(source: LeaseSource, options: LeaseStatesOptions = {}): Promise<SavedLeaseState[]> {
  const { prefix = '', signal, timeout = TIMEOUT_MS_DEFAULT } = options
  if (typeof prefix !== 'string' || !fitsUtf8(prefix, KEY_BYTES_MAX))
    throw invalidArgument(`prefix must be text of at most ${KEY_BYTES_MAX} bytes`)
  const deadline = new Deadline(source, timeout)
  const { promise: interrupted, reject } = Promise.withResolvers<never>()
  const cancelTimer = deadline.watch(source.timers, () => reject(timeoutError(timeout, false)))
  const cancelAbort = onAbort(signal, (aborted) => reject(abortedError(aborted, false)))
  const states: SavedLeaseState[] = []
  let after: string | undefined = ''
  try {
    while (after !== undefined) {
      const listed = source.listStates({ prefix, after }, { signal, timeout: deadline.unusedTimeoutMs })
      const page: Awaited<typeof listed> = await Promise.race([listed, interrupted])
      states.push(...page.states)
      after = page.last
    }
    return states
  } finally {
    cancelTimer()
    cancelAbort()
  }
}

/** Saves a tombstone even if the lease has no state, since an unconfirmed save could otherwise turn up later. */
export async function deleteState(lease: HeldLease<unknown>): Promise<boolean> {
  try {
    const { hasState } = lease
    await lease.saveBytes(() => TOMBSTONE)
    return hasState
  } finally {
    await lease.release()
  }
}
