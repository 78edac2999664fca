/**
 * A node that restarts from a backup: keys that were deleted and collected since stay deleted, and all members get the
 * writes that only this node had. The backup is made while the node takes writes. Real processes, real folders.
 */

import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { run } from '../cli/command.ts'
import { newFolder } from '../platform/folders.ts'
import { KEYS, type Served, servedTrio, statuses, type Trio, until, untilEqual, untilOnDisk } from './served.ts'

const OWN = 50
const QUICK_DEATH = ['--suspicion-ms', '500']

/** All nodes get further keys. Then n3 is cut off, and makes writes that no other node has. */
async function writeAlone([n1, n2, n3]: Trio): Promise<void> {
  await n1.putAll('stays', KEYS)
  await untilEqual([n1, n2, n3], 2 * KEYS)
  await Promise.all([n1.refuse('n3'), n2.refuse('n3'), n3.refuse('n1', 'n2')])
  await until('n3 is alone', async () => (await n3.status()).links === 0)
  await n3.putAll('own', OWN)
}

async function restoreAndStart(node: Served, file: string): Promise<void> {
  await rm(node.dataDir, { recursive: true })
  expect(await run(['restore', file, node.dataDir])).toMatchObject({ code: 0 })
  expect(await run(['log', 'verify', node.dataDir])).toMatchObject({ code: 0 })
  await node.start()
}

/** All nodes agree on exactly the expected entries, and keep them. */
async function comeTogether(nodes: Trio): Promise<void> {
  const [n1, n2, n3] = nodes
  await Promise.all([n1.refuse(), n2.refuse(), n3.refuse()])
  await untilEqual(nodes, KEYS + OWN)
  await until('nothing is waited for', async () => (await statuses(nodes)).every(({ tombstones }) => tombstones === 0))
  await untilEqual(nodes, KEYS + OWN)
  for (const node of nodes) {
    expect(await node.client.count('k')).toBe(0)
    expect(await node.client.count('own')).toBe(OWN)
    expect(await node.client.count('stays')).toBe(KEYS)
  }
}

describe('a node that restarts from a backup', () => {
  it('brings back no deleted key and loses no write when the backup was made during a partition and the deletes were collected since', async () => {
    const nodes = await servedTrio(QUICK_DEATH)
    const [n1, n2, n3] = nodes
    await writeAlone(nodes)
    const file = join(newFolder(), 'n3.backup')
    expect(await run(['backup', n3.url, file])).toMatchObject({ code: 0 })
    await n3.end('SIGKILL')
    await n1.deleteAll('k', KEYS)
    await until('n3 is dead', async () => (await n1.status()).members.dead === 1)
    expect(await run(['forget', 'n3', '--url', n1.url])).toMatchObject({ code: 0 })
    for (const node of [n1, n2])
      await until('the tombstones go', async () => {
        const { tombstones, keys } = await node.status()
        return tombstones === 0 && keys === KEYS
      })
    await restoreAndStart(n3, file)
    await comeTogether(nodes)
    expect((await n3.status()).origin).toMatch(/^n3\/[2-9]/)
  })

  it('does the same with a backup of its folder, while the other members wait for the node', async () => {
    const nodes = await servedTrio(QUICK_DEATH)
    const [n1, , n3] = nodes
    await writeAlone(nodes)
    await untilOnDisk(n3)
    await n3.end('SIGKILL')
    const file = join(newFolder(), 'n3.backup')
    expect(await run(['backup', n3.dataDir, file])).toMatchObject({ code: 0 })
    await n1.deleteAll('k', KEYS)
    await restoreAndStart(n3, file)
    await comeTogether(nodes)
  })
})
