/**
 * Bounds the reports that a node gathers from all members at one time. Otherwise a crowd of clients would fill its memory, and
 * the members would miss their deadline and appear unreachable.
 *
 * Equal requests share one gathering, but never one that has already begun, so no response is older than its request. Gatherings
 * reserve nothing in the connection budget, because the node's reply to its own query needs room there.
 */

import type { ConnectionAccount } from '../budget/connection-account.ts'
import { HearsayError } from '../core/errors.ts'
import type { Timers } from '../core/ports.ts'

/** How much the running gatherings may expect from each member. A larger gathering runs alone. */
export const MEMBER_BYTES_MAX: number = 2 * 1024 * 1024
/** A gathering keeps its turn until its responses are sent, so that they do not pile up. Slow readers get this long. */
export const SEND_MS_MAX = 2_000

interface Gathered {
  readonly body: Uint8Array
  /** Call this when the response is complete, or the client has left. */
  release(): void
}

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
  resolve(gathered: Gathered): void
  reject(error: unknown): void
}

export class ViewQueue {
  /** The oldest first. A connection has at most one. */
  readonly #waiters = new Set<Waiter>()
  readonly #runningIds = new Set<string>()
  readonly #timers: Pick<Timers, 'after'>
  #runningBytes = 0

  constructor(timers: Pick<Timers, 'after'>) {
    this.#timers = timers
  }

  /** Rejects with `ERR_CLOSED` if the client leaves before its turn. */
  gather(gathering: Gathering, client: Waiter['client']): Promise<Gathered> {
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
      void this.#run(gathering)
    }
  }

  async #run(gathering: Gathering): Promise<void> {
    this.#runningIds.add(gathering.id)
    this.#runningBytes += gathering.memberBytes
    const waiters = [...this.#waiters].filter((waiter) => waiter.gathering.id === gathering.id)
    for (const waiter of waiters) this.#waiters.delete(waiter)
    try {
      const body = await gathering.json().then((json) => Buffer.from(`${json}\n`))
      await this.#send(body, waiters)
    } catch (error) {
      for (const { reject } of waiters) reject(error)
    }
    this.#finish(gathering)
  }

  async #send(body: Uint8Array, waiters: readonly Waiter[]): Promise<void> {
    const releases = waiters.map(({ resolve }) => new Promise<void>((release) => resolve({ body, release })))
    let cancelTimer = (): void => {}
    const timeout = new Promise<void>((resolve) => {
      cancelTimer = this.#timers.after(SEND_MS_MAX, resolve)
    })
    await Promise.race([Promise.all(releases), timeout])
    cancelTimer()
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
