/** I46: a lead that a node has believed before excuses its start only if it still has a log. */

import { expect, it } from 'vitest'
import { BelievedClocks } from '../../sim/checkers/replicas/believed-clocks.ts'
import type { SimNode } from '../../sim/cluster/sim-node.ts'
import type { Scene } from '../../sim/oracle/checker.ts'
import { SIM_EPOCH_MS } from '../../sim/time/world.ts'
import { hlcFromUnixMs } from '../../src/core/model/hybrid-clock.ts'
import type { Input, Now } from '../../src/core/protocol/step.ts'

const LEAD_MS = 30_000

/** n1 starts from a disk with these records, hears two correct clocks, and believes its former lead again. */
function startAhead(records: readonly object[], leadOfPeersMs = 0, joinMs = 0): void {
  const heartbeat = { origin: '', sequence: 1, closedTime: hlcFromUnixMs(SIM_EPOCH_MS + leadOfPeersMs) }
  const peers = ['n2', 'n3'].map((name) => ({
    name,
    clock: { aheadMostMs: 0, machineAheadMostMs: 0 },
    readMs: () => SIM_EPOCH_MS + leadOfPeersMs,
  }))
  const members = new Map(peers.map(({ name }) => [name, { heartbeat, knownMs: 0 }]))
  const clock = { aheadMostMs: LEAD_MS, offMs: LEAD_MS, changedMs: 0, isDateReplaced: () => false, monoMsAt: () => 0 }
  const node = {
    name: 'n1',
    clock,
    host: { replica: { members, state: { clock: { last: 0 } } } },
  } as unknown as SimNode
  const scene = { nodes: peers, machines: peers, world: { nowMs: 0 }, ledger: { recordsOf: () => records } }
  const checker = new BelievedClocks(scene as unknown as Scene)
  const now = { wallMs: SIM_EPOCH_MS + LEAD_MS } as Now
  checker.diskReplaced(node)
  checker.crashed(node)
  for (const { name } of peers) checker.stepped(node, now, { kind: 'linkUp', peer: name, heartbeat } as Input, [])
  scene.world.nowMs = joinMs
  const later = { wallMs: now.wallMs + joinMs } as Now
  checker.stepped(Object.assign(node, { isServing: true }), later, { kind: 'tick' }, [])
}

it('excuses a former lead that the log or the peers may still have', () => {
  expect(() => startAhead([{}])).not.toThrow()
  expect(() => startAhead([], LEAD_MS)).not.toThrow()
})

it('excuses a lead that the peers had at the beginning of a slow start', () => {
  expect(() => startAhead([], LEAD_MS, 2_300)).not.toThrow()
  expect(() => startAhead([], 0, 2_300)).toThrow(/off by 30000 ms/)
})

it('does not excuse a former lead at a start with an empty log', () => {
  expect(() => startAhead([])).toThrow(/off by 30000 ms/)
})
