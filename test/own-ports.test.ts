/** No other test can get the port of a stopped node, which its clients may still dial. */

import { expect, it } from 'vitest'
import { takeName } from '../src/platform/machine-name.ts'
import { startNode } from './support/nodes.ts'

it('keeps the port of a stopped node reserved', async () => {
  const node = await startNode()
  await node.close()
  expect(await takeName(`port/${new URL(node.url).port}`)).toBeUndefined()
})
