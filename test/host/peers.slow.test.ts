/** Clusters behind one seed name find each other. */

import { describe, expect, it } from 'vitest'
import { DiskStage, type Started } from './disk-stage.ts'

const SEED = 'seeds.test'

/** Makes these nodes answer at the seed, in turn. */
function answer(stage: DiskStage, nodes: readonly Started[]): void {
  let turn = 0
  stage.net.listen(SEED, (link) => {
    const events = nodes[turn++ % nodes.length]?.host.accept(link)
    if (events === undefined) throw new Error('too many links without a hello')
    events.opened()
    return events
  })
}

describe('two clusters behind one seed name with several addresses', () => {
  it('merge into one cluster, and discovery dials break no existing link', async () => {
    const stage = new DiskStage()
    const pair = async (names: readonly string[]): Promise<Started[]> => {
      const nodes = names.map((name) => stage.host(name, undefined, [SEED]))
      answer(stage, nodes)
      await stage.time.advance(10_000)
      return nodes
    }
    const all = [...(await pair(['a', 'b'])), ...(await pair(['c', 'd']))]
    const living = (): number[] =>
      all.map(({ host }) => host.members().filter(({ status }) => status === 'alive').length)
    expect(living()).toEqual([2, 2, 2, 2])
    answer(stage, all)
    await stage.time.advance(120_000)
    expect(living()).toEqual([4, 4, 4, 4])
    for (const { logged } of all) logged.length = 0
    const calls = stage.net.dialled.length
    await stage.time.advance(60_000)
    expect(stage.net.dialled.length).toBeGreaterThan(calls)
    expect(all.flatMap(({ logged }) => logged)).toEqual([])
  })
})
