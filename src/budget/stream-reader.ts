/** A client that receives a scan or a watch as one long answer. The source prepares only as much as the budget allows. */

import type { ConnectionAccount } from './connection-account.ts'

export interface StreamReader {
  readonly account: ConnectionAccount
  /** Keys and values that the source has handed over and that are not written yet. The source keeps it up to date. */
  preparedBytes: number
  /** Set by the source, and called when the account may allow more. */
  onRoom: (() => void) | undefined
  /** Set by the source, and called when a piece of the answer has been written. */
  onWritten: (() => void) | undefined
}
