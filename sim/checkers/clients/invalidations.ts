/**
 * I52: a watch of changes only delivers no existing entry, and a cache that it invalidates keeps no stale one. The client
 * reads its cached keys again in rounds. Counting those instead of time excludes pauses, outages and slow links.
 */

import { compareVersions, type Version } from '../../../src/core/model/entry.ts'
import type { InvalidatorEvent } from '../../history/history.ts'
import { type Checker, isMerged } from '../../oracle/checker.ts'
import { SceneChecker } from '../../oracle/scene-checker.ts'

/** These rounds on one connection outlast the time for which a node lets a watch wait to resume. */
export const STALE_ROUNDS_MAX = 8

interface CacheState {
  /** The watch is where any other would deliver the state. */
  awaitsReady: boolean
  /** Key → the version that the client read before it opened the watch, until the next event of the key. */
  existing: Map<string, Version>
  /** Key → the consecutive rounds on this connection in which the node has shown another value than the cache. */
  readonly staleRounds: Map<string, number>
}

export class Invalidations extends SceneChecker implements Checker {
  readonly id = 'I52'
  readonly rule =
    'a watch of changes only delivers no existing entry, and a cache that it invalidates keeps no stale one'
  readonly #caches = new Map<string, CacheState>()
  /** An error would count as a failure of the program, so the next sample reports these. */
  #finding: string | undefined
  #repeat: string | undefined

  invalidatorSaw(client: string, event: InvalidatorEvent): void {
    const cache = this.#caches.getOrInsertComputed(client, () => ({
      awaitsReady: true,
      existing: new Map(),
      staleRounds: new Map(),
    }))
    switch (event.type) {
      case 'opened':
        cache.awaitsReady = true
        cache.existing = new Map(event.existing.map(({ key, version }) => [key, version]))
        return
      case 'reset':
        cache.awaitsReady = true
        // The node may lack these entries now, and then receives them as changes.
        cache.existing.clear()
        return
      case 'ready':
      case 'resumed':
        cache.awaitsReady = false
        return
      case 'connected':
        cache.staleRounds.clear()
        return
      case 'compared':
        this.#compare(client, cache, event)
        return
      default:
        if (cache.awaitsReady) this.#finding ??= `${client} received ${event.key} before "ready"`
        if (event.type === 'put' && this.#isExisting(cache, event.key, event.version))
          this.#repeat ??= `${client} received the version of ${event.key} that it had read before its watch`
        cache.existing.delete(event.key)
    }
  }

  sample(): void {
    if (this.#finding !== undefined) throw this.broken(this.#finding)
    if (this.#repeat !== undefined) this.count('I52 repeats', this.#repeat)
  }

  #compare(
    client: string,
    { staleRounds }: CacheState,
    { key, cached, stored }: Extract<InvalidatorEvent, { type: 'compared' }>,
  ): void {
    const rounds = cached === stored ? 0 : (staleRounds.get(key) ?? 0) + 1
    staleRounds.set(key, rounds)
    if (rounds > STALE_ROUNDS_MAX)
      this.#finding ??= `${client} keeps ${show(cached)} of ${key} in its cache, although its node shows ${show(stored)}`
  }

  #isExisting({ existing }: CacheState, key: string, version: Version): boolean {
    const { ledger } = this.scene
    const read = existing.get(key)
    if (read === undefined || compareVersions(read, version) !== 0) return false
    // A touch, or a late change of a merged value, keeps the version.
    const write = ledger.writeAt(version)
    return !isMerged(this.scene, key) && (write === undefined || ledger.touchesOf(write).length === 0)
  }
}

function show(value: string | undefined): string {
  return value === undefined ? 'nothing' : JSON.stringify(value.slice(0, 40))
}
