/**
 * A mirror's view of one connection. All calls are cancelled when it ends, so that the client never retries one on a
 * node whose cluster the mirror has not verified.
 */

import type { CallOptions } from '../client/calls/call-options.ts'
import { asInternalRead } from '../client/calls/internal-read.ts'
import type { HearsayError } from '../core/errors.ts'
import { hasCommon } from '../core/lifecycle/cluster-identity.ts'
import { type Entry, tombstone, type Version } from '../core/model/entry.ts'
import { birthOf, type OriginId } from '../core/model/origin.ts'
import { detachedEntry } from '../core/store/table/detached-values.ts'
import type { NodeHello } from '../wire/client/messages.ts'
import { type Base, isNewer } from './change.ts'
import type { DeviceParts } from './device-parts.ts'

/** Appended to a prefix to form a key for probing. The key does not have to exist. */
export const PROBE = '?'
/** The interval at which the node's staleness is polled. It grows while a member is absent. */
const PAUSE_MS = 250
const PAUSE_MS_MAX = 5_000
/** The number of runs to ask about. A node that knows none of them is assumed to belong to another cluster. */
const RUNS_ASKED_MAX = 8

export class ConnectedNode {
  readonly hello: NodeHello
  readonly device: DeviceParts
  /** When the connection was established, by the monotonic clock. */
  readonly sinceMs: number
  readonly options: CallOptions
  /** The parts of the mirror's prefix that the token may read. */
  prefixes: readonly string[]
  readonly #ended = new AbortController()

  constructor(hello: NodeHello, device: DeviceParts) {
    this.hello = hello
    this.device = device
    this.sinceMs = device.clock.monoMs()
    this.options = asInternalRead({ signal: this.#ended.signal, timeout: Number.POSITIVE_INFINITY })
    this.prefixes = [device.prefix.prefix]
  }

  get ageMs(): number {
    return this.device.clock.monoMs() - this.sinceMs
  }

  get isOver(): boolean {
    return this.#ended.signal.aborted
  }

  /** Empty if the node does not know them. */
  get founders(): readonly OriginId[] {
    return this.hello.founders ?? []
  }

  /**
   * Whether the node belongs to the cluster with these founders. If either side does not know its founders, the node
   * must instead know one of the runs that the device has seen.
   */
  async belongsTo(founders: readonly OriginId[], runs: readonly OriginId[]): Promise<boolean> {
    if (founders.length > 0 && this.founders.length > 0) return hasCommon(founders, this.founders)
    const asked = runs.slice(0, RUNS_ASKED_MAX).map((origin) => this.has({ origin, time: birthOf(origin) + 1 }))
    return runs.length === 0 || (await Promise.all(asked)).includes(true)
  }

  /** Whether the node has received this write. */
  async has({ origin, time }: Version): Promise<boolean> {
    try {
      await this.device.bytes.cover([[origin, time]], this.options, 0)
      return true
    } catch (error) {
      if ((error as HearsayError).code !== 'ERR_BEHIND') throw error
      return false
    }
  }

  /**
   * Reads a key from the node and merges the result into the entries. Also reports whether the node has received
   * `base`.
   */
  async fetch(key: string, base?: Base): Promise<{ readonly entry: Entry | undefined; readonly hasBase: boolean }> {
    const { entries, bytes } = this.device
    const held = entries.live(key)
    const known = isNewer(held, base) ? held : base
    // Check before reading: if the node has received the write and then has no value, the value was deleted.
    const hasKnown = known === undefined || (await this.has(known))
    const { entry: borrowed } = await bytes.read(key, true, this.options)
    const entry = borrowed && detachedEntry(borrowed)
    if (entry !== undefined) entries.merge(entry)
    else if (held !== undefined && hasKnown) entries.merge(tombstone(key, held.time, held.origin, 0, held.expiresAt))
    return { entry, hasBase: hasKnown || isNewer(entries.get(key), base) }
  }

  /**
   * Resolves once the node has all writes made up to this monotonic time. Never resolves if the connection ends first.
   */
  async freshAt(momentMs: number): Promise<void> {
    const { bytes, clock } = this.device
    const read = async () => bytes.read(`${this.prefixes[0] ?? ''}${PROBE}`, false, this.options)
    for (let pauseMs = PAUSE_MS; ;) {
      const stalenessMs = (await read().catch(() => undefined))?.stalenessMs ?? Number.POSITIVE_INFINITY
      const waitedMs = clock.monoMs() - momentMs
      if (waitedMs >= stalenessMs) return
      await this.pause(pauseMs)
      pauseMs = Math.min(PAUSE_MS_MAX, Math.max(PAUSE_MS, waitedMs / 4))
    }
  }

  /** Never resolves if the connection has ended. */
  pause(ms: number): Promise<void> {
    return new Promise((resolve) => {
      if (!this.isOver) this.device.timers.after(ms, resolve)
    })
  }

  end(): void {
    this.#ended.abort()
  }
}
