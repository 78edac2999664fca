/**
 * The agreed reads of one session. The voters answer many reads in the same turn, so a result may find no room in the
 * connection budget. It then waits as a version without its value, which is read from the store later. If the key has
 * changed by then, the voters are asked again, because the newer value may not be agreed yet.
 */

import type { ConnectionAccount } from '../budget/connection-account.ts'
import { HearsayError } from '../core/errors.ts'
import type { Entry, Version } from '../core/model/entry.ts'
import type { HostApi, OperationDone } from '../host/host-api.ts'
import type { Request } from '../wire/client/messages.ts'

/** The maximum number of pending agreed reads per session. Further ones fail with `ERR_OVERLOADED`. */
const AGREED_READS_MAX = 1_024
/** How often the voters are asked for one read. Without a limit, a read of a busy key might never end. */
const ATTEMPTS_MAX = 3
/** The memory of a waiting result, without its key. */
const RESULT_BYTES = 256

type AgreedRead = Extract<Request, { kind: 'getAgreed' }>

interface WaitingResult extends Version {
  readonly valueBytes: number
  readonly attempt: number
}

interface AgreedReadsOptions {
  readonly api: Pick<HostApi, 'readAgreed' | 'reads'>
  readonly account: Pick<ConnectionAccount, 'mayReply' | 'update'>
  /** Whether the client can move its agreed calls to another node. */
  canMove(): boolean
  answer(request: AgreedRead, entry: Entry | undefined): void
  fail(id: number, error: HearsayError): void
}

export class AgreedReads {
  /** The memory of the waiting results. */
  bytes = 0
  readonly #options: AgreedReadsOptions
  readonly #waiting = new Map<AgreedRead, WaitingResult>()
  #askedCount = 0

  constructor(options: AgreedReadsOptions) {
    this.#options = options
  }

  begin(request: AgreedRead): void {
    if (this.#askedCount + this.#waiting.size >= AGREED_READS_MAX)
      throw new HearsayError('ERR_OVERLOADED', `more than ${AGREED_READS_MAX} agreed reads of this client wait`)
    this.#askVoters(request, 1)
  }

  /** The client can receive again. */
  resume(): void {
    const { api, account, answer, fail } = this.#options
    for (const [request, { time, origin, valueBytes, attempt }] of this.#waiting) {
      if (!account.mayReply(valueBytes)) return
      this.#waiting.delete(request)
      this.bytes -= waitingBytesOf(request)
      const entry = api.reads.borrow(request.key)
      const isUnchanged = entry?.kind === 'live' && entry.time === time && entry.origin === origin
      if (isUnchanged) answer(request, entry)
      else if (attempt < ATTEMPTS_MAX) this.#askVoters(request, attempt + 1)
      else
        fail(request.id, new HearsayError('ERR_OVERLOADED', 'the key kept changing while its reply waited for memory'))
    }
  }

  #askVoters(request: AgreedRead, attempt: number): void {
    const { api, canMove, fail } = this.#options
    const done: OperationDone<Entry> = (error, entry) => {
      this.#askedCount--
      if (error === undefined) this.#deliver(request, entry, attempt)
      else fail(request.id, error)
    }
    this.#askedCount++
    api.readAgreed(request.key, request.withinMs, done, canMove())
  }

  #deliver(request: AgreedRead, entry: Entry | undefined, attempt: number): void {
    const { account, answer } = this.#options
    const hasValue = request.wantValue && entry?.kind === 'live'
    if (!hasValue || account.mayReply(entry.value.length)) {
      answer(request, entry)
      return
    }
    this.#waiting.set(request, { time: entry.time, origin: entry.origin, valueBytes: entry.value.length, attempt })
    this.bytes += waitingBytesOf(request)
    account.update()
  }
}

function waitingBytesOf({ key }: AgreedRead): number {
  return RESULT_BYTES + 2 * key.length
}
