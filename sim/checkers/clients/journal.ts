/**
 * I55: judges the data of the scenarios that follow the manual's recipes. It knows only what the clients asked for and
 * were told, and nothing about nodes, faults or the collection of garbage. So it cannot excuse what a rule of the product
 * gets wrong, and it grants no exemption. The calls that write one item must not overlap, so that the last one wins.
 */

import { type Invariant, Violation } from '../../history/violation.ts'

export const RECIPES_KEEP_DATA: Invariant = {
  id: 'I55',
  rule: 'a cluster that follows a recipe of the manual ends with exactly the data that its clients have written',
}

/** The largest error of a clock that NTP keeps synchronized, ms. */
export const CLOCK_ERROR_MS = 50
/** One clock dates a value, and another one expires it. */
const EXPIRY_ERROR_MS = 2 * CLOCK_ERROR_MS

/** All increments of one counter are different powers of two, so that its total shows which of them it includes. */
export type Write =
  | { readonly kind: 'put'; readonly value: string; readonly ttlMs?: number }
  | { readonly kind: 'touch'; readonly ttlMs: number }
  | { readonly kind: 'delete' }
  | { readonly kind: 'add'; readonly by: number }

/** Where and when a call was made, in true time. */
export interface Occasion {
  readonly node: string
  readonly calledMs: number
  readonly endedMs: number
}

/** A write that was acknowledged, or that has failed with `maybeApplied`. */
export type Attempt = Write & Occasion & { readonly isAcknowledged: boolean }

/** What the history demands of an item. `open` permits both a value and its absence. */
export type Fate = 'kept' | 'renewed' | 'deleted' | 'expired' | 'open'

export class Journal {
  /** By key, or by the name of an element. */
  readonly #attempts = new Map<string, Attempt[]>()

  get items(): readonly string[] {
    return [...this.#attempts.keys()]
  }

  record(item: string, attempt: Attempt): void {
    this.#attempts.getOrInsert(item, []).push(attempt)
  }

  /**
   * Judges a call that found no value while the faults lasted. A node may lag, but must have what it has acknowledged
   * itself. Without this check, a lost session would look abandoned in the end, since nobody could renew it any more.
   */
  checkMiss(item: string, miss: Occasion): void {
    const attempts = this.#attemptsOf(item)
    if (attempts.some(({ kind }) => kind === 'delete')) return
    const own = attempts.findLast(({ node, isAcknowledged }) => isAcknowledged && node === miss.node)
    if (own !== undefined && earliestExpiryOf(own) > miss.endedMs) throw broken(item, miss, undefined, [own])
  }

  /** Judges what a node has for a plain value or an element, after all nodes have converged. */
  checkValue(item: string, read: Occasion, found: string | undefined): Fate {
    const attempts = this.#attemptsOf(item)
    const lastCertain = attempts.findLastIndex(({ kind, isAcknowledged }) => isAcknowledged && kind !== 'touch')
    const relevant = attempts.slice(Math.max(0, lastCertain))
    const possible = new Set(relevant.flatMap((_, at) => outcomesOf(relevant.slice(at), read)))
    if (lastCertain < 0) possible.add(undefined)
    if (!possible.has(found)) throw broken(item, read, found, relevant)
    if (possible.size > 1) return 'open'
    if (found === undefined) return relevant[0]?.kind === 'delete' ? 'deleted' : 'expired'
    return relevant.some(({ kind }) => kind === 'touch') ? 'renewed' : 'kept'
  }

  /** The only exception of a recipe: a key of the cache may be evicted, and an older value may reappear after an outage. */
  checkCached(item: string, read: Occasion, found: string | undefined): void {
    const attempts = this.#attemptsOf(item)
    const wasWritten = attempts.some((attempt) => attempt.kind === 'put' && attempt.value === found)
    if (found !== undefined && !wasWritten) throw broken(item, read, found, attempts)
  }

  /** Each acknowledged increment counts exactly once, and each uncertain one at most once. */
  checkTotal(item: string, read: Occasion, total: number): void {
    const increments = this.#attemptsOf(item).filter((attempt) => attempt.kind === 'add')
    const isIncluded = ({ by }: { readonly by: number }): boolean => Math.floor(total / by) % 2 === 1
    const expected = increments.filter((one) => one.isAcknowledged || isIncluded(one))
    const sum = expected.reduce((partial, { by }) => partial + by, 0)
    if (total === sum) return
    const missing = expected.filter((one) => !isIncluded(one))
    throw broken(item, read, `${total} instead of ${sum}`, missing.length > 0 ? missing : increments)
  }

  #attemptsOf(item: string): readonly Attempt[] {
    return this.#attempts.get(item) ?? []
  }
}

/** What a read may find if the first of these attempts has won. */
function outcomesOf([winner, ...later]: readonly Attempt[], read: Occasion): readonly (string | undefined)[] {
  if (winner?.kind === 'delete') return [undefined]
  if (winner?.kind !== 'put') return []
  const datings = [winner, ...later.filter(({ kind }) => kind === 'touch')]
  const lastCertain = datings.findLastIndex(({ isAcknowledged }) => isAcknowledged)
  const possible = datings.slice(Math.max(0, lastCertain))
  const mayLive = possible.some((one) => latestExpiryOf(one) >= read.calledMs)
  const mayHaveExpired = possible.some((one) => earliestExpiryOf(one) <= read.endedMs)
  return [...(mayLive ? [winner.value] : []), ...(mayHaveExpired ? [undefined] : [])]
}

function earliestExpiryOf(attempt: Attempt): number {
  return attempt.calledMs + lifetimeOf(attempt) - EXPIRY_ERROR_MS
}

function latestExpiryOf(attempt: Attempt): number {
  return attempt.endedMs + lifetimeOf(attempt) + EXPIRY_ERROR_MS
}

function lifetimeOf(write: Write): number {
  return ('ttlMs' in write ? write.ttlMs : undefined) ?? Number.POSITIVE_INFINITY
}

const QUOTED_ATTEMPTS = 4

function broken(item: string, read: Occasion, found: string | undefined, attempts: readonly Attempt[]): Violation {
  const history = attempts.slice(-QUOTED_ATTEMPTS).map(wordsOf).join('; ')
  const value = found?.trimEnd() ?? 'nothing'
  return new Violation(
    RECIPES_KEEP_DATA,
    `${read.node} has ${value} for ${item} at ${secondsOf(read)}, after ${history}`,
  )
}

function wordsOf(attempt: Attempt): string {
  const operand =
    attempt.kind === 'put' ? ` ${attempt.value.trimEnd()}` : attempt.kind === 'add' ? ` ${attempt.by}` : ''
  const lifetime = Number.isFinite(lifetimeOf(attempt)) ? ` for ${lifetimeOf(attempt) / 1_000} s` : ''
  const doubt = attempt.isAcknowledged ? '' : ', perhaps'
  return `${attempt.kind}${operand}${lifetime} (${attempt.node}, ${secondsOf(attempt)}${doubt})`
}

function secondsOf({ calledMs }: Occasion): string {
  return `${(calledMs / 1_000).toFixed(3)} s`
}
