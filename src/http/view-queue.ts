/**
 * Bounds the reports that a node gathers from all members at one time. Otherwise a crowd of clients would fill its memory, and
 * the members would miss their deadline and appear unreachable.
 *
 * Equal requests share one gathering, but never one that has already begun, so no response is older than its request. Gatherings
 * reserve nothing in the connection budget, because the node's reply to its own query needs room there.
 */

import type { ConnectionAccount } from '../budget/connection-account.ts'
import { HearsayError } from '../core/errors.ts'

/** How much the running gatherings may expect from each member. A larger gathering runs alone. */
export const MEMBER_BYTES_MAX: number = 2 * 1024 * 1024

export interface Gathering {
  /** Gatherings with the same id have the same result. */
  readonly id: string
  /** The expected size of one member's report. */
  readonly memberBytes: number
  json(): Promise<string>
}

interface Waiter {
  readonly gathering: Gathering
  readonly client: Pick<ConnectionAccount, 'isClosed'>
  resolve(body: Promise<Uint8Array>): void
  reject(error: HearsayError): void
}

export class ViewQueue {
  /** The oldest first. A connection has at most one. */
  readonly #waiters = new Set<Waiter>()
  readonly #runningIds = new Set<string>()
  #runningBytes = 0

  /** Resolves with the body of the response. Rejects with `ERR_CLOSED` if the client leaves before its turn. */
  gather(gathering: Gathering, client: Waiter['client']): Promise<Uint8Array> {
    return new Promise((resolve, reject) => {
      this.#waiters.add({ gathering, client, resolve, reject })
      if (!this.#runningIds.has(gathering.id)) this.#startWhatFits()
    })
  }

  #startWhatFits(): void {
    for (const { gathering } of this.#waiters) {
      if (this.#runningIds.has(gathering.id)) continue
      const fits = this.#runningBytes + gathering.memberBytes <= MEMBER_BYTES_MAX
      if (!fits && this.#runningIds.size > 0) return
      this.#start(gathering)
    }
  }

  #start(gathering: Gathering): void {
    this.#runningIds.add(gathering.id)
    this.#runningBytes += gathering.memberBytes
    const body = gathering
      .json()
      .then((json) => Buffer.from(`${json}\n`))
      .finally(() => this.#finish(gathering))
    for (const waiter of this.#waiters) {
      if (waiter.gathering.id !== gathering.id) continue
      this.#waiters.delete(waiter)
      waiter.resolve(body)
    }
  }

  #finish({ id, memberBytes }: Gathering): void {
    this.#runningIds.delete(id)
    this.#runningBytes -= memberBytes
    for (const waiter of this.#waiters) {
      if (!waiter.client.isClosed) continue
      this.#waiters.delete(waiter)
      waiter.reject(new HearsayError('ERR_CLOSED', 'the client has disconnected'))
    }
    this.#startWhatFits()
  }
}
