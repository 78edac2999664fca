/** Small clusters whose memory runs short after a few writes and heartbeats. */

import type { Entry } from '../../../src/core/model/entry.ts'
import { compareKeys } from '../../../src/core/model/key.ts'
import type { Change } from '../../../src/core/model/write-request.ts'
import type { LogRecord } from '../../../src/core/protocol/log-record.ts'
import type { ReplicaOptions } from '../../../src/core/protocol/options.ts'
import { cluster, isolate } from '../clusters.ts'
import { deliverAll, deliverOnce, linkAll, ReplicaBench, runHeartbeats } from '../replica-bench.ts'

/** Any garbage is above the budget. Such a node keeps it for four heartbeats of the bench. */
export const TINY_BACKLOG = { backlogBytesMax: 1, backlogKeepMs: 4_800, backlogSlackMs: 2_000 } as const
/** After this many heartbeats a write is later than the slack of a member that has fallen silent. */
export const SLACK_HEARTBEATS = 4
/** After this many heartbeats garbage is older than `backlogKeepMs`. */
export const KEEP_HEARTBEATS = 7

export function put(key: string, valueBytes = 1_000, ttlMs?: number): Change {
  return { kind: 'put', key, value: new Uint8Array(valueBytes).fill(0x78), ttlMs }
}

export function keysOf(prefix: string, count: number): string[] {
  return Array.from({ length: count }, (_, n) => `${prefix}${String(n).padStart(4, '0')}`)
}

/** The code with which the node refuses these changes; `undefined` if it makes them. */
export function refusalOf(node: ReplicaBench, ...changes: readonly Change[]): string | undefined {
  const op = node.writeAll(changes)
  return node.refusals.find((refusal) => refusal.op === op)?.code
}

/** Writes values of 1 kB until the node refuses one. Returns the keys that it has accepted. */
export function fill(node: ReplicaBench, prefix = 'k'): string[] {
  const keys = keysOf(prefix, 1_000)
  const refused = keys.findIndex((key) => refusalOf(node, put(key)) !== undefined)
  if (refused < 0) throw new Error('the node never gets full')
  return keys.slice(0, refused)
}

/** Linked nodes, each with its own options. */
export function clusterWith<Names extends string>(
  options: Record<Names, Partial<ReplicaOptions>>,
): Record<Names, ReplicaBench> {
  const nodes = Object.entries<Partial<ReplicaOptions>>(options).map(([name, replica]) =>
    ReplicaBench.ready(name, { replica }),
  )
  linkAll(...nodes)
  deliverAll(...nodes)
  runHeartbeats(3, ...nodes)
  return Object.fromEntries(nodes.map((node) => [node.name, node])) as Record<Names, ReplicaBench>
}

/** The nodes a, b and c, which all hold `known`. Then c was cut off, for longer than the slack. */
export function absentMember(
  replica: Partial<ReplicaOptions> = {},
  known: readonly Change[] = [put('known')],
): readonly [ReplicaBench, ReplicaBench, ReplicaBench] {
  const [a, b, c] = cluster(['a', 'b', 'c'] as const, { replica: { ...TINY_BACKLOG, ...replica } })
  a.writeAll(known)
  runHeartbeats(2, a, b, c)
  isolate(c, a, b)
  runHeartbeats(SLACK_HEARTBEATS, a, b)
  return [a, b, c]
}

/** `node` misses what `other` has just written, sends it one more heartbeat, and is then cut off. */
export function isolateAfterOneWayHeartbeat(node: ReplicaBench, other: ReplicaBench): void {
  for (const bench of [node, other]) bench.advance(1_200)
  other.sent = []
  deliverOnce(other, node)
  for (const bench of [node, other]) bench.sent = []
  isolate(node, other)
}

/** Links the absent node again, once its clock has caught up. */
export function bringBack(absent: ReplicaBench, ...others: readonly ReplicaBench[]): void {
  absent.advance(Math.max(...others.map(({ wallMs }) => wallMs)) - absent.wallMs)
  for (const other of others) linkAll(absent, other)
}

export function restarted(
  { name, wallMs, replica: { options } }: ReplicaBench,
  log: readonly LogRecord[],
  downMs = 0,
): ReplicaBench {
  const { rng: _, ...replica } = options
  return ReplicaBench.ready(name, { log, wallMs: wallMs + downMs, replica })
}

export function checkpointOf({ replica }: ReplicaBench): LogRecord[] {
  const records = replica.snapshot()
  if (records === undefined) throw new Error('a joining node has no checkpoint')
  return [...{ [Symbol.iterator]: () => records }]
}

export function entriesOf({ replica }: ReplicaBench): Entry[] {
  return replica.store.all().toSorted((a, b) => compareKeys(a.key, b.key))
}

export function heldKeysOf(node: ReplicaBench): string[] {
  return entriesOf(node).map(({ key }) => key)
}
