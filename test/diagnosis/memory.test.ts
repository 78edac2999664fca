/** The findings about memory, for `hearsay doctor` and the dashboard. */

import { expect, it } from 'vitest'
import type { MemoryReport, StatusReport } from '../../src/core/protocol/report.ts'
import { checkMemory } from '../../src/diagnosis/memory.ts'
import { statusReport } from '../support/status-report.ts'

const MIB = 2 ** 20
const HALF_FULL: MemoryReport = {
  usedBytes: 50 * MIB,
  transferBytes: 0,
  limitBytes: 100 * MIB,
  limitedBy: 'b',
  ownLimitBytes: undefined,
  state: 'ok',
  backlogBytes: 0,
  backlogBudgetBytes: 25 * MIB,
  evictPrefixes: [],
  dataBytes: 50 * MIB,
  expiringBytes: 0,
  turnoverBytes: 0,
  touchedEntries: 0,
}

function node(name: string, memory: Partial<MemoryReport> = {}, more: Partial<StatusReport> = {}): StatusReport {
  return statusReport({ name, memory: { ...HALF_FULL, ...memory }, counters: {}, tombstonesAwait: [], ...more })
}

function findings(...statuses: StatusReport[]): string[] {
  return checkMemory(statuses.map((status) => ({ status, members: [] }))).map((one) => `${one.verdict}: ${one.what}`)
}

it('reports the usage and the member that sets the limit once for all nodes', () => {
  expect(findings(node('a'), node('b'))).toEqual(['ok: entries take 50 MiB of 100 MiB (50 %), the limit of b'])
})

it('warns before the limit is reached', () => {
  expect(findings(node('a', { usedBytes: 85 * MIB }))).toEqual([
    expect.stringMatching(/^warn: memory is nearly full at a/),
  ])
})

it('does not warn of a cache that eviction keeps below the limit', () => {
  const cache = node('a', { usedBytes: 95 * MIB, evictPrefixes: ['cache/'] }, { counters: { keysEvicted: 7 } })
  expect(findings(cache)).toEqual([expect.stringMatching(/^ok: .*; 7 keys evicted$/)])
})

it('fails for nodes that are full or exhausted', () => {
  expect(
    findings(node('a', { state: 'full' }), node('b', { state: 'exhausted' }), node('c', { state: 'full' })),
  ).toEqual([
    expect.stringMatching(/^fail: memory is exhausted at b,/),
    expect.stringMatching(/^fail: writes that add data are refused at a and c:/),
  ])
})

it('names the transfers that fill a node below its limit', () => {
  const [finding] = findings(node('a', { state: 'full', transferBytes: 80 * MIB }))
  expect(finding).toContain('80 MiB more for transfers')
})

it('warns of a backlog near its budget only if a member delays garbage collection', () => {
  const backlog = { backlogBytes: 24 * MIB }
  expect(findings(node('a', backlog))).toHaveLength(1)
  expect(findings(node('a', backlog, { tombstonesAwait: ['c'] }))[1]).toMatch(
    /^warn: .* waits for c, .* 24 MiB of 25 MiB$/,
  )
})

it('reports a member that is out of sync instead of the backlog', () => {
  const waiting = node('a', { backlogBytes: 26 * MIB }, { tombstonesAwait: ['c'], outOfSync: ['c'] })
  expect(findings(waiting).slice(1)).toEqual([expect.stringMatching(/^warn: c is out of sync: a collected/)])
})

it('warns of nodes that evict different prefixes', () => {
  expect(findings(node('a', { evictPrefixes: ['cache/'] }), node('b'))[1]).toBe(
    'warn: the nodes evict different prefixes: cache/ at a; none at b',
  )
})
