/** This version learns from the log of a release whether its node was established, also where the writes imply the opposite. */

import { describe, expect, it } from 'vitest'
import { releasesWith } from '../../scripts/proof/release.ts'
import { ReplicaBench } from '../core/replica-bench.ts'
import { newFolder } from '../platform/folders.ts'
import { QUIET } from '../support/nodes.ts'
import { OWNER, recordsIn } from './logged-records.ts'
import { useRelease } from './unpacked-release.ts'

/** Replays the log in a replica without peers, which cannot learn the answer in another way. */
function isEstablishedBy(dataDir: string): boolean {
  const records = recordsIn(dataDir)
  expect(records.map(({ kind }) => kind)).toContain('establishment')
  return new ReplicaBench(OWNER.name, { replica: { hasSeeds: true }, log: records }).replica.run.isEstablished
}

describe.each(releasesWith('establishment'))('a node with a data folder of $name', (release) => {
  const released = useRelease(release)

  it('is not established if it has writes, but has never reached its seed', async () => {
    const dataDir = newFolder()
    await using seed = await released().createNode({ ...QUIET, name: 'seed' })
    await seed.close()
    await using old = await released().createNode({ ...QUIET, ...OWNER, dataDir, seeds: [seed.url], joinTimeoutMs: 1 })
    await old.put('stock', 5)
    await old.close()
    expect(isEstablishedBy(dataDir)).toBe(false)
  })

  it('is established if it has joined a cluster without writes', async () => {
    const dataDir = newFolder()
    await using seed = await released().createNode({ ...QUIET, name: 'seed' })
    const options = { ...QUIET, ...OWNER, dataDir, seeds: [seed.url], joinTimeoutMs: 60_000 }
    await using old = await released().createNode(options)
    await old.close()
    expect(isEstablishedBy(dataDir)).toBe(true)
  })
})
