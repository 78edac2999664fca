/** `WAIT`: waits until the writes that this node has are durable, and therefore visible, on the given number of other nodes. */

import { type Ledger, OVERDUE_WRITE_BYTES } from '../../budget/ledger.ts'
import { HearsayError } from '../../core/errors.ts'
import { WAIT_MS_MAX } from '../../core/model/write-request.ts'
import type { WriteDone } from '../../host/host-api.ts'
import { integerAt } from '../arguments.ts'
import type { Reply } from '../reply-writer.ts'
import type { Args } from '../request-parser.ts'
import { RespError } from '../resp-error.ts'
import type { RespSession } from '../resp-session.ts'

export function waitForNodes(session: RespSession, args: Args): void {
  const { api, budget } = session.shared
  const [count, timeoutMs] = [integerAt(args, 1), integerAt(args, 2)]
  if (timeoutMs < 0) throw new RespError('ERR timeout is negative')
  if (count > 0 && !budget.ledger.hasRoomForOverdueWrites)
    throw new RespError('ERR too many calls are waiting for other nodes')
  const wait = new Wait(budget.ledger, session)
  const withinMs = count <= 0 ? 0 : timeoutMs || WAIT_MS_MAX
  // `ack` includes this node, whereas `WAIT` counts only the others.
  api.write([], wait.answer, { ack: Math.max(1, count) + 1, withinMs })
}

/** A pending `WAIT`. The host may retain it for `WAIT_MS_MAX`, so it drops its reference to the session on disconnect. */
class Wait {
  readonly #ledger: Ledger
  #client: { readonly session: RespSession; end(reply: Reply): void } | undefined

  constructor(ledger: Ledger, session: RespSession) {
    this.#ledger = ledger
    this.#client = { session, end: session.block() }
    session.closeListeners.add(this.#abandon)
  }

  readonly answer: WriteDone = (error, written) => {
    if (this.#client === undefined) this.#ledger.overdueBytes -= OVERDUE_WRITE_BYTES
    this.#end((writer) => {
      // The host takes the call for a write that may have been applied, but it changes nothing.
      if (error !== undefined) throw new HearsayError(error.code, error.message, { cause: error })
      writer.integer(Math.max(0, (written?.acks ?? 1) - 1))
    })
  }

  readonly #abandon = (): void => {
    this.#ledger.overdueBytes += OVERDUE_WRITE_BYTES
    this.#end(() => {})
  }

  #end(reply: Reply): void {
    const client = this.#client
    this.#client = undefined
    client?.session.closeListeners.delete(this.#abandon)
    client?.end(reply)
  }
}
