/** Programs under `simulate` add nodes, and remove them permanently. */

import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { counterOf } from '../../../sim/oracle/exemptions.ts'
import { addNode, killNode, stopNode } from '../../../sim/program/fleet.ts'
import { simulateStrictly } from '../../../sim/program/simulate.ts'
import { ReplicaContext } from '../../../src/core/context/replica-context.ts'
import { Election } from '../../../src/core/election/election.ts'
import { holds } from './simulate-setup.ts'

describe('a program with changing nodes', () => {
  it.each([true, false])('replaces all nodes by fewer, with isDiskless: %s', async (isDiskless) => {
    await holds({
      isDiskless,
      seconds: 5,
      async workload(cluster) {
        await cluster.connect('n1').put('k', 'v')
        expect(addNode(cluster)).toBe('n4')
        addNode(cluster, { isDiskless: !isDiskless })
        await cluster.sleep(3_000)
        killNode(cluster, 'n3')
        cluster.pause('n2')
        await Promise.all([stopNode(cluster, 'n1'), stopNode(cluster, 'n2')])
        await cluster.sleep(10_000)
        expect(cluster.nodes).toEqual(['n4', 'n5'])
        const client = cluster.connect()
        expect(await client.get('k')).toBe('v')
        const members = (await client.admin.members()).map(({ name }) => name)
        expect(members.sort()).toEqual([...(isDiskless ? [] : ['n1', 'n2']), 'n3', 'n4', 'n5'])
      },
    })
  })

  it('breaks no invariant by killing most voters', async () => {
    await holds({
      seconds: 1,
      async workload(cluster) {
        await cluster.connect().put('k', 'v', { agree: true })
        for (const name of ['n1', 'n2']) killNode(cluster, name)
      },
    })
  })

  it('breaks no invariant by stopping most fixed voters', async () => {
    await holds({
      seconds: 1,
      async workload(cluster) {
        await cluster.sleep(5_000)
        await cluster.connect().admin.setVoters(['n1', 'n2', 'n3'])
        for (const name of ['n1', 'n2']) await stopNode(cluster, name)
      },
    })
  })

  it('fails if automatic voters stop cleanly without handing over their seats', async () => {
    const depart = vi.spyOn(Election.prototype, 'depart').mockImplementation(() => {})
    onTestFinished(() => depart.mockRestore())
    const { violation } = await simulateStrictly({
      seconds: 1,
      async workload(cluster) {
        await cluster.connect().put('k', 'v', { agree: true })
        await cluster.sleep(2_000)
        for (const name of ['n1', 'n2']) await stopNode(cluster, name)
      },
    })
    expect(violation?.message).toMatch(/I35/)
  })

  it('demands the hand-over of a seat across a fast line too', async () => {
    const run = () =>
      simulateStrictly({
        seconds: 1,
        isDiskless: true,
        sites: [{ nodes: ['n3'], delayMs: 1 }],
        async workload(cluster) {
          await cluster.connect().put('k', 'v', { agree: true })
          await cluster.sleep(2_000)
          for (const name of ['n1', 'n2']) await stopNode(cluster, name)
        },
      })
    expect((await run()).violation).toBeUndefined()
    const isHandingOver = vi.spyOn(Election.prototype, 'isHandingOver').mockReturnValue(false)
    onTestFinished(() => isHandingOver.mockRestore())
    expect((await run()).violation?.id).toBe('I35')
  })

  it('fails if the stable time is never known, also after both seeds were replaced', async () => {
    const run = () =>
      simulateStrictly({
        seconds: 1,
        async workload(cluster) {
          for (const name of ['n1', 'n2']) {
            await cluster.sleep(3_000)
            killNode(cluster, name)
            addNode(cluster)
          }
        },
      })
    const correct = await run()
    expect(correct.violation).toBeUndefined()
    expect(correct.counts).not.toHaveProperty([counterOf('strandedByProgram')])
    const stableTime = vi.spyOn(ReplicaContext.prototype, 'stableTime').mockReturnValue(undefined)
    onTestFinished(() => stableTime.mockRestore())
    expect((await run()).violation?.id).toBe('I12')
  })

  it.each([
    [2_000, true],
    [31_000, false],
  ])('excuses a missing hand-over %i ms after a partition has healed: %s', async (calmMs, isExcused) => {
    const depart = vi.spyOn(Election.prototype, 'depart').mockImplementation(() => {})
    onTestFinished(() => depart.mockRestore())
    const { violation } = await simulateStrictly({
      seconds: 1,
      async workload(cluster) {
        await cluster.connect().put('k', 'v', { agree: true })
        cluster.partition(['n1', 'n2'])
        await cluster.sleep(1_000)
        cluster.heal()
        await cluster.sleep(calmMs)
        for (const name of ['n1', 'n2']) await stopNode(cluster, name)
      },
    })
    expect(violation?.message).toEqual(isExcused ? undefined : expect.stringMatching(/I35/))
  })

  it.each([
    ['partition', 100],
    ['partition', 40_000],
    ['pause', 100],
    ['pause', 40_000],
  ])('demands a hand-over despite a %s of %i ms between two stops', async (fault, faultMs) => {
    const run = () =>
      simulateStrictly({
        seconds: 1,
        async workload(cluster) {
          await cluster.connect().put('k', 'v', { agree: true })
          await cluster.sleep(2_000)
          await stopNode(cluster, 'n1')
          await cluster.sleep(31_000)
          if (fault === 'pause') cluster.pause('n2')
          else cluster.partition(['n2'])
          await cluster.sleep(faultMs)
          if (fault === 'pause') cluster.resume('n2')
          else cluster.heal()
          await cluster.sleep(31_000)
          await stopNode(cluster, 'n2')
        },
      })
    expect((await run()).violation).toBeUndefined()
    const depart = vi.spyOn(Election.prototype, 'depart').mockImplementation(() => {})
    onTestFinished(() => depart.mockRestore())
    expect((await run()).violation?.message).toMatch(/I35/)
  })

  it('excuses a lost quorum if a voter crashes while a stopped one still has its seat', async () => {
    await holds({
      seconds: 1,
      async workload(cluster) {
        await cluster.connect().put('k', 'v', { agree: true })
        await cluster.sleep(2_000)
        await stopNode(cluster, 'n1')
        await cluster.sleep(31_000)
        cluster.crash('n2')
        cluster.start('n2')
        await cluster.sleep(31_000)
        await stopNode(cluster, 'n2')
      },
    })
  })

  it('needs no exemption if each voter recovers before the next one loses its data', async () => {
    const { counts } = await holds({
      isDiskless: true,
      seconds: 1,
      async workload(cluster) {
        await cluster.connect().put('k', 'v', { agree: true })
        for (const name of cluster.nodes) {
          await cluster.sleep(15_000)
          cluster.crash(name)
          cluster.start(name)
        }
      },
    })
    expect(counts).not.toHaveProperty([counterOf('votersWithLostDisks')])
  })

  it('cannot restart a removed node, remove the last one, or misspell an option', async () => {
    await holds({
      nodes: 2,
      seconds: 1,
      async workload(cluster) {
        await cluster.sleep(2_000)
        cluster.crash('n2')
        killNode(cluster, 'n2')
        expect(() => cluster.start('n2')).toThrow(/unknown node n2/)
        await expect(stopNode(cluster, 'n1')).rejects.toThrow(/last node/)
        expect(() => addNode(cluster, { diskless: true } as never)).toThrow(/only option/)
      },
    })
  })
})
