/** `hearsay diff` lists each counter, field and member once, and says "only" only if the other node lacks it. */

import { beforeEach, expect, it } from 'vitest'
import type { HearsayNode } from '../../src/node/create-node.ts'
import { startClient, startCluster } from '../support/nodes.ts'
import { run } from './command.ts'

let a: HearsayNode
let b: HearsayNode

beforeEach(async () => {
  ;[a, b] = await startCluster('ab', { faults: true })
  await Promise.all(Array.from({ length: 300 }, (_, at) => a.set('large').add(`m${at}`)))
  await a.map('cart').add('eggs')
  await a.counter('visits').add(1, { ack: 'all' })
  await startClient(a.url).admin.fault(['b'])
  await startClient(b.url).admin.fault(['a'])
})

async function diffLines(...flags: readonly string[]): Promise<readonly string[]> {
  const { stdout } = await run(['diff', a.url, b.url, '--settle', '0', ...flags])
  return stdout.split('\n').slice(0, -2)
}

it('reports increments on both nodes as concurrent', async () => {
  for (const node of [a, b]) await Promise.all([node.counter('new').add(), node.map('cart').add('eggs')])
  expect(await diffLines()).toEqual(['concurrent  cart field eggs', 'concurrent  new'])
  const [json = ''] = await diffLines('--json')
  const side = { deleted: false }
  expect(JSON.parse(json)).toMatchObject({ kind: expect.stringMatching(/^newer-/), concurrent: true, a: side, b: side })
})

it('tells a changed value from a new one', async () => {
  for (const key of ['new', 'visits']) await b.counter(key).add()
  for (const field of ['eggs', 'milk']) await b.map('cart').add(field)
  expect(await diffLines()).toEqual([
    'newer in B  cart field eggs',
    'only in B   cart field milk',
    'only in B   new',
    'newer in B  visits',
  ])
})

it('reports deletes as such', async () => {
  for (const key of ['cart', 'large', 'visits']) await b.delete(key)
  const lines = (await diffLines()).filter((line) => !line.includes('large field m'))
  expect(lines).toEqual(['cart field eggs', 'large', 'visits'].map((place) => `newer in B  ${place}, deleted in B`))
})

it('does not report a value that both nodes have deleted', async () => {
  for (const node of [a, b]) await node.delete('visits')
  expect(await diffLines()).toEqual([])
})
