/** A read of several pages returns every element that exists throughout, whatever is written between the pages. */

import { expect, it } from 'vitest'
import { PAGE_ELEMENTS } from '../../../src/client/store/element-pages.ts'
import type { HearsayNode } from '../../../src/node/create-node.ts'
import { startNode } from '../../support/nodes.ts'

const PLAYERS = 2.5 * PAGE_ELEMENTS

/** Three players share each score. */
async function withBoard(): Promise<HearsayNode> {
  const node = await startNode()
  for (let from = 0; from < PLAYERS; from += 1_000) {
    const players = Array.from({ length: 1_000 }, (_, at) => from + at)
    await Promise.all(players.map((player) => node.ranking('board').set(`p${player}`, Math.floor(player / 3))))
  }
  await node.ranking('board').size()
  return node
}

it.each([undefined, PAGE_ELEMENTS + 5_000])('top with limit %s has a player who rises meanwhile', async (limit) => {
  const board = (await withBoard()).ranking('board')
  const top = board.top({ limit })
  await board.set(`p${PLAYERS / 2}`, PLAYERS)
  expect(new Map(await top).has(`p${PLAYERS / 2}`)).toBe(true)
})

it('a long top of a quiet ranking equals topSync, which reads by score', async () => {
  const board = (await withBoard()).ranking('board')
  for (const options of [{}, { limit: 10_001 }, { limit: 10_001, reverse: true }, { min: 100, max: 5_000 }])
    expect(await board.top(options)).toEqual(board.topSync(options))
})

it('a value that is deleted between the pages reads as missing, not as a part', async () => {
  const node = await startNode()
  const members = Array.from({ length: PAGE_ELEMENTS + 1_000 }, (_, at) => String(at).padStart(100, '0'))
  for (let from = 0; from < members.length; from += 1_000)
    await node.set('set').add(...members.slice(from, from + 1_000))
  await node.set('set').size()
  const [whole, values] = [node.get('set'), node.set('set').values()]
  await Promise.resolve()
  await node.delete('set')
  expect(await whole).toBeUndefined()
  expect((await values).size).toBe(0)
})
