/** `hearsay export` works with nodes that do not know typed scans. */

import { describe, expect, it } from 'vitest'
import { RELEASES } from '../../scripts/proof/release.ts'
import { run } from '../cli/command.ts'
import { atEnd } from '../support/cleanup.ts'
import { QUIET } from '../support/nodes.ts'
import { useRelease } from './unpacked-release.ts'

describe.each(RELEASES.filter(({ commit }) => commit === '4caf57d4'))('a node of $commit', (release) => {
  const released = useRelease(release)

  it('is exported with the types of its values', async () => {
    const node = await released().createNode({ ...QUIET, name: 'a' })
    atEnd(() => node.close())
    const stdin = '{"key":"a","type":"set","value":["x"]}\n{"key":"b","value":["x"]}\n'
    await run(['import', '--url', node.url], { stdin })
    expect((await run(['export', '--url', node.url])).stdout).toBe(stdin)
  })
})
