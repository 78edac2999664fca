/** Only the faults and limits that the manual names let a node lose a write by collecting garbage early. */

import { describe, expect, it } from 'vitest'
import type { SimNode } from '../../sim/cluster/sim-node.ts'
import { Circumstances } from '../../sim/oracle/circumstances.ts'
import { Ledger } from '../../sim/oracle/ledger.ts'
import type { Plan, Step } from '../../sim/plan/plan.ts'
import { Simulation } from '../../sim/run/simulation.ts'
import { planWith } from '../../sim/scenarios/scenario.ts'
import { SIM_EPOCH_MS } from '../../sim/time/world.ts'
import { collectionUpTo } from '../../src/core/model/collection.ts'
import { type Entry, liveEntry, tombstone } from '../../src/core/model/entry.ts'
import { hlcFromUnixMs } from '../../src/core/model/hybrid-clock.ts'
import type { LogRecord } from '../../src/core/protocol/log-record.ts'
import { ReplicaBench } from '../core/replica-bench.ts'

const timeAt = (ms: number): number => hlcFromUnixMs(SIM_EPOCH_MS + ms)
const [NEAR, FAR] = ['n1/1/0/aaaaaaaaaa', 'n2/1/0/bbbbbbbbbb']
const FAR_WRITE = liveEntry('k', timeAt(30_000), FAR, Uint8Array.of(2))
const PARTITION = { kind: 'partition', atMs: 20_000, forMs: 30_000, parts: [['n1'], ['n2']] } as const
const slowAt = (atMs: number): Step => ({ kind: 'slowSync', atMs, forMs: 9_000, node: 'n2' }) as Step

function follow(circumstances: Circumstances, more: Partial<Plan>): Circumstances {
  const plan = planWith({ seed: 1, nodes: 3, lengthMs: 60_000, steps: [PARTITION], ...more })
  circumstances.follow({ plan, wasWrongClockBelieved: () => false, hasProgramCausedFault: () => false })
  return circumstances
}

it.each<[boolean, string, Partial<Plan>]>([
  [false, 'a partition', {}],
  [false, 'a crash', { steps: [{ kind: 'crash', atMs: 9_000, forMs: 9_000, node: 'n2', isSilent: false }] }],
  [false, 'a slow disk long after the write', { steps: [PARTITION, slowAt(40_000)] }],
  [true, 'a slow disk before the write', { steps: [PARTITION, slowAt(25_000)] }],
  [true, 'a partition with a bridge', { steps: [{ ...PARTITION, bridge: 'n3' }] }],
  [true, 'a slow line', { sites: [{ nodes: ['n2'], bytesPerSecond: 4_000 }] }],
])('sparing may fail (%s) after %s', (mayFail, _, plan) => {
  expect(follow(new Circumstances(), plan).mayDefeatSparing(FAR_WRITE)).toBe(mayFail)
})

it.each<[boolean, string, Partial<Plan>]>([
  [false, 'small offsets', { clocksMs: [0.01, 300, -200] }],
  [true, 'large offsets', { clocksMs: [0, 1_500, -1_500] }],
  [true, 'a fault', { steps: [{ kind: 'skew', atMs: 0, forMs: 9_000, node: 'n2', offMs: 900, isBelieved: true }] }],
])('a member may be forgotten (%s) if the nodes have believed clocks with %s', (mayBeForgotten, _, plan) => {
  const scene = new Simulation(planWith({ seed: 1, nodes: 3, clients: 0, lengthMs: 60_000, steps: [], ...plan }))
  scene.course().next()
  scene.world.run(1_000)
  expect(scene.ledger.exemptions.wasWrongClockBelieved()).toBe(true)
  expect(scene.ledger.circumstances.mayBeForgotten('n2')).toBe(mayBeForgotten)
  expect(scene.ledger.circumstances.mayDefeatSparing(FAR_WRITE)).toBe(mayBeForgotten)
})

describe('the write of a cut-off member whose tombstone was collected early', () => {
  function mayReappear(earlierWriteMs: number | undefined, plan: Partial<Plan> = {}): boolean {
    const ledger = new Ledger()
    follow(ledger.circumstances, plan)
    const { replica } = ReplicaBench.ready('n1')
    const log = (name: string, record: LogRecord): void => {
      const node = { name, host: name === 'n1' ? { replica } : undefined } as SimNode
      ledger.stepped(node, { kind: 'turn' }, [{ kind: 'append', index: 0, record }], 0)
    }
    const write = (name: string, entry: Entry): void =>
      log(name, { kind: 'write', origin: entry.origin, upTo: entry.time, entries: [entry] })
    const deletion = tombstone('k', timeAt(35_000), NEAR)
    log('n1', { kind: 'member', origin: FAR, address: '' })
    if (earlierWriteMs !== undefined) write('n1', liveEntry('k', timeAt(earlierWriteMs), NEAR, Uint8Array.of(1)))
    write('n2', FAR_WRITE)
    write('n1', deletion)
    replica.coverage.noteWrite(NEAR, deletion.time)
    log('n1', { kind: 'earlyFloor', ...collectionUpTo(deletion.time) })
    return ledger.isCornerCase('k', FAR_WRITE)
  }

  it.each([undefined, 28_000])('may reappear if the key was new, or first written at %s ms', (earlierWriteMs) => {
    expect(mayReappear(earlierWriteMs)).toBe(true)
  })

  it('must not reappear if the key existed before the absence', () => {
    expect(mayReappear(10_000)).toBe(false)
  })

  it('may reappear even then if the key is in a cache', () => {
    expect(mayReappear(10_000, { memory: { limitsBytes: [], backlogKeepMs: 1_000, evictPrefixes: ['k'] } })).toBe(true)
  })
})
