/** Agreed batches on the bench of replicas. The nodes a, b and c vote, and d coordinates. */

import { type Version, valueVersionOf } from '../../../src/core/model/entry.ts'
import { BATCHES } from '../../../src/core/model/history-key.ts'
import { prefixRange } from '../../../src/core/model/key-range.ts'
import type { Check, Put } from '../../../src/core/model/write-request.ts'
import type { AgreementMessage } from '../../../src/core/protocol/agreement-message.ts'
import type { AgreeInput } from '../../../src/core/protocol/step.ts'
import { cluster, isolate } from '../clusters.ts'
import { run } from '../election/run-nodes.ts'
import { type BenchOptions, deliverOnce, deliverSent, linkAll, ReplicaBench, runHeartbeats } from '../replica-bench.ts'
import { outcome } from './agreed-bench.ts'

export const put = (key: string, text: string, more: Partial<Put> = {}): Put => ({
  kind: 'put',
  key,
  value: Buffer.from(text),
  ...more,
})
export const check = (key: string, ifVersion: Version | null): Check => ({ kind: 'check', key, ifVersion })
export const batch = (node: ReplicaBench, ...changes: AgreeInput['changes']): number =>
  node.agree(changes[0]?.key ?? '', ...changes)
export const pairAt = (node: ReplicaBench): string => `${node.read('x')} ${node.read('y')}`
export const OLD = 'old undefined'
export const NEW = 'new new'

export function versionAt(node: ReplicaBench, key: string): Version | null {
  const entry = node.replica.store.borrow(key)
  return entry?.kind === 'live' ? { time: valueVersionOf(entry).time, origin: valueVersionOf(entry).origin } : null
}

/** The voters a, b and c, and d. All have `x` and `lock`, and none has `y`. */
export function setUp(options: BenchOptions = {}): readonly [ReplicaBench, ReplicaBench, ReplicaBench, ReplicaBench] {
  const nodes = cluster(['a', 'b', 'c', 'd'] as const, options)
  nodes[0].command({ kind: 'nameVoters', nodes: ['a', 'b', 'c'], isAgain: false })
  run(500, ...nodes)
  nodes[0].agree('x', put('x', 'old'))
  nodes[0].agree('lock', put('lock', 'first'))
  run(200, ...nodes)
  runHeartbeats(4, ...nodes)
  return nodes
}

/** The batch of these tests. */
export function begin(node: ReplicaBench, more: Partial<Put> = {}): number {
  const x = put('x', 'new', { ifVersion: versionAt(node, 'x') })
  return batch(node, check('lock', versionAt(node, 'lock')), x, put('y', 'new', { ifVersion: null, ...more }))
}

/** Each hop delivers the messages sent so far. A batch takes six, and the seventh delivers the delete of its notice. */
export function hop(count: number, ...nodes: readonly ReplicaBench[]): void {
  for (let done = 0; done < count; done++) {
    deliverSent(...nodes)
    for (const node of nodes) node.sync()
  }
}
export const CLAIMED = 1
export const DECIDED = 2
export const COMMITTED = 3
export const WRITTEN = 4
export const STORED = 5
export const ANSWERED = 6

/** Runs the batch at d for some hops, and cuts d off. What it has sent since is lost. */
export function interrupt(hops: number, nodes: ReturnType<typeof setUp>, more: Partial<Put> = {}): number {
  const [a, b, c, d] = nodes
  const op = begin(d, more)
  hop(hops, ...nodes)
  isolate(d, a, b, c)
  return op
}

/** With this, `finish` runs for all of its time. */
export const NO_CALL = -1

/** Runs the nodes until the call at the first of them has ended, for at most `withinMs`. */
export function finish(op: number, nodes: readonly ReplicaBench[], withinMs = 2_000): string | undefined {
  const node = nodes[0] as ReplicaBench
  for (let ms = 0; ms < withinMs && outcome(node, op) === undefined; ms += 100) {
    // Rivals that always acted at the same instant would deny each other forever.
    for (const one of nodes) {
      one.advance(100)
      one.sync()
      for (let round = 0; round < 20 && deliverOnce(...nodes); round++) for (const each of nodes) each.sync()
    }
  }
  return outcome(node, op)
}

export function agreedPair(...nodes: readonly ReplicaBench[]): string {
  const node = nodes[0] as ReplicaBench
  return ['x', 'y'].map((key) => finish(node.agree(key), nodes) || 'undefined').join(' ')
}

/** Heals the partition once the call of d has timed out, and runs until every leftover is overdue. */
export function rejoin(awayMs: number, nodes: ReturnType<typeof setUp>): void {
  nodes[3].advance(awayMs)
  linkAll(...nodes)
  runHeartbeats(20, ...nodes)
  // In heartbeat intervals all voters act at the same instant, so their repairs deny each other.
  finish(NO_CALL, nodes, 1_000)
}

export function livingEntriesAt({ replica }: ReplicaBench): readonly string[] {
  const keys: string[] = []
  replica.store.walk(prefixRange(BATCHES), false, ({ kind, key }) => kind !== 'live' || keys.push(key) > 0)
  return keys
}

export function votesOf(node: ReplicaBench): readonly AgreementMessage[] {
  return node.bodies('agreement').flatMap(({ messages }) => messages)
}

export function restart(...former: readonly ReplicaBench[]): ReplicaBench[] {
  const nodes = former.map(({ name, records, wallMs }) =>
    ReplicaBench.ready(name, { log: records, wallMs, loadsValues: true }),
  )
  linkAll(...nodes)
  runHeartbeats(10, ...nodes)
  run(1_000, ...nodes)
  return nodes
}
