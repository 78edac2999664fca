/** A command that changes data finishes its work although its reader has gone, as after `| head`. */

import { expect, it } from 'vitest'
import { startNode } from '../support/nodes.ts'
import { run } from './command.ts'
import { RECORDING } from './history-setup.ts'

const outputFails = Object.assign(new Error('write EPIPE'), { code: 'EPIPE' })

it('revert undoes all selected changes', async () => {
  const node = await startNode(RECORDING)
  await node.batch(Array.from({ length: 1_200 }, (_, value) => ({ type: 'put', key: `shop/${value}`, value })))
  const { code } = await run(['revert', 'shop/', '--since', '1h', '--yes', '--url', node.url], { outputFails })
  expect(await node.count('shop/')).toBe(0)
  expect(code).toBe(0)
})
