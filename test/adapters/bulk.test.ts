/** On an embedded node, an adapter reads any number of keys at one instant. */

import { expect, it } from 'vitest'
import { KeyvHearsay } from '../../src/adapters/keyv.ts'
import { HearsayLevel } from '../../src/adapters/level.ts'
import { string } from '../../src/client/codecs/codec.ts'
import { startNode } from '../support/nodes.ts'

const KEYS = Array.from({ length: 2_500 }, (_, at) => `k${at}`)
const ENDS = ['k0', 'k2499']

it.each(['Level', 'Keyv'])('a large getMany of %s shows all of a batch or none of it', async (name) => {
  const node = await startNode<string>({ codec: string })
  const adapter = name === 'Level' ? new HearsayLevel(node) : new KeyvHearsay(node)
  const write = (value: string) => node.batch(ENDS.map((key) => ({ type: 'put', key, value })))
  await write('old')
  const reading = adapter.getMany(KEYS)
  await write('new')
  const values = await reading
  expect(values.filter((value) => value !== undefined)).toEqual(['old', 'old'])
})
