/** A client whose node has lost its quorum moves its agreed calls and its candidates to another node. */

import { expect, it } from 'vitest'
import type { HearsayNode } from '../../src/node/create-node.ts'
import { eventually, startClient, startCluster, startVoter } from '../support/nodes.ts'

const agree = { agree: true } as const
const addOne = (count = 0): number => count + 1

async function startVoters() {
  const nodes = await startCluster('abc', { faults: true })
  await nodes[0].setVoters(['a', 'b', 'c'])
  for (const node of nodes) await node.update('count', (count) => addOne(count as number))
  return nodes
}

function refuseLinks(node: HearsayNode, names: string): Promise<unknown> {
  return startClient(node.url, { discover: false }).admin.fault([...names])
}

it('moves agreed calls once each, keeps plain calls at its node, and reads its own writes', async () => {
  const [a, , c] = await startVoters()
  const kv = startClient<number>(c.url)
  await kv.put('gone', 1, agree)
  await refuseLinks(c, 'ab')
  const [counts] = await Promise.all([
    Promise.all([kv.update('count', addOne), kv.update('count', addOne)]),
    kv.delete('gone', agree),
    kv.put('plain', 1),
  ])
  expect(counts).toEqual([4, 5])
  expect(await a.get('count', agree)).toBe(5)
  expect(kv.node).toBe('c')
  expect(c.getSync('count')).toBe(3)
  expect(c.getSync('plain')).toBe(1)
  expect(a.getSync('plain')).toBeUndefined()
  expect(await kv.getMany(['count', 'plain'])).toEqual([5, 1])
  expect(await kv.has('gone')).toBe(false)

  await refuseLinks(c, '')
  await eventually(() => c.getSync('count') === 5)
  await refuseLinks(a, 'bc')
  await refuseLinks(c, 'ab')
  expect(await kv.get('count')).toBe(5)
})

it('moves a candidate that waits, and keeps its lease on the other connection', async () => {
  const [a, , c] = await startVoters()
  const kv = startClient(c.url)
  const former = await a.acquire('job')
  const waiting = kv.acquire('job', { timeout: 30_000 })
  await kv.has('count')
  await refuseLinks(c, 'ab')
  await former.release()
  const lease = await waiting
  await lease.save('moved')
  await kv.close()
  expect((await a.acquire('job', { timeout: 30_000 })).state).toBe('moved')
})

it('passes over dead addresses and nodes of another cluster', async () => {
  const [[a, , c], stranger, dead] = await Promise.all([startVoters(), startVoter(), startVoter()])
  const kv = startClient<number>([c.url, dead.url, stranger.url, a.url], { discover: false })
  await kv.has('count')
  await dead.close()
  await refuseLinks(c, 'ab')
  expect(await kv.update('count', addOne)).toBe(4)
  expect(stranger.getSync('count')).toBeUndefined()
})

it('names the missing quorum if no node has one, and succeeds when one returns', async () => {
  const [a, , c] = await startVoters()
  const kv = startClient<number>(c.url)
  await kv.has('count')
  await Promise.all([refuseLinks(c, 'ab'), refuseLinks(a, 'bc')])
  const patient = kv.update('count', addOne, { timeout: 30_000 })
  const failure = { code: 'ERR_NO_MAJORITY', maybeApplied: false }
  await expect(kv.put('k', 1, { ...agree, timeout: 4_000 })).rejects.toMatchObject(failure)
  await refuseLinks(a, '')
  expect(await patient).toBe(4)
})
