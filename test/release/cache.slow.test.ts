/** A cache shares a cluster with releases that know neither the flag of agreed values nor removals without a value. */

import { describe, expect, it } from 'vitest'
import { releasesWith } from '../../scripts/proof/release.ts'
import { eventually, QUIET, startNode } from '../support/nodes.ts'
import { useRelease } from './unpacked-release.ts'

describe.each(releasesWith('agreement'))('a node of $commit', (release) => {
  const released = useRelease(release)

  it('receives the agreed values and removals of a cache by pull and by push', async () => {
    const cache = await startNode({ name: 'a', evictPrefixes: ['cache/'] })
    await cache.setVoters(['a'])
    await cache.put('cache/pulled', 1, { agree: true })
    await cache.map('cache/map').set('field', 'value')
    await cache.delete('cache/map')
    await using old = await released().createNode({ ...QUIET, name: 'b', seeds: [cache.url] })
    await cache.put('cache/pushed', 2, { agree: true })
    await eventually(async () => (await old.get('cache/pushed')) === 2)
    expect(await old.get('cache/pulled')).toBe(1)
    expect(await old.get('cache/map')).toBeUndefined()
    expect(old.status().counters.peerErrors).toBe(0)
  })
})
