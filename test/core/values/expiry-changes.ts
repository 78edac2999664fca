/** Changes of one merged value, and a check of when it expires. */

import { expect } from 'vitest'
import type { Change } from '../../../src/core/model/write-request.ts'
import { NEVER_MS } from '../../../src/core/values/expiry-order.ts'
import type { ReplicaBench } from '../replica-bench.ts'

export const key = 'k'
const ONE = Buffer.from('1')
export const add = (element = '', ttlMs?: number): Change => ({ kind: 'add', key, element, by: 1, ttlMs })
export const put = (element: string): Change => ({ kind: 'putElement', key, element, value: ONE })
export const remove = (element: string): Change => ({ kind: 'removeElement', key, element })
export const set = (ttlMs?: number): Change => ({ kind: 'put', key, value: ONE, ttlMs })
export const SET_KEEPING: Change = { kind: 'put', key, value: ONE, ttlMs: 20_000, keepsExpiry: true }
export const touch = (ttlMs?: number): Change => ({ kind: 'touch', key, ttlMs })
export const DELETE: Change = { kind: 'delete', key }
export const fill = (count: number): Change[] => Array.from({ length: count }, (_, at) => put(`f${at}`))

/** The expiry that the node reports, and the time at which each of its entries ends. */
function endsAt(node: ReplicaBench): number[] {
  const value = node.value(key)
  const marked = value.markers.pending.expiresAt ?? NEVER_MS
  const elements = ['', ...value.elements()].map((element) => value.element(element))
  const entries = elements.flatMap(({ entry, shards }) => (entry === undefined ? shards : [entry, ...shards]))
  const ends = entries.map(({ expiresAt = NEVER_MS }) => Math.min(expiresAt, marked))
  return [value.expiry.expiresAt ?? NEVER_MS, ...ends]
}

export function expectEnd(nodes: readonly ReplicaBench[], endMs: number): void {
  for (const node of nodes) for (const ms of endsAt(node)) expect(Math.abs(ms - endMs)).toBeLessThanOrEqual(1)
}
