/** A node checks its readiness and its memory limit beside members of a former release, which send nothing for that. */

import { describe, expect, it } from 'vitest'
import { releasesWith } from '../../scripts/proof/release.ts'
import { eventually, QUIET, startNode } from '../support/nodes.ts'
import { useRelease } from './unpacked-release.ts'

describe.each(releasesWith('agreement'))('a new node in a cluster of $commit', (release) => {
  const released = useRelease(release)

  it('becomes ready', async () => {
    await using first = await released().createNode({ ...QUIET, name: 'first' })
    await using second = await released().createNode({ ...QUIET, name: 'second', seeds: [first.url] })
    await second.put('k', 'v')
    const node = await startNode({ seeds: [first.url] })
    await eventually(() => node.status().awaitedMembers?.length === 0)
    expect(await node.get('k')).toBe('v')
  })

  it('is refused if its limit is below the data', async () => {
    await using old = await released().createNode({ ...QUIET, name: 'old' })
    await old.put('page', 'x'.repeat(102_400))
    await expect(startNode({ seeds: [old.url], memoryBytesMax: 512 })).rejects.toThrow(/is 512 bytes.* 100 KiB/)
    await old.put('new', 1)
  })
})
