/** Nodes before 0.7.0 can only begin a watch with the state, which must never reach a watcher of changes. */

import { expect, it } from 'vitest'
import { RELEASES } from '../../scripts/proof/release.ts'
import { connect } from '../../src/client/index.ts'
import { QUIET } from '../support/nodes.ts'
import { useRelease } from './unpacked-release.ts'

const released = useRelease(RELEASES.find(({ commit }) => commit === '36cd601a') ?? expect.unreachable())

it('a node of 0.6.0 makes a watch of changes only fail, and keeps serving the client', async () => {
  await using old = await released().createNode({ ...QUIET, name: 'old' })
  await old.put('k', 1)
  await using client = await connect(old.url)
  await expect(client.watch({ changesOnly: true }).next()).rejects.toMatchObject({
    code: 'ERR_UNREACHABLE',
    message: expect.stringContaining('changesOnly'),
  })
  expect(await client.get('k')).toBe(1)
})
