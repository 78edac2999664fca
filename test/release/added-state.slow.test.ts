/** This version reads what a release has stored beside its keys: revisions, early revocations and missed members. */

import { describe, expect, it } from 'vitest'
import { releasesWith } from '../../scripts/proof/release.ts'
import { run } from '../cli/command.ts'
import { newFolder } from '../platform/folders.ts'
import { eventually, QUIET, startNode } from '../support/nodes.ts'
import { spawnProgram, urlOf } from '../support/programs.ts'
import { OWNER, recordsIn } from './logged-records.ts'
import { useRelease } from './unpacked-release.ts'

describe.each(releasesWith('history'))('the history of $name', (release) => {
  const released = useRelease(release)

  it('can undo a change after the upgrade', async () => {
    const options = { ...QUIET, ...OWNER, dataDir: newFolder() }
    await using unrecorded = await released().createNode(options)
    await unrecorded.put('shop/milk', 100)
    await unrecorded.close()
    await using old = await released().createNode({ ...options, historyPrefixes: ['shop/'] })
    await old.put('shop/milk', 110)
    await old.close()
    const node = await startNode({ ...options, historyPrefixes: ['shop/'] })
    await run(['revert', 'shop/', '--since', '1h', '--yes', '--url', node.url])
    expect(await node.get('shop/milk')).toBe(100)
  })
})

describe.each(releasesWith('early revocations'))('the log of a new node of $name', (release) => {
  const released = useRelease(release)

  it('has the revocations that arrived ahead of its catch-up', async () => {
    const dataDir = newFolder()
    const key = 'hearsay/revoked/shop'
    await using seed = await released().createNode({ ...QUIET, name: 'seed' })
    await seed.put(key, 1)
    // A catch-up of one round trip would overtake the revocation.
    for (let at = 0; at < 40; at++) await seed.put(`filler ${at}`, 'x'.repeat(250_000))
    const options = { ...QUIET, ...OWNER, dataDir, seeds: [seed.url], joinTimeoutMs: 60_000 }
    await using old = await released().createNode(options)
    await old.close()
    expect(recordsIn(dataDir).find(({ kind }) => kind === 'revocations')).toMatchObject({ revocations: [{ key }] })
  })
})

describe.each(releasesWith('missed members'))('a node of $name that has forgotten half of its cluster', (release) => {
  const released = useRelease(release)

  it('does not claim to be fresh after the upgrade', async () => {
    const options = { ...QUIET, ...OWNER, dataDir: newFolder() }
    const peer = spawnProgram(process.execPath, [released().main, 'serve', '--name', 'b', '--listen', QUIET.listen])
    await using joined = await released().createNode({ ...options, seeds: [await urlOf(peer)], joinTimeoutMs: 60_000 })
    await joined.close()
    await peer.kill()
    await using old = await released().createNode({
      ...options,
      joinTimeoutMs: 1,
      suspicionMs: 200,
      forgetAfterMs: 1_000,
    })
    await eventually(() => old.members().length === 1)
    await old.close()
    expect(recordsIn(options.dataDir).map(({ kind }) => kind)).toContain('missedRuns')
    const node = await startNode({ ...options, joinTimeoutMs: 1 })
    expect(node.status().stalenessMs).toBeUndefined()
  })
})
