/** Checkers do not judge too early what is still in progress, for example when the faults end. */

import { describe, expect, it, vi } from 'vitest'
import { FailureDetection } from '../../sim/checkers/members/failure-detection.ts'
import { joining } from '../../sim/checkers/members/joining.ts'
import { ReadyNodes } from '../../sim/checkers/members/ready-nodes.ts'
import { VoterLists } from '../../sim/checkers/members/voter-lists.ts'
import { Expiry } from '../../sim/checkers/replicas/expiry.ts'
import { Idle } from '../../sim/checkers/traffic/idle.ts'
import type { Step } from '../../sim/plan/plan.ts'
import { Simulation } from '../../sim/run/simulation.ts'
import { planWith } from '../../sim/scenarios/scenario.ts'
import { tombstone } from '../../src/core/model/entry.ts'
import { hlcFromUnixMs } from '../../src/core/model/hybrid-clock.ts'
import type { Effect } from '../../src/core/protocol/step.ts'
import { endRun, replicaOf, sceneAt } from './running-scene.ts'

/** Returns the time at which the cluster has become idle. */
function runToEnd(scene: Simulation): number {
  let idleMs = 0
  for (const untilMs of scene.course()) {
    scene.world.run(untilMs)
    if (scene.phase === 'whole') idleMs = untilMs
  }
  return idleMs
}

it('I10: a watch need not know of an expiry that the clock of its node has jumped over since the last tick', () => {
  const steps: Step[] = [
    { kind: 'watch', atMs: 2_000, client: 'c1', prefix: '' },
    { kind: 'put', atMs: 2_200, client: 'c1', key: 'k', value: 'v', ttlMs: 10_000 },
  ]
  const scene = sceneAt(3_000, { nodes: 1, clients: 1, steps })
  const checker = scene.checkers.find(({ id }) => id === 'I10') ?? expect.unreachable()
  scene.phase = 'idle'
  scene.world.run(4_000)
  replicaOf(scene, 'n1').state.clock.observe(hlcFromUnixMs(scene.unixMs + 30_000), scene.unixMs)
  expect(scene.node('n1').host?.reads.get('k')?.kind).toBe('tombstone')
  expect(() => checker.finish?.()).not.toThrow()
})

it('I11: a node that is killed after a long join has been down only since then', () => {
  const scene = sceneAt(3_000, { nodes: 2 })
  const checker = new FailureDetection(scene)
  const joiner = scene.node('n2')
  const isServing = vi.spyOn(joiner, 'isServing', 'get').mockReturnValue(false)
  checker.sample()
  isServing.mockRestore()
  scene.world.run(45_000)
  joiner.crash('none', true)
  expect(replicaOf(scene, 'n1').members.get('n2')?.status).toBe('alive')
  expect(() => checker.sample()).not.toThrow()
})

describe('I14: an idle node that lists its links after an envelope', () => {
  /** The run of this seed has the long idle phase, in which traffic is checked. */
  const plan = planWith({ seed: 3, nodes: 1, clients: 0, lengthMs: 2_000, steps: [] })

  function list({ isMesh }: { readonly isMesh: boolean }): void {
    const envelopeMs = runToEnd(new Simulation(plan, { checkers: [] })) - 1
    const scene = new Simulation(plan, { checkers: [(scene) => new Idle(scene)], counted: endRun })
    const node = scene.node('n1')
    const send = vi.fn((kind: string) => {
      const effect = { kind: 'send', to: ['n2'], message: { body: { kind } } } as unknown as Effect
      vi.spyOn(replicaOf(scene, 'n1').membership.topology, 'isMesh', 'get').mockReturnValue(isMesh)
      scene.checkers[0]?.stepped?.(node, node.now(), { kind: 'tick' }, [effect])
    })
    scene.world.schedule(envelopeMs, () => send('envelope'))
    scene.world.schedule(envelopeMs + 9_000, () => send('links'))
    runToEnd(scene)
    expect(send).toHaveBeenLastCalledWith('links')
  }

  it('may still have its relay in a large cluster', () => {
    expect(() => list({ isMesh: false })).not.toThrow()
  })

  it('needs no relay in a mesh', () => {
    expect(() => list({ isMesh: true })).toThrow(/n1 sends a links/)
  })
})

describe('I18: a tombstone that stays for six seconds after it was due', () => {
  function keep({ hasHeldTouch }: { readonly hasHeldTouch: boolean }): void {
    const scene = sceneAt(3_000, { nodes: 1 })
    const { store, origin } = replicaOf(scene, 'n1')
    const checker = new Expiry(scene)
    const sample = (): void => {
      vi.spyOn(store, 'all').mockReturnValueOnce([tombstone('k', 1, origin)])
      checker.sample()
    }
    sample()
    store.hasHeldTouch = hasHeldTouch
    scene.world.run(9_000)
    sample()
  }

  it('is correct if the node has received its first touch meanwhile', () => {
    expect(() => keep({ hasHeldTouch: true })).not.toThrow()
  })

  it('is wrong otherwise', () => {
    expect(() => keep({ hasHeldTouch: false })).toThrow(/n1 still holds tombstone/)
  })
})

describe('I19: a node that still awaits a member at the end', () => {
  const sites = ['n2', 'n3'].map((name) => ({ nodes: [name], isUnreachable: true }))

  /** Ends the run now, and continues until the checker has decided. */
  function finish(scene: Simulation): void {
    const checker = joining(scene)
    checker.finish?.()
    while (checker.isUndecided?.()) {
      scene.world.run(scene.world.nowMs + 1_000)
      checker.sample?.()
    }
  }

  it('may be a shop that has just restarted', () => {
    const steps: Step[] = [{ kind: 'crash', atMs: 8_000, forMs: 1_000, node: 'n2', isSilent: false }]
    const scene = sceneAt(12_000, { sites, steps })
    expect(replicaOf(scene, 'n2').awaitedMembers).toEqual(['n3'])
    expect(() => finish(scene)).not.toThrow()
  })

  it('may be a shop that has just learned of another one after a partition', () => {
    const steps: Step[] = [{ kind: 'partition', atMs: 0, forMs: 8_000, parts: [['n1', 'n3'], ['n2']] }]
    const scene = sceneAt(12_000, { sites, steps })
    expect(replicaOf(scene, 'n2').awaitedMembers).toEqual(['n3'])
    expect(() => finish(scene)).not.toThrow()
  })

  /** n2 awaits n3 for seven seconds after the faults, which is longer than a calm run continues. Returns the counted wait. */
  function awaitMember({ isHalfOpen }: { readonly isHalfOpen: boolean }): number {
    const steps: Step[] = isHalfOpen ? [{ kind: 'halfOpen', atMs: 0, forMs: 0, pairs: [['n3', 'n2']] }] : []
    const lengthMs = 3_000
    const scene = new Simulation(planWith({ seed: 1, nodes: 3, clients: 0, lengthMs, steps }), { checkers: [joining] })
    const awaited = () => (scene.world.nowMs < lengthMs + 7_000 ? ['n3'] : [])
    scene.world.schedule(lengthMs, () => {
      vi.spyOn(replicaOf(scene, 'n2'), 'awaitedMembers', 'get').mockImplementation(awaited)
    })
    // Delayed frames can keep the link in that state for this long.
    if (isHalfOpen) scene.world.schedule(lengthMs + 3_999, () => scene.network.halfOpen('n3', 'n2'))
    runToEnd(scene)
    return scene.ledger.waits.counts['ms until all nodes are ready'] ?? 0
  }

  it('may wait for a half-open link to time out', () => {
    expect(awaitMember({ isHalfOpen: true })).toBe(0)
  })

  it('is counted if it waits as long over a working link', () => {
    expect(awaitMember({ isHalfOpen: false })).toBeGreaterThan(0)
  })
})

describe('I19: a node that becomes ready without a write of its peer', () => {
  function findingAfterSamples(everyMs: number): string | undefined {
    const scene = sceneAt(3_000, { nodes: 2 })
    const readyNodes = new ReadyNodes(scene)
    readyNodes.started(scene.node('n2'))
    for (let sample = 0; sample < 8; sample++) {
      scene.world.run(scene.world.nowMs + everyMs)
      const { latestWrites } = replicaOf(scene, 'n1').coverage
      vi.spyOn(latestWrites, 'toEntries').mockReturnValueOnce([['gone/1/1/aaaaaaaaaa', 5]])
      readyNodes.sample()
      vi.mocked(latestWrites.toEntries).mockRestore()
    }
    return readyNodes.checkReady(scene.node('n2'), replicaOf(scene, 'n2'))
  }

  it('is correct if the peer has had it for less than a second, however often that was sampled', () => {
    expect(findingAfterSamples(100)).toBeUndefined()
  })

  it('is wrong if the peer has had it for eight seconds', () => {
    expect(findingAfterSamples(1_000)).toMatch(/n2 is ready, but lacks the write/)
  })
})

it('I35: the run waits for frozen voters, whose next list may already be decided', () => {
  const scene = sceneAt(3_000)
  const { world } = scene
  const { host } = scene.node('n1')
  const { election } = replicaOf(scene, 'n1').voting
  const checker = new VoterLists(scene)
  host?.command({ kind: 'autoVoters' }, () => {})
  world.run(4_000)
  expect(checker.isWaiting()).toBe(false)
  host?.command({ kind: 'nameVoters', nodes: ['n2'], isAgain: false }, () => {})
  while (election.mayGrant && world.nowMs < 5_000) world.run(world.nowMs + 1)
  expect(checker.isWaiting()).toBe(true)
})
