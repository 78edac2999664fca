/** What a node keeps for members that never return neither blocks its writes nor grows without a bound. */

import { describe, expect, it } from 'vitest'
import type { LogRecord } from '../../../src/core/protocol/log-record.ts'
import type { ReplicaOptions } from '../../../src/core/protocol/options.ts'
import { cluster } from '../clusters.ts'
import { heldKeysOf, keysOf, put, refusalOf, restarted } from '../memory/short-memory.ts'
import { linkAll, ReplicaBench, runHeartbeats } from '../replica-bench.ts'
import { additionsTo, heal, runApart, separate } from './absences.ts'

const LIMIT_BYTES = 100_000
const LIMITED = { memoryBytesMax: LIMIT_BYTES, backlogKeepMs: 4_800 }
const FORGETFUL = { forgetAfterMs: 12_000 }

/** Starts a pod, and lets it copy the data of these nodes. */
function join(name: string, replica: Partial<ReplicaOptions>, ...nodes: [ReplicaBench, ...ReplicaBench[]]) {
  const pod = ReplicaBench.ready(name, { wallMs: nodes[0].wallMs, replica: { ...replica, hasSeeds: true } })
  for (const node of nodes) linkAll(pod, node)
  runHeartbeats(3, pod, ...nodes)
  return pod
}

describe('at the memory limit', () => {
  it('an expired large set that a dead member knows makes room for the next one', () => {
    const [a, b, c] = cluster(['a', 'b', 'c'] as const, { replica: LIMITED })
    const parts = keysOf('visitor', 60)
    for (const part of parts) a.change(...additionsTo('today', 10, part))
    a.change({ kind: 'touch', key: 'today', ttlMs: 20_000 })
    runHeartbeats(6, a, b, c)
    expect(a.replica.memory.report.usedBytes).toBeGreaterThan(LIMIT_BYTES / 2)
    separate([a, b], [c])
    runApart(25, [a, b])
    const refused = parts.filter((part) => {
      runApart(2, [a, b])
      return refusalOf(a, ...additionsTo('tomorrow', 10, part)) !== undefined
    })
    // The node needs a moment to remove the old elements.
    expect(refused.length).toBeLessThanOrEqual(parts.length / 10)
  })

  it('no login is refused although each killed pod knows other renewed sessions', () => {
    const [a, b] = cluster(['a', 'b'] as const, { replica: LIMITED })
    const refused: string[] = []
    for (const name of keysOf('pod', 7)) {
      const pod = join(name, LIMITED, a, b)
      const sessions = keysOf(`${name}/`, 150)
      for (const [at, key] of sessions.entries()) {
        if (refusalOf(a, put(key, 4, 25_000)) !== undefined) refused.push(key)
        if (at % 15 === 14) runHeartbeats(1, a, b, pod)
      }
      separate([a, b], [pod])
      runApart(2, [a, b])
      for (const key of sessions) a.write(key, undefined, 3_000)
      runApart(10, [a, b])
    }
    expect(refused).toEqual([])
  })
})

describe('the survivor of pods that keep dying, which has no memory limit', () => {
  const LIFETIME_HEARTBEATS = 8

  /** Two of three nodes die, and then each replacement. The survivor restarts at times, and has one login in each heartbeat. */
  function survivorOf(replacements: number): ReplicaBench {
    const [first, ...others] = cluster(['a', 'b', 'c'] as const, { replica: FORGETFUL })
    let survivor = first
    const serveThenLose = (...pods: readonly ReplicaBench[]): void => {
      for (let heartbeat = 0; heartbeat < 4 * LIFETIME_HEARTBEATS; heartbeat++) {
        if (heartbeat === LIFETIME_HEARTBEATS) separate([survivor], pods)
        survivor.write(`session/${survivor.wallMs}`, 'signed in', 1_200 * LIFETIME_HEARTBEATS)
        runApart(1, heartbeat < LIFETIME_HEARTBEATS ? [survivor, ...pods] : [survivor])
      }
    }
    serveThenLose(...others)
    const log: LogRecord[] = []
    for (const [at, name] of keysOf('pod', replacements).entries()) {
      serveThenLose(join(name, FORGETFUL, survivor))
      if (at % 2 === 1) continue
      log.push(...survivor.records)
      survivor = restarted(survivor, log)
      runApart(16, [survivor])
    }
    runApart(30, [survivor])
    return survivor
  }

  it('keeps no more expired sessions after twelve deaths than after six', () => {
    const kept = heldKeysOf(survivorOf(6)).length
    expect(kept).toBeGreaterThan(0)
    expect(heldKeysOf(survivorOf(12)).length).toBeLessThanOrEqual(kept)
  })

  it('acknowledges a write that waits for all members', () => {
    const survivor = survivorOf(4)
    const op = survivor.writeAll([put('mark')], { ack: 'all' })
    runApart(1, [survivor])
    expect(survivor.replies.map((reply) => reply.op)).toContain(op)
  })

  it('frees all expired sessions once an operator has confirmed the deaths', () => {
    const survivor = survivorOf(4)
    for (const name of ['b', 'c', ...keysOf('pod', 4)]) survivor.command({ kind: 'forget', name })
    runApart(10, [survivor])
    expect(heldKeysOf(survivor)).toEqual([])
  })
})

describe('tombstones are collected again', () => {
  function expectCollection(...nodes: [ReplicaBench, ...ReplicaBench[]]): void {
    runHeartbeats(8, ...nodes)
    nodes[0].write('key', 'v')
    nodes[0].write('key')
    runHeartbeats(12, ...nodes)
    for (const node of nodes) {
      expect(node.replica.members.size, node.name).toBe(nodes.length - 1)
      expect(heldKeysOf(node), node.name).toEqual([])
    }
  }

  it('after the return of a shop that has forgotten everybody, including shops to which it has no link', () => {
    const ready = (name: string): ReplicaBench => ReplicaBench.ready(name, { replica: FORGETFUL })
    const [hub, east, west, north] = [ready('hub'), ready('east'), ready('west'), ready('north')]
    for (const shop of [east, west, north]) linkAll(hub, shop)
    runHeartbeats(8, hub, east, west, north)
    expect(north.replica.members.size).toBe(3)
    separate([hub], [north])
    runApart(24, [hub, east, west], [north])
    expect(north.replica.members.size).toBe(0)
    linkAll(hub, north)
    expectCollection(hub, east, west, north)
  })

  it('after a machine returns to a lone survivor, and still lists members that were killed long ago', () => {
    const [a, b, c, d] = cluster(['a', 'b', 'c', 'd'] as const, { replica: { forgetAfterMs: 60_000 } })
    separate([a], [b, c, d])
    runApart(60, [a])
    const next = restarted(b, b.records, a.wallMs - b.wallMs)
    expect(next.replica.members.size).toBe(3)
    heal([a], [next])
    expectCollection(a, next)
  })
})
