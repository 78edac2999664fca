/**
 * Finds out when the nodes held different data, from the changes of their fingerprints. A node that is down counts with
 * the data that it had last, so the nodes agree again only when it has returned and caught up.
 */

import type { Divergence } from '../history/recording.ts'

interface Sample {
  readonly atMs: number
  readonly node: string
  /** Undefined once the node is gone for good. */
  readonly fingerprint: string | undefined
}

export class FingerprintLog {
  readonly #samples: Sample[] = []
  /** Node → its latest fingerprint. */
  readonly #latest = new Map<string, string>()

  add(atMs: number, node: string, fingerprint: string): void {
    if (this.#latest.get(node) === fingerprint) return
    this.#latest.set(node, fingerprint)
    this.#samples.push({ atMs, node, fingerprint })
  }

  /** `departures`: node → the time from which it no longer counts, because it never returns. */
  divergences(departures: ReadonlyMap<string, number>): Divergence[] {
    const gone = [...departures].map(([node, atMs]): Sample => ({ atMs, node, fingerprint: undefined }))
    const samples = [...this.#samples, ...gone].sort((a, b) => a.atMs - b.atMs)
    const held = new Map<string, string>()
    const divergences: Divergence[] = []
    let fromMs: number | undefined
    for (const { atMs, node, fingerprint } of samples) {
      if (fingerprint === undefined) held.delete(node)
      else held.set(node, fingerprint)
      const isDivergent = new Set(held.values()).size > 1
      if (isDivergent) fromMs ??= atMs
      else if (fromMs !== undefined) {
        divergences.push({ fromMs, toMs: atMs })
        fromMs = undefined
      }
    }
    if (fromMs !== undefined) divergences.push({ fromMs, toMs: undefined })
    return divergences
  }
}
