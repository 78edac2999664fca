/** `hearsay export` works with nodes that do not know typed scans. */

import { expect } from 'vitest'
import { RELEASES, unpackRelease } from '../../scripts/proof/release.ts'
import { run } from '../cli/command.ts'
import { atEnd } from '../support/cleanup.ts'
import { QUIET } from '../support/nodes.ts'
import { itNeeds } from '../support/system.ts'

itNeeds('tar')('a node of 0.3.0 is exported with the types of its values', async () => {
  const released = await unpackRelease(RELEASES.find(({ name }) => name === '0.3.0') ?? expect.unreachable())
  atEnd(released.remove)
  await using node = await released.createNode({ ...QUIET, name: 'a' })
  const stdin = '{"key":"a","type":"set","value":["x"]}\n{"key":"b","value":["x"]}\n'
  await run(['import', '--url', node.url], { stdin })
  expect((await run(['export', '--url', node.url])).stdout).toBe(stdin)
})
