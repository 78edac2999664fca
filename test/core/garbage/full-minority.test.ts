/** A node that is cut off and fills its memory with new keys does not end the values that the others have renewed. */

import { expect, it } from 'vitest'
import type { Change } from '../../../src/core/model/write-request.ts'
import { cluster } from '../clusters.ts'
import { fill, KEEP_HEARTBEATS, keysOf, put, restarted, TINY_BACKLOG } from '../memory/short-memory.ts'
import { linkAll, runHeartbeats } from '../replica-bench.ts'
import { additionsTo, heal, runApart, separate } from './absences.ts'

const TTL_MS = 10_000
const SESSIONS = keysOf('session', 20)
const LOGINS = SESSIONS.map((key) => put(key, 1_000, TTL_MS))

/** The majority has made these keys permanent. They have expired on c, which has refilled all memory that it could free. */
function fullMinority(keys: readonly string[], ...batches: readonly (readonly Change[])[]) {
  const [a, b, c] = cluster(['a', 'b', 'c'] as const, { replica: { ...TINY_BACKLOG, memoryBytesMax: 100_000 } })
  for (const batch of batches) a.change(...batch)
  runHeartbeats(2, a, b, c)
  separate([a, b], [c])
  for (const key of keys) a.change({ kind: 'touch', key, ttlMs: undefined })
  for (const prefix of keysOf('upload', 4)) {
    fill(c, `${prefix}/`)
    runApart(2 * KEEP_HEARTBEATS, [a, b], [c])
  }
  expect(c.replica.store.stubCount).toBe(SESSIONS.length)
  return { a, b, c }
}

it('keeps a renewed large set', () => {
  const expiry: Change = { kind: 'touch', key: 'tags', ttlMs: TTL_MS }
  const { a, b, c } = fullMinority(['tags', ...SESSIONS], additionsTo('tags', 300), [expiry], LOGINS)
  expect(c.value('tags').size).toBe(0)
  heal([a, b], [c])
  for (const node of [a, b, c]) expect(node.value('tags').count('set'), node.name).toBe(300)
})

it('notifies its watchers of the renewed sessions when it returns after a crash', () => {
  const { a, b, c } = fullMinority(SESSIONS, LOGINS)
  const next = restarted(c, c.records)
  heal([a, b], [next])
  const shown = next.shown.filter(({ key, value }) => key.startsWith('session') && value?.length === 1_000)
  expect(shown.map(({ key }) => key).sort()).toEqual(SESSIONS)
})

it('keeps the renewed sessions if all nodes restart after its return', () => {
  const { a, b, c } = fullMinority(SESSIONS, LOGINS)
  heal([a, b], [c])
  const nodes = [a, b, c].map((node) => restarted(node, node.records))
  const lostOnEach = (): string[] => nodes.flatMap((node) => SESSIONS.filter((key) => node.read(key) === undefined))
  expect(lostOnEach()).toEqual([])
  linkAll(...nodes)
  runHeartbeats(2 * KEEP_HEARTBEATS, ...nodes)
  expect(lostOnEach()).toEqual([])
})
