/** The rules for revocations in `src/core/sync/README.md`. */

import { describe, expect, it } from 'vitest'
import { REVOKED_PREFIX } from '../../../src/core/model/key.ts'
import { cluster } from '../clusters.ts'
import { checkpointOf, keysOf, put, restarted } from '../memory/short-memory.ts'
import { deliverOnce, linkAll, ReplicaBench, runHeartbeats, unlinkAll } from '../replica-bench.ts'

const KEY = `${REVOKED_PREFIX}shop`

function knowsEarly({ replica, wallMs }: ReplicaBench, key = KEY): boolean {
  return replica.revocations.earlyValue(key, wallMs) !== undefined
}

/** Runs a cluster in which no write arrives by push or pull, as during an endless catch-up. */
function runWithoutData(seconds: number, ...nodes: readonly ReplicaBench[]): void {
  for (let second = 0; second < seconds; second++) {
    for (const node of nodes) node.advance(1_000)
    do {
      for (const node of nodes) node.sent = node.sent.filter(({ message }) => !('entries' in message.body))
    } while (deliverOnce(...nodes))
    for (const node of nodes) node.sync()
  }
}

/** b was down while a revoked `KEY`. They have no link yet. */
function afterAbsence(): readonly [ReplicaBench, ReplicaBench] {
  const [a, b] = cluster(['a', 'b'] as const)
  unlinkAll(a, b)
  a.write(KEY, '1')
  return [a, restarted(b, b.records)]
}

function catchingUp(): readonly [ReplicaBench, ReplicaBench] {
  const [a, b] = afterAbsence()
  linkAll(a, b)
  runWithoutData(6, a, b)
  return [a, b]
}

describe('a node that is catching up', () => {
  it('knows the revocations, and serves tokens', () => {
    const [, b] = catchingUp()
    expect(knowsEarly(b)).toBe(true)
    expect(b.readyCount).toBe(1)
    expect(b.replica.startup.awaitsRevocations).toBe(false)
  })

  it('shows them to no reader', () => {
    expect(catchingUp()[1].read(KEY)).toBeUndefined()
  })

  it('learns of a later one', () => {
    const [a, b] = catchingUp()
    a.write(`${KEY}2`, '1')
    runWithoutData(1, a, b)
    expect(knowsEarly(b, `${KEY}2`)).toBe(true)
  })

  it('passes them on', () => {
    const [, b] = catchingUp()
    const c = ReplicaBench.ready('c', { wallMs: b.wallMs, replica: { hasSeeds: true } })
    linkAll(b, c)
    runWithoutData(1, b, c)
    expect(knowsEarly(c)).toBe(true)
  })

  it.each([
    ['log', (node: ReplicaBench) => node.records],
    ['checkpoint', checkpointOf],
  ])('remembers them in its %s', (_, logOf) => {
    const [, b] = catchingUp()
    expect(knowsEarly(restarted(b, logOf(b)))).toBe(true)
  })

  it('keeps no copy once it has caught up', () => {
    const [a, b] = catchingUp()
    runHeartbeats(10, a, b)
    expect(b.read(KEY)).toBe('1')
    expect(b.replica.revocations.records(1_000)).toEqual([])
  })

  it('drops one that is deleted meanwhile', () => {
    const [a, b] = catchingUp()
    a.write(KEY)
    runWithoutData(1, a, b)
    expect(knowsEarly(b)).toBe(false)
  })

  it('fetches thousands of them before it pulls', () => {
    const [a, b] = afterAbsence()
    const keys = keysOf(REVOKED_PREFIX, 2_500)
    a.writeAll(keys.map((key) => put(key)))
    linkAll(a, b)
    while (b.bodies('pull').length === 0 && deliverOnce(a, b));
    expect(keys.filter((key) => !knowsEarly(b, key))).toEqual([])
  })

  it('repeats a lost request', () => {
    const [a, b] = afterAbsence()
    linkAll(a, b)
    deliverOnce(a, b)
    b.sent = []
    runWithoutData(6, a, b)
    expect(knowsEarly(b)).toBe(true)
  })
})

describe('clients with a token', () => {
  it('are served by an isolated node', () => {
    const [, b] = afterAbsence()
    b.failDials()
    runHeartbeats(1, b)
    expect(b.readyCount).toBe(1)
    expect(b.replica.startup.awaitsRevocations).toBe(false)
  })

  it('wait while a starting node lacks offered revocations, and briefly after the link breaks', () => {
    const [a, b] = afterAbsence()
    linkAll(a, b)
    deliverOnce(a, b)
    runHeartbeats(6, b)
    unlinkAll(a, b)
    expect(b.replica.startup.awaitsRevocations).toBe(true)
    runHeartbeats(5, b)
    expect(b.replica.startup.awaitsRevocations).toBe(false)
  })

  it('are not interrupted by a new link', () => {
    const [a, b] = afterAbsence()
    linkAll(a, b)
    expect(a.replica.startup.awaitsRevocations).toBe(false)
  })
})

describe('a link between nodes that have the same revocations', () => {
  it('carries one offer, and then nothing about them', () => {
    const [a, b] = cluster(['a', 'b'] as const)
    a.write(KEY, '1')
    runHeartbeats(3, a, b)
    unlinkAll(a, b)
    linkAll(a, b)
    const kinds: string[] = []
    for (let round = 0; round < 10; round++) {
      a.advance(500)
      kinds.push(...a.sent.map(({ message }) => message.body.kind))
      deliverOnce(a, b)
    }
    expect(kinds.filter((kind) => kind.startsWith('revocations'))).toEqual(['revocationsOffer'])
  })
})
