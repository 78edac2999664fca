/** The limits of leases in use and of saved states are separate, and each error says whether waiting helps. */

import { describe, expect, it } from 'vitest'
import { TOMBSTONE } from '../../../src/core/election/base/deleted-state.ts'
import { MIB, NO_USAGE, shortageOf } from '../../../src/core/election/base/state-limits.ts'
import { ReplicaBench } from '../replica-bench.ts'
import { run } from './run-nodes.ts'

const NAMES_MAX = 750
const LEASE_MS = 2_000
const ONE = Buffer.from('1')

function singleVoter(): ReplicaBench {
  const node = ReplicaBench.ready('a')
  node.command({ kind: 'nameVoters', nodes: ['a'], isAgain: false })
  run(500, node)
  return node
}

function holdAll(node: ReplicaBench, count: number, from = 0): readonly number[] {
  const ops = Array.from({ length: count }, (_, at) => node.compete(`job/${from + at}`, LEASE_MS))
  run(100, node)
  expect(node.refusals).toEqual([])
  return ops
}

function releaseAll(node: ReplicaBench, ops: readonly number[]): void {
  for (const op of ops) node.step({ kind: 'resign', op })
  run(100, node)
}

/** Saves the value under this many names, without asking for room. */
function saveAll(node: ReplicaBench, count: number, value: Uint8Array): void {
  for (let from = 0; from < count; from += 250) {
    const ops = holdAll(node, Math.min(250, count - from), from)
    for (const op of ops) node.step({ kind: 'saveLease', op, value })
    run(100, node)
    releaseAll(node, ops)
  }
}

function outcomeOfNewName(node: ReplicaBench): string | undefined {
  const op = node.compete('one more', LEASE_MS)
  run(500, node)
  return node.refusals.find((one) => one.op === op)?.code ?? node.leaseEvents.find((one) => one.op === op)?.event.kind
}

function refusalOfSave(node: ReplicaBench, name: string, value: Uint8Array): string | undefined {
  const op = node.compete(name, LEASE_MS)
  run(100, node)
  return node.replica.voting.election.refusalOfSave(op, value)?.code
}

function reportOf({ replica, wallMs, monoMs }: ReplicaBench) {
  return replica.voting.election.nameReport({ wallMs, monoMs })
}

describe('leases in use', () => {
  it('exclude a further name while all are held', () => {
    const node = singleVoter()
    holdAll(node, NAMES_MAX)
    expect(outcomeOfNewName(node)).toBe('ERR_OVERLOADED')
  })

  it('are reported with the prefix that has most of them', () => {
    const node = singleVoter()
    holdAll(node, NAMES_MAX)
    expect(reportOf(node)).toMatchObject({ inUse: NAMES_MAX, inUsePrefix: 'job/' })
  })

  it('do not include released ones', () => {
    const node = singleVoter()
    releaseAll(node, holdAll(node, NAMES_MAX))
    expect(outcomeOfNewName(node)).toBe('held')
  })

  it('do not include names that merely have saved state', () => {
    const node = singleVoter()
    saveAll(node, NAMES_MAX, ONE)
    expect(outcomeOfNewName(node)).toBe('held')
  })
})

describe('saved states with 8 MiB', () => {
  const node = singleVoter()
  saveAll(node, 2_100, new Uint8Array(4_000))

  it('leave no room for a new one', () => {
    expect(refusalOfSave(node, 'new', ONE)).toBe('ERR_LEASE_STATES_FULL')
  })

  it('may still grow', () => {
    expect(refusalOfSave(node, 'job/1', new Uint8Array(4_096))).toBeUndefined()
  })

  it('can be deleted', () => {
    expect(refusalOfSave(node, 'job/2', TOMBSTONE)).toBeUndefined()
  })
})

it('stores no more than 16 MiB of states, whatever it is sent', () => {
  const node = singleVoter()
  saveAll(node, 4_250, new Uint8Array(4_096))
  expect(reportOf(node)?.savedBytes).toBeLessThanOrEqual(16 * MIB)
})

it.each([
  ['new', { count: 9_999, deletedCount: 10_000 }, undefined],
  ['new', { count: 10_000 }, 'ERR_LEASE_STATES_FULL'],
  ['growth', { count: 10_000 }, undefined],
  ['growth', { bytes: 10 * MIB }, 'ERR_LEASE_STATES_FULL'],
  ['new', { deletedCount: 20_000 }, 'ERR_OVERLOADED'],
  ['new', { deletedCount: 9_000, deletedBytes: 3 * MIB, bytes: 7 * MIB }, 'ERR_OVERLOADED'],
  ['tombstone', { count: 10_000 }, undefined],
  ['tombstone', { deletedCount: 20_000 }, 'ERR_OVERLOADED'],
] as const)('answers the demand %s at %o with %s', (demand, usage, code) => {
  expect(shortageOf({ ...NO_USAGE, ...usage }, demand)?.code).toBe(code)
})
