/** What the checkers excuse in a user's program is excused nowhere else, and the verdict admits skipped checks. */

import { afterEach, describe, expect, it, vi } from 'vitest'
import { FailureDetection } from '../../../sim/checkers/members/failure-detection.ts'
import { AgreedHistory } from '../../../sim/checkers/values/agreed-history.ts'
import { type Cluster, killNode } from '../../../sim/index.ts'
import { Network } from '../../../sim/network/network.ts'
import { WipedVoters } from '../../../sim/oracle/wiped-voters.ts'
import { simulateStrictly } from '../../../sim/program/simulate.ts'
import { Simulation } from '../../../sim/run/simulation.ts'
import { planWith } from '../../../sim/scenarios/scenario.ts'
import { Effects } from '../../../src/core/state/effects.ts'
import { endRun } from '../running-scene.ts'
import { holds } from './simulate-setup.ts'

afterEach(() => vi.restoreAllMocks())

it('does not excuse a false death by a saturated line in a plan', () => {
  vi.spyOn(Network.prototype, 'isSaturated', 'get').mockReturnValue(true)
  const plan = planWith({ seed: 1, nodes: 2, lengthMs: 60_000, steps: [] })
  const simulation = new Simulation(plan, { checkers: [(scene) => new FailureDetection(scene)], counted: endRun })
  const { world, network } = simulation
  // The checker does not know of this fault.
  world.schedule(20_000, () => network.disturb({ between: () => true, hold: true }))
  expect(() => {
    for (const untilMs of simulation.course()) world.run(untilMs)
  }).toThrow('I11 is broken')
})

it('does not count a clean stop as a crash', async () => {
  const noteCrash = vi.spyOn(WipedVoters.prototype, 'noteCrash')
  await holds({ nodes: 2, seconds: 0, workload: (cluster) => cluster.stop('n1') })
  expect(noteCrash.mock.calls.length).toBe(0)
})

it('says that the final checks were skipped after the only hub was removed', async () => {
  const result = await holds({
    seconds: 0,
    sites: ['n2', 'n3'].map((name) => ({ nodes: [name], isUnreachable: true, dialOnly: true })),
    workload: async (cluster) => killNode(cluster, 'n1'),
  })
  expect(result.agreedAfterMs).toBeNaN()
  expect(result.trace()).toMatch(/^Final checks skipped; no violation until/m)
  expect(result.report()).toContain('<title>seed 1: final checks skipped')
})

/** From now on, nodes do not send these kinds of messages. No checker knows of this fault. */
function dropMessages(kinds: readonly string[]): void {
  const { send } = Effects.prototype
  vi.spyOn(Effects.prototype, 'send').mockImplementation(function (this: Effects, ...message) {
    if (!kinds.includes(message[1].kind)) send.apply(this, message)
  })
}

describe('after the only hub was removed', () => {
  async function brokenBy(fault: (cluster: Cluster) => Promise<unknown>): Promise<string | undefined> {
    const { violation } = await simulateStrictly({
      seconds: 0,
      likeLocal: true,
      sites: [{ nodes: ['n2', 'n3'], isUnreachable: true }],
      async workload(cluster) {
        await fault(cluster)
        killNode(cluster, 'n1')
      },
    })
    return violation?.id
  }

  it('the linked nodes of a site must still agree', async () => {
    const id = await brokenBy((cluster) => {
      dropMessages(['push', 'pull', 'digest'])
      return cluster.connect('n2').put('k', 1)
    })
    expect(id).toBe('I3')
  })

  it('the agreed calls must still be linearizable', async () => {
    const { registerCalls } = AgreedHistory.prototype
    // Without the put, the read has returned a value that nobody wrote.
    vi.spyOn(AgreedHistory.prototype, 'registerCalls').mockImplementation(function (this: AgreedHistory, clock) {
      return registerCalls.call(this, clock).slice(1)
    })
    const id = await brokenBy(async (cluster) => {
      const kv = cluster.connect('n2')
      await kv.put('agreed/k', 1, { agree: true })
      await kv.get('agreed/k', { agree: true })
    })
    expect(id).toBe('I32')
  })
})

it.each([
  [false, ['n3']],
  [true, ['n2', 'n3']],
])('excuses (%s) that n1 hands nothing over to n2 while its links to %j stall', async (isExcused, peers) => {
  const { violation } = await simulateStrictly({
    seconds: 0,
    async workload(cluster) {
      await cluster.sleep(16_000)
      for (const peer of peers) cluster.hold('n1', peer)
      dropMessages(['push', 'piece'])
      await cluster.connect('n1').put('k', 1)
      await cluster.stop('n1')
      vi.restoreAllMocks()
    },
  })
  expect(violation?.message).toEqual(isExcused ? undefined : expect.stringMatching(/n1 stops, but no node that stays/))
})
