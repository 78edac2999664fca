/**
 * A tentative copy of the string at one key. Commands read and write the draft instead of the store, and their replies
 * are buffered in `writer`. Their writes collapse into a single change, which an agreed write then applies entirely or
 * not at all.
 */

import { invariant } from '../core/errors.ts'
import { type LiveEntry, liveEntry } from '../core/model/entry.ts'
import type { Change, Delete, Put } from '../core/model/write-request.ts'
import { detachedValue } from '../core/store/table/detached-values.ts'
import type { WriteReply } from './command-batch.ts'
import { ReplyWriter } from './reply-writer.ts'

type Expiry = Pick<Put, 'ttlMs' | 'keepsExpiry'>

export class Draft {
  readonly writer: ReplyWriter
  readonly #key: string
  readonly #wallMs: number
  #entry: LiveEntry | undefined
  #expiry: Expiry = { keepsExpiry: true }
  #isChanged = false

  constructor(key: string, entry: LiveEntry | undefined, wallMs: number, writer: ReplyWriter = new ReplyWriter()) {
    this.#key = key
    this.#entry = entry
    this.writer = writer
    this.#wallMs = Math.floor(wallMs)
  }

  get entry(): LiveEntry | undefined {
    return this.#entry
  }

  /** The net change, or `undefined` if no command has written. */
  get change(): Put | Delete | undefined {
    if (!this.#isChanged) return undefined
    if (this.#entry === undefined) return { kind: 'delete', key: this.#key }
    return { kind: 'put', key: this.#key, value: this.#entry.value, ...this.#expiry }
  }

  read(key: string): LiveEntry | undefined {
    invariant(key === this.#key, 'the commands of a draft read only its key')
    return this.#entry
  }

  /** Applies the changes and replies immediately. The default reply is `OK`. */
  write(changes: readonly Change[], reply: WriteReply = (writer) => writer.simple('OK')): void {
    for (const change of changes) this.apply(change)
    reply(this.writer, { version: { time: this.#wallMs, origin: '' }, acks: 1, isEnough: true })
  }

  apply(change: Change): void {
    invariant(change.key === this.#key, 'the commands of a draft write only its key')
    this.#isChanged = true
    if (change.kind === 'delete') {
      this.#entry = undefined
    } else if (change.kind === 'put') {
      this.#put(change.value, change)
    } else {
      invariant(change.kind === 'touch' && this.#entry !== undefined, 'a draft holds a plain value')
      this.#put(detachedValue(this.#entry.value), change)
    }
  }

  #put(value: Uint8Array, { ttlMs, keepsExpiry }: Expiry): void {
    let expiresAt = this.#entry?.expiresAt
    if (keepsExpiry !== true || this.#entry === undefined) {
      this.#expiry = { ttlMs }
      expiresAt = ttlMs === undefined ? undefined : this.#wallMs + ttlMs
    }
    this.#entry = liveEntry(this.#key, this.#wallMs, '', value, 0, expiresAt)
  }
}
