/**
 * I26: a clean shutdown never leaves the only copy of a write on the node's own disk. The node waits until another node
 * has all writes that it acknowledged. It may stop waiting only if it has no live peer, or after its timeout.
 */

import { SHUTDOWN_MS_MAX } from '../../../src/core/lifecycle/shutdown.ts'
import { Violation } from '../../history/violation.ts'
import type { Checker, Scene } from '../../oracle/checker.ts'
import { seenIn } from '../../oracle/wiped-writes.ts'

/** Within this time a node notices that its peer has crashed, and hands its writes to another one. */
const CRASH_NOTICED_MS = 10_000

export function lastWrites({ world, nodes, ledger }: Scene): Checker {
  /** Node → the call that hands over its writes, and when it began by the node's own clock, ms. */
  const began = new Map<string, { readonly op: number; readonly atMs: number }>()
  /** The version vectors of recently crashed nodes, which may have confirmed a handover before their crash. */
  let crashed: { readonly atMs: number; readonly seen: ReturnType<typeof seenIn> }[] = []
  const checker: Checker = {
    id: 'I26',
    rule: 'a node that shuts down cleanly while it is linked first hands its acknowledged writes to another node',
    handles: { inputs: ['handOver'], effects: ['done'] },
    stepped({ name, host }, now, input, effects) {
      if (input.kind === 'handOver') began.set(name, { op: input.op, atMs: now.monoMs })
      const { op, atMs: sinceMs = 0 } = began.get(name) ?? {}
      if (!effects.some((effect) => effect.kind === 'done' && effect.op === op)) return
      began.delete(name)
      const isLinked = host?.members().some(({ linked, status }) => linked && status === 'alive')
      const isTimeUp = now.monoMs - sinceMs >= SHUTDOWN_MS_MAX
      const others = nodes.filter((node) => node.name !== name).map((node) => seenIn(ledger.recordsOf(node.name)))
      const justCrashed = crashed.filter(({ atMs }) => world.nowMs < atMs + CRASH_NOTICED_MS).map(({ seen }) => seen)
      for (const { key, origin, time } of ledger.promisedWrites(new Set([name]))) {
        const hasWrite = (seen: ReturnType<typeof seenIn>): boolean => (seen.get(origin) ?? 0) >= time
        if (others.some(hasWrite)) continue
        if (ledger.exemptions.grant('shutdownWithoutPeer', isLinked !== true || isTimeUp)) return
        if (ledger.exemptions.grant('handOverToCrashedNode', justCrashed.some(hasWrite))) continue
        throw new Violation(checker, `${name} stops, but no other node has its write of ${key} at ${time}`)
      }
    },
    crashed({ name }) {
      began.delete(name)
      crashed = crashed.filter(({ atMs }) => world.nowMs < atMs + CRASH_NOTICED_MS)
      crashed.push({ atMs: world.nowMs, seen: seenIn(ledger.recordsOf(name)) })
    },
  }
  return checker
}
