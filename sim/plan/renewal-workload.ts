/** Generates values that expire during an outage unless the clients of one side keep renewing them. */

import type { Rng } from '../../src/core/model/rng.ts'
import { anyOf, between } from '../faults/family/draw.ts'
import type { Operation } from '../history/operation.ts'

const SESSIONS = ['k0', 'k1', 'k2', 'k3']
const SESSION_SECONDS = 12
const RENEW_EVERY_MS = 4_000
/** The last renewal lasts beyond the end of the run. */
const LAST_SECONDS = 900
/** A set of more than 64 members gets a marker once its expiry is renewed. */
const SETS = { few: 3, many: 66 } as const

interface Renewals {
  /** The clients that may create a value, and those that may renew one. */
  readonly authors: readonly string[]
  readonly renewers: readonly string[]
  /** The values are created shortly before this time, and renewed until `untilMs`. */
  readonly cutMs: number
  readonly untilMs: number
}

/** Sessions, a small and a large set, and a counter. Each has one renewer. */
export function drawRenewals(rng: Rng, { authors, renewers, cutMs, untilMs }: Renewals): readonly Operation[] {
  const operations: Operation[] = []
  const createdMs = cutMs - 3_000
  const renew = (touch: (atMs: number, client: string, seconds: number) => Operation): void => {
    const client = anyOf(rng, renewers)
    const firstMs = createdMs + Math.round(between(rng, 500, 1_500))
    for (let atMs = firstMs; atMs < untilMs; atMs += RENEW_EVERY_MS)
      operations.push(touch(atMs, client, atMs + RENEW_EVERY_MS < untilMs ? SESSION_SECONDS : LAST_SECONDS))
  }
  const renewMerged = (key: string): void =>
    renew((atMs, client, number) => ({ kind: 'change', atMs, client, how: 'expire', key, element: '', number }))
  const creation = (key: string) => ({ atMs: createdMs, client: anyOf(rng, authors), key })
  for (const key of SESSIONS) {
    operations.push({ kind: 'put', ...creation(key), value: `session ${key}`, ttlMs: 1_000 * SESSION_SECONDS })
    renew((atMs, client, seconds) => ({ kind: 'batch', atMs, client, changes: [{ key, ttlMs: 1_000 * seconds }] }))
  }
  for (const [key, number] of Object.entries(SETS)) {
    operations.push({ kind: 'change', ...creation(key), how: 'fill', element: 'm', number })
    renewMerged(key)
  }
  operations.push({ kind: 'change', ...creation('visits'), how: 'add', element: '', number: 50 })
  renewMerged('visits')
  return operations
}
