/** I46: it is only counted if a node returns to a lead that was believed before. */

import { expect, it } from 'vitest'
import { BelievedClocks } from '../../sim/checkers/replicas/believed-clocks.ts'
import type { SimNode } from '../../sim/cluster/sim-node.ts'
import type { Scene } from '../../sim/oracle/checker.ts'
import { CountedFindings } from '../../sim/oracle/counted-findings.ts'
import { SIM_EPOCH_MS } from '../../sim/time/world.ts'
import type { Input, Now } from '../../src/core/protocol/step.ts'

const LEAD_MS = 30_000

/** n1 restarts, hears two correct clocks, and believes its own. Returns the counted checks that have a finding. */
function startAhead(formerLeadMs: number): readonly string[] {
  const heartbeat = { origin: '', sequence: 1 }
  const peers = ['n2', 'n3'].map((name) => ({ name, clock: { aheadMostMs: 0, machineAheadMostMs: 0 } }))
  const members = new Map(peers.map(({ name }) => [name, { heartbeat, knownMs: 0 }]))
  const clock = {
    aheadMostMs: formerLeadMs,
    offMs: LEAD_MS,
    changedMs: 0,
    isDateReplaced: () => false,
    monoMsAt: () => 0,
  }
  const node = {
    name: 'n1',
    clock,
    host: { replica: { members, state: { clock: { last: 0 } } } },
  } as unknown as SimNode
  const counted = new CountedFindings()
  const checker = new BelievedClocks({ machines: peers, world: { nowMs: 0 }, ledger: { counted } } as unknown as Scene)
  const now = { wallMs: SIM_EPOCH_MS + LEAD_MS } as Now
  checker.crashed(node)
  clock.aheadMostMs = LEAD_MS
  for (const { name } of peers) checker.stepped(node, now, { kind: 'linkUp', peer: name, heartbeat } as Input, [])
  checker.stepped(Object.assign(node, { isServing: true }), now, { kind: 'tick' }, [])
  return counted.findings.map(({ check }) => check)
}

it('counts a former lead, which the log or the peers may still have', () => {
  expect(startAhead(LEAD_MS)).toEqual(['I46 relapses'])
})

it.each([0, LEAD_MS / 2])('fails after a former lead of only %i ms', (formerLeadMs) => {
  expect(() => startAhead(formerLeadMs)).toThrow(/off by 30000 ms/)
})
