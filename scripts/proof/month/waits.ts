/** Waits for states of a cluster, and reports what was found instead. */

import { isDeepStrictEqual } from 'node:util'
import type { Client } from '../../../src/client/index.ts'
import { messageOf } from '../../support/part.ts'
import { until } from '../../support/until.ts'
import { isTransient } from '../upgrade/call-loops.ts'
import { type Caller, PATIENCE_MS, switchedOn } from '../upgrade/workload.ts'

const COLLECTION_MS_MAX = 120_000
/** After a write with `ack: 'all'`, a node may report itself this stale. About one second is normal. */
const STALENESS_MS_MAX = 5_000
const QUOTED_CHARS = 1_000

/** Repeats `read`, also after a transient error, until it returns `expected`. */
export async function untilEqual<T>(
  what: string,
  expected: T,
  read: () => Promise<T>,
  limitMs: number = PATIENCE_MS,
): Promise<void> {
  let found: unknown
  const isExpected = async (): Promise<boolean> => {
    found = await read().catch(describeTransient)
    return isDeepStrictEqual(found, expected)
  }
  await until(what, limitMs, isExpected).catch((error) => {
    throw new Error(`${messageOf(error)}; expected ${quoted(expected)}, found ${quoted(found)}`, { cause: error })
  })
}

/** Waits for the health check by which a supervisor decides to continue a deploy. */
export function untilReady(name: string, address: string, limitMs: number = PATIENCE_MS): Promise<void> {
  const probe = async (): Promise<string> => {
    const response = await fetch(`http://${address}/readyz`, { headers: { connection: 'close' } })
    const reason = await response.text()
    return response.ok ? 'ready' : reason
  }
  return untilEqual(`${name} is ready`, 'ready', probe, limitMs)
}

/** A node that has the last write of each caller also has all earlier ones. */
export async function writeAtEach(callers: readonly Caller[], ack: number | 'all'): Promise<number> {
  const mark = performance.now()
  const options = { ack, timeout: PATIENCE_MS }
  await Promise.all(switchedOn(callers).map(({ name, client }) => client.put(`audits/${name}`, mark, options)))
  return mark
}

/** Resolves when the node of each caller has the writes that any of them has made so far. All members must run. */
export async function untilAllHaveAll(callers: readonly Caller[]): Promise<void> {
  await writeAtEach(callers, 'all')
  for (const { name, client } of callers) await client.get(`audits/${name}`, { maxStaleness: STALENESS_MS_MAX })
}

/** Waits until the nodes of the callers are the only members, are linked to each other, and can all vote. */
export async function untilAllVote(callers: readonly Caller[]): Promise<void> {
  const { length } = callers
  for (const { name, client } of callers)
    await untilEqual(`${name} has found the others`, { members: length, linked: length, voting: length }, async () => {
      const [members, { quorum }] = await Promise.all([client.admin.members(), client.admin.status()])
      const linked = members.filter(({ self, linked, status }) => self || (linked && status === 'alive'))
      return { members: members.length, linked: linked.length, voting: quorum?.available.length }
    })
}

/** Deletes a key, and waits until the nodes of all callers have collected its tombstone. Returns a summary. */
export async function untilTombstonesAreCollected(callers: readonly Caller[]): Promise<string> {
  const counts = async (): Promise<number[]> =>
    await Promise.all(callers.map(async ({ client }) => (await client.admin.status()).tombstones))
  const before = Math.max(...(await counts()))
  const startMs = performance.now()
  const collections = callers.map(async ({ name, client }) => {
    const key = `deleted/${name}`
    await client.put(key, true)
    await client.delete(key)
    await untilEqual(`${name} collects a new tombstone`, 0, () => countEntries(client, key), COLLECTION_MS_MAX)
  })
  await Promise.all(collections)
  const seconds = Math.round((performance.now() - startMs) / 1_000)
  return `tombstones: up to ${before} on a node; new ones were collected within ${seconds} s, leaving ${Math.max(...(await counts()))}`
}

async function countEntries({ admin }: Client, prefix: string): Promise<number> {
  let count = 0
  for await (const page of admin.scanEntries({ prefix, tombstones: true })) count += page.length
  return count
}

function describeTransient(error: unknown): string {
  if (!isTransient(error)) throw error
  return `${error.code}: ${error.message}`
}

function quoted(value: unknown): string {
  return String(JSON.stringify(value)).slice(0, QUOTED_CHARS)
}
