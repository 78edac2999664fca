/** For a node without the feature `spare`, the client itself keeps a batch from changing a whole collection. */

import { describe, expect, it } from 'vitest'
import { RELEASES } from '../../scripts/proof/release.ts'
import { isKnownTo } from '../../src/core/protocol/features.ts'
import type { HearsayNode } from '../../src/node/create-node.ts'
import { atEnd } from '../support/cleanup.ts'
import { eventually, QUIET, startClient, startNode } from '../support/nodes.ts'
import { AT_ONE_FIELD, COLLECTIONS, rowOf } from '../support/row-batches.ts'
import { hideWarnings } from '../support/warnings.ts'
import { useRelease } from './unpacked-release.ts'

hideWarnings()

const REFUSED = { code: 'ERR_INVALID_ARGUMENT', maybeApplied: false }

describe.each(RELEASES.filter(({ name }) => !isKnownTo(name, 'spare')))('at a node of $commit, a batch', (release) => {
  const released = useRelease(release)
  const itWithCollections = it.runIf(release.features.includes('merged values'))

  async function startOldNode(): Promise<HearsayNode> {
    const node = await released().createNode({ ...QUIET, name: 'old' })
    atEnd(() => node.close())
    return node
  }

  it('with a row keeps its place among the writes, even before the client has connected', async () => {
    const kv = startClient((await startOldNode()).url)
    await Promise.all([
      kv.put('a', 'early'),
      kv.batch([rowOf('a'), rowOf('b')]),
      kv.put('b', 'late'),
      kv.batch([rowOf('c')]),
    ])
    expect(await kv.getMany(['a', 'b', 'c'])).toEqual(['row', 'late', 'row'])
  })

  it('that is aborted during its check is not written, and lets later writes pass', async () => {
    const kv = startClient((await startOldNode()).url)
    await kv.put('connected', true)
    const stop = new AbortController()
    const calls = [kv.batch([rowOf('a')], { signal: stop.signal }), kv.put('b', 'late')]
    stop.abort()
    expect(await Promise.allSettled(calls)).toMatchObject([
      { reason: { maybeApplied: false } },
      { status: 'fulfilled' },
    ])
    expect(await kv.has('a')).toBe(false)
  })

  itWithCollections.each(Object.entries(COLLECTIONS))('spares a %s that a pending write creates', async (_, fill) => {
    const kv = startClient((await startOldNode()).url)
    const calls = [kv.batch([rowOf('first')]), fill(kv)]
    const refusals = AT_ONE_FIELD.map((one) => expect(kv.batch([rowOf('other'), one])).rejects.toMatchObject(REFUSED))
    await Promise.all([...calls, ...refusals, kv.put('last', 1)])
    expect(await kv.keys().toArray()).toEqual(['first', 'k', 'last'])
  })

  itWithCollections('keeps its place before an agreed write, and spares a collection with agree', async () => {
    const node = await startOldNode()
    await node.setVoters(['old'])
    const kv = startClient(node.url)
    await COLLECTIONS.map(kv)
    await kv.batch([rowOf('row')], { agree: true })
    await Promise.all([kv.batch([rowOf('row')]), kv.delete('row', { agree: true })])
    await expect(kv.batch([rowOf('k')], { agree: true })).rejects.toMatchObject(REFUSED)
    expect(await kv.getMany(['k', 'row'])).toEqual([{ a: 1, b: 1 }, undefined])
  })

  itWithCollections('is checked after a failover from a current node', async () => {
    const old = await startOldNode()
    const current = await startNode({ name: 'current', seeds: [old.url] })
    const kv = startClient([current.url, old.url])
    await COLLECTIONS.map(kv)
    await eventually(async () => (await old.map('k').size()) === 2)
    const closing = current.close()
    await Promise.all([
      expect(kv.batch([rowOf('k')])).rejects.toMatchObject(REFUSED),
      kv.batch([rowOf('row')]),
      closing,
    ])
    await expect(kv.batch([rowOf('k')])).rejects.toMatchObject(REFUSED)
    expect(await kv.getMany(['k', 'row'])).toEqual([{ a: 1, b: 1 }, 'row'])
  })
})
