/** A node is away while the others keep counting, restarting and compacting. */

import type { Change } from '../../../src/core/model/write-request.ts'
import type { LogRecord } from '../../../src/core/protocol/log-record.ts'
import type { ReplicaOptions } from '../../../src/core/protocol/options.ts'
import { type Content, contentOf } from '../../../src/core/values/counter.ts'
import { linkAll, passTime, ReplicaBench, runHeartbeats, unlinkAll } from '../replica-bench.ts'

const DAY_MS = 86_400_000
/** The options of nodes that compact each ended run at once. */
export const EAGER: Partial<ReplicaOptions> = { endedShardsMax: 0, valueVisitMs: 1_000 }

export function add(by: number, key = 'sold', element = ''): Change {
  return { kind: 'add', key, element, by }
}

export function remove(key = 'sold'): Change {
  return { kind: 'delete', key }
}

export function totalAt(node: ReplicaBench, key = 'sold', element = ''): Content | undefined {
  return contentOf(node.value(key).element(element))
}

/** Moves the wall clocks only, so that the nodes do not miss each other. */
export function passDays(days: number, ...nodes: readonly ReplicaBench[]): void {
  for (const node of nodes) node.wallMs += days * DAY_MS
  passTime(1, ...nodes)
}

/** The log with which a restarted node has begun. */
const formerLogs = new WeakMap<ReplicaBench, readonly LogRecord[]>()

/** Restarts a node beside these peers, or else alone. */
export function restart(node: ReplicaBench, ...peers: readonly ReplicaBench[]): ReplicaBench {
  const { hasSeeds, smallValueEntriesMax, backlogBytesMax, backlogKeepMs } = node.replica.options
  const replica = { ...EAGER, hasSeeds, smallValueEntriesMax, backlogBytesMax, backlogKeepMs }
  for (const peer of peers) unlinkAll(peer, node)
  const log = [...(formerLogs.get(node) ?? []), ...node.records]
  const next = ReplicaBench.ready(node.name, { log, wallMs: node.wallMs, replica })
  formerLogs.set(next, log)
  if (peers.length === 0) next.failDials()
  for (const peer of peers) linkAll(peer, next)
  runHeartbeats(peers.length === 0 ? 8 : 4, ...peers, next)
  return next
}

/** Makes the change in each of several runs of `node`, and returns its latest run. */
export function inRuns(runs: number, change: Change, node: ReplicaBench, ...peers: ReplicaBench[]): ReplicaBench {
  let latest = node
  for (let run = 0; run < runs; run++) {
    latest.change(change)
    runHeartbeats(2, ...peers, latest)
    latest = restart(latest, ...peers)
  }
  return latest
}

/** Connects the nodes, whose clocks agree again, until they are idle. */
export function meet(...nodes: readonly ReplicaBench[]): void {
  const wallMs = Math.max(...nodes.map((node) => node.wallMs))
  for (const node of nodes) {
    node.wallMs = wallMs
    node.sent = []
  }
  linkAll(...nodes)
  runHeartbeats(40, ...nodes)
}
