/**
 * Finds the versions that may be visible ahead of a version vector, because a node had no memory to keep their key
 * twice: a requester has merged them before its commit, or a responder has sent them in place of older entries.
 */

import { isCacheKey } from '../../../src/core/model/cache-keys.ts'
import { type Entry, valueVersionOf } from '../../../src/core/model/entry.ts'
import { VersionVector } from '../../../src/core/model/version-vector.ts'
import type { Body } from '../../../src/core/protocol/message.ts'
import type { Effect, Input } from '../../../src/core/protocol/step.ts'
import type { Replica } from '../../../src/core/replica.ts'
import { getOrInsert } from '../../get-or-insert.ts'
import { versionKey } from '../../oracle/wiped-writes.ts'

/** Keys outside the cache are affected only above this multiple of the limit. */
const OTHER_KEYS_FACTOR = 1.125

/** The figures of one process. Times are numbers of its steps. */
class Process {
  steps = 0
  /** The latest step that began or ended with too little memory for the keys of the cache, and for other keys. */
  readonly shortAt = { cache: -1, other: -1 }
  /** The exchanges that it has answered, with the step and the version vector of their first request. */
  readonly served = new Map<number, { readonly beganAt: number; readonly seen: VersionVector }>()
}

export class Shortages {
  readonly #ahead = new Set<string>()
  readonly #processes = new WeakMap<Replica, Process>()

  excuses(entry: Entry): boolean {
    return this.#ahead.has(versionKey(entry))
  }

  stepped(replica: Replica, input: Input, effects: readonly Effect[]): void {
    const process = getOrInsert(this.#processes, replica, () => new Process())
    const step = ++process.steps
    const { usedBytes, transferBytes, limitBytes = Number.POSITIVE_INFINITY, evictPrefixes } = replica.memory.report
    const share = (usedBytes + transferBytes) / limitBytes
    if (share > 1) process.shortAt.cache = step + 1
    if (share > OTHER_KEYS_FACTOR) process.shortAt.other = step + 1
    const excuseIfShortSince = (since: number, entries: readonly Entry[]): void => {
      for (const entry of entries) {
        if (process.shortAt[isCacheKey(evictPrefixes, entry.key) ? 'cache' : 'other'] < since) continue
        this.#ahead.add(versionKey(entry)).add(versionKey(valueVersionOf(entry)))
      }
    }
    const begun = input.kind === 'message' ? exchangeBegunBy(input.message.body) : undefined
    if (begun !== undefined && !process.served.has(begun))
      process.served.set(begun, { beganAt: step, seen: new VersionVector(replica.coverage.versionVector.toEntries()) })
    for (const effect of effects) {
      if (effect.kind === 'append' && effect.record.kind === 'commit' && effect.record.exchange === 0)
        excuseIfShortSince(step, effect.record.entries)
      const body = effect.kind === 'send' ? effect.message.body : undefined
      if (body?.kind !== 'piece' && body?.kind !== 'leanEntriesReply') continue
      const served = process.served.get(body.exchange)
      const successors = body.entries.filter((entry) => served?.seen.covers(entry) === false)
      excuseIfShortSince(served?.beganAt ?? step, successors)
    }
  }
}

function exchangeBegunBy(body: Body): number | undefined {
  const isFirstPull = body.kind === 'pull' && body.nextPiece === 0
  const isFirstComparison = body.kind === 'cellsRequest' && body.from === 0
  return isFirstPull || isFirstComparison ? body.exchange : undefined
}
