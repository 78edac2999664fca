/**
 * The published messages that wait for one client. They are encoded only when it can receive them, so subscribers share
 * a payload.
 */

import type { ConnectionAccount } from './connection-account.ts'

interface Queued {
  readonly payload: Uint8Array
  readonly bytes: number
  readonly send: () => void
  next: Queued | undefined
}

export class MessageQueue {
  readonly #account: ConnectionAccount
  #first: Queued | undefined
  #last: Queued | undefined

  constructor(account: ConnectionAccount) {
    this.#account = account
  }

  get isEmpty(): boolean {
    return this.#first === undefined
  }

  get isFull(): boolean {
    const { backlog } = this.#account
    return !this.isEmpty && backlog.bytes > backlog.bytesMax
  }

  /** Calls `send` now if the client can take the message, and otherwise in `resume`. */
  offer(channel: string, payload: Uint8Array, send: () => void): void {
    if (this.isEmpty && this.#account.mayReply(payload.length)) send()
    else this.hold(channel, payload, send)
  }

  /** Calls `send` in `resume`. */
  hold(channel: string, payload: Uint8Array, send: () => void): void {
    if (this.#account.isClosed) return
    const queued = { payload, bytes: channel.length + payload.length, send, next: undefined }
    if (this.#last === undefined) this.#first = queued
    else this.#last.next = queued
    this.#last = queued
    this.#account.backlog.add(payload, queued.bytes)
    this.#account.update()
  }

  resume(): void {
    while (this.#first !== undefined && this.#account.mayReply(this.#first.payload.length)) {
      const { payload, bytes, send, next } = this.#first
      this.#first = next
      if (next === undefined) this.#last = undefined
      this.#account.backlog.remove(payload, bytes)
      send()
    }
  }
}
