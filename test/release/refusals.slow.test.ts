/** Nodes before the previous release are refused, with the upgrade path, wherever they can be recognized. */

import { describe, expect, it } from 'vitest'
import { RELEASES } from '../../scripts/proof/release.ts'
import { eventually, QUIET, startClient, startNode } from '../support/nodes.ts'
import { useRelease } from './unpacked-release.ts'

const UNSUPPORTED = RELEASES.slice(0, -1)
/** To a peer, the later ones send the same hello as 0.9.0. */
const RECOGNIZED_BY_PEERS = UNSUPPORTED.filter(({ name }) => name < '0.7.0')

describe.each(UNSUPPORTED)('a client beside a node of $name', (release) => {
  const released = useRelease(release)

  it('fails with the upgrade path', async () => {
    await using old = await released().createNode({ ...QUIET, name: 'old' })
    await expect(startClient(old.url).put('k', 'v')).rejects.toMatchObject({
      code: 'ERR_PROTOCOL',
      message: expect.stringContaining('upgrade all nodes to 0.9.0'),
    })
  })

  it('uses its other address', async () => {
    await using old = await released().createNode({ ...QUIET, name: 'old' })
    const node = await startNode()
    await startClient([old.url, node.url]).put('k', 'v')
    expect(await node.get('k')).toBe('v')
  })

  it('connects once that node is upgraded', async () => {
    const old = await released().createNode({ ...QUIET, name: 'old' })
    const client = startClient(old.url)
    await expect(client.get('k')).rejects.toMatchObject({ code: 'ERR_PROTOCOL' })
    await old.close()
    const node = await startNode({ listen: new URL(old.url).host })
    await node.put('k', 'v')
    await expect.poll(() => client.get('k').catch(() => undefined)).toBe('v')
  })
})

describe.each(RECOGNIZED_BY_PEERS)('a node whose seed has $name', (release) => {
  const released = useRelease(release)

  it('reports that, and takes nothing from it', async () => {
    await using old = await released().createNode({ ...QUIET, name: 'old' })
    await old.put('k', 'v')
    const node = await startNode({ seeds: [old.url], joinTimeoutMs: 200 })
    const failure = await eventually(() => node.status().seedFailures[0])
    expect(failure?.reason).toContain('older than 0.9.0')
    expect(node.status().keys).toBe(0)
  })
})
