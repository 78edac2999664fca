/** The findings about values that are renewed with `touch`. */

import { describe, expect, it } from 'vitest'
import type { MemberReport, MemoryReport, StatusReport } from '../../src/core/protocol/report.ts'
import type { NodeView } from '../../src/diagnosis/node-inspection.ts'
import { checkRenewals } from '../../src/diagnosis/renewals.ts'

const MIB = 2 ** 20
const MEMBERS = [{ name: 'a' }, { name: 'b' }] as MemberReport[]
const SESSIONS = {
  limitBytes: 100 * MIB,
  dataBytes: 72 * MIB,
  expiringBytes: 72 * MIB,
  turnoverBytes: 0,
  stubBytes: 30 * MIB,
  touchedEntries: 500,
}

function node(name: string, memory: Partial<MemoryReport> | undefined, counters = {}): NodeView {
  return { status: { name, memory, counters } as StatusReport, members: MEMBERS }
}

describe('the room for renewed values', () => {
  it('is one warning for all nodes', () => {
    expect(checkRenewals([node('a', SESSIONS), node('b', SESSIONS)])).toMatchObject([
      { verdict: 'warn', what: expect.stringContaining('a and b would lack the memory') },
    ])
  })

  it.each([
    ['sessions', SESSIONS],
    ['short lifetimes', { ...SESSIONS, dataBytes: 30 * MIB, expiringBytes: 30 * MIB, turnoverBytes: 30 * MIB }],
    [
      'sessions beside lasting data',
      { ...SESSIONS, dataBytes: 85 * MIB, expiringBytes: 15 * MIB, stubBytes: 15 * MIB },
    ],
  ])('is enough with the advised limit for %s', (_, memory) => {
    const [finding] = checkRenewals([node('a', memory)])
    const limitBytes = MIB * Number(/a limit of (\d+) MiB/.exec(finding?.advice ?? '')?.[1])
    expect(limitBytes).toBeGreaterThan(memory.limitBytes)
    expect(checkRenewals([node('a', { ...memory, limitBytes })])).toEqual([])
  })

  it.each([
    ['small sessions below half of the limit', { ...SESSIONS, dataBytes: 45 * MIB, expiringBytes: 45 * MIB }],
    ['large sessions, whose stubs fit the reserve', { ...SESSIONS, stubBytes: 9 * MIB }],
    ['a few sessions in a store that is two thirds full', { ...SESSIONS, dataBytes: 66 * MIB, expiringBytes: MIB }],
    ['a store without touches', { ...SESSIONS, touchedEntries: 0 }],
    ['a store in which nothing expires', { ...SESSIONS, expiringBytes: 0 }],
    ['a node without a limit', { ...SESSIONS, limitBytes: undefined }],
    ['a node that is reading its log', undefined],
  ])('is no concern for %s', (_, memory) => {
    expect(checkRenewals([node('a', memory)])).toEqual([])
  })

  it('is missing on a node of 0.9.0, which makes no stubs', () => {
    const { stubBytes: _, ...memory } = SESSIONS
    expect(checkRenewals([node('a', memory)])).toHaveLength(1)
  })

  it('is no concern for a single node', () => {
    expect(checkRenewals([{ ...node('a', SESSIONS), members: MEMBERS.slice(0, 1) }])).toEqual([])
  })
})

it('reports lost renewals once, although each node has counted them', () => {
  const nodes = [node('a', {}, { renewedValuesLost: 500 }), node('b', {}, { renewedValuesLost: 500 })]
  expect(checkRenewals([...nodes, node('c', undefined)])).toMatchObject([
    { verdict: 'warn', what: expect.stringMatching(/^500 renewed values ended at a and b /) },
  ])
})
