/**
 * A node that restarts from a backup: keys that were deleted and collected since stay deleted, and all members get the
 * writes that only this node had. The backup is made while the node takes writes. Real processes, real folders.
 */

import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { run } from '../cli/command.ts'
import { newFolder } from '../platform/folders.ts'
import { until } from '../support/nodes.ts'
import { filledCluster, KEYS, putAll, statuses, untilEqual } from './filled-cluster.ts'

const OWN = 50
const QUICK_DEATH = { suspicionMs: 500 }

type Trio = Awaited<ReturnType<typeof filledCluster>>

/** All nodes get further keys. Then n3 is cut off, and makes writes that no other node has. */
async function writeAlone({ cluster, n1, n3 }: Trio): Promise<void> {
  await putAll(n1, 'stays', KEYS)
  await cluster.converged()
  await cluster.partition(['n1', 'n2'], ['n3'])
  await putAll(n3, 'own', OWN)
}

async function restoreAndStart({ cluster, dataDir }: Trio, file: string): Promise<void> {
  await rm(dataDir, { recursive: true })
  expect(await run(['restore', file, dataDir])).toMatchObject({ code: 0 })
  expect(await run(['log', 'verify', dataDir])).toMatchObject({ code: 0 })
  await cluster.start('n3')
}

/** All nodes agree on exactly the expected entries, and keep them. */
async function comeTogether({ cluster, nodes }: Trio): Promise<void> {
  await cluster.heal()
  await untilEqual(nodes, KEYS + OWN)
  await until('nothing is waited for', async () => (await statuses(nodes)).every(({ tombstones }) => tombstones === 0))
  await untilEqual(nodes, KEYS + OWN)
  for (const node of nodes) {
    expect(await node.count('k')).toBe(0)
    expect(await node.count('own')).toBe(OWN)
    expect(await node.count('stays')).toBe(KEYS)
  }
}

describe('a node that restarts from a backup', () => {
  it('brings back no deleted key and loses no write when the backup was made during a partition and the deletes were collected since', async () => {
    const trio = await filledCluster(QUICK_DEATH)
    const { cluster, n1, n2, n3 } = trio
    await writeAlone(trio)
    const file = join(newFolder(), 'n3.backup')
    expect(await run(['backup', String(cluster.urls[2]), file])).toMatchObject({ code: 0 })
    await cluster.crash('n3')
    await n1.deletePrefix('k')
    await until('n3 is dead', async () => (await n1.admin.status()).members.dead === 1)
    expect(await run(['forget', 'n3', '--url', String(cluster.urls[0])])).toMatchObject({ code: 0 })
    for (const node of [n1, n2])
      await until('the tombstones go', async () => {
        const { tombstones, keys } = await node.admin.status()
        return tombstones === 0 && keys === KEYS
      })
    await restoreAndStart(trio, file)
    await comeTogether(trio)
    expect((await n3.admin.status()).origin).toMatch(/^n3\/[2-9]/)
  })

  it('does the same with a backup of its folder, while the other members wait for the node', async () => {
    const trio = await filledCluster(QUICK_DEATH)
    const { cluster, n1, dataDir } = trio
    await writeAlone(trio)
    await cluster.crash('n3')
    const file = join(newFolder(), 'n3.backup')
    expect(await run(['backup', dataDir, file])).toMatchObject({ code: 0 })
    await n1.deletePrefix('k')
    await restoreAndStart(trio, file)
    await comeTogether(trio)
  })
})
