/** A device of any release delivers its unsent changes to a current node, whether or not its program is upgraded first. */

import { describe, expect, it } from 'vitest'
import { type Build, CURRENT, LATEST_RELEASE, releasesWith } from '../../scripts/proof/release.ts'
import type { Conflict, OfflineMirror } from '../../src/offline/index.ts'
import { atEnd, describeTogether, scratchFolder } from '../support/cleanup.ts'
import { QUIET, until } from '../support/nodes.ts'
import { useRelease } from './unpacked-release.ts'

const PREFIX = 'notes/'
const DAY_MS = 86_400_000
const SYNCED = { kept: 1, replaced: 1, deleted: 1 }
const CHANGED = { kept: 1, replaced: 2, added: 'Grüße', expiring: 3 }

type Versions = Readonly<Record<'device' | 'node', 'current' | 'released'>>

describe.each(releasesWith('devices'))('a device store of $name', (release) => {
  const released = useRelease(release)

  /** Leaves the store of a released program that has synced with a released node, and then has worked offline. */
  async function storeWithUnsentChanges() {
    const folder = scratchFolder()
    const dataDir = scratchFolder()
    const node = await startNode(released(), dataDir)
    for (const [key, value] of Object.entries(SYNCED)) await node.put(PREFIX + key, value)
    const { mirror, close } = await openDevice(released(), node.url, folder)
    await mirror.sync()
    await node.close()
    await mirror.set('replaced', CHANGED.replaced)
    await mirror.set('added', CHANGED.added)
    await mirror.set('expiring', CHANGED.expiring, { ttl: DAY_MS })
    await mirror.delete('deleted')
    await close()
    return { folder, dataDir, stoppedUrl: node.url }
  }

  it('opens without a connection, with its values and its unsent changes', async () => {
    const { folder, stoppedUrl } = await storeWithUnsentChanges()
    const { mirror } = await openDevice(CURRENT, stoppedUrl, folder)
    expect(mirror.storageError).toBeUndefined()
    expect(Object.fromEntries(mirror)).toEqual(CHANGED)
    expect([...mirror.unsent].sort()).toEqual(['added', 'deleted', 'expiring', 'replaced'])
  })

  describeTogether('with a connection', () => {
    const pairs: readonly Versions[] = [
      { device: 'current', node: 'current' },
      { device: 'released', node: 'current' },
      ...(release === LATEST_RELEASE ? [{ device: 'current', node: 'released' } as const] : []),
    ]

    it.each(pairs)('sends its changes from a $device program to a $node node', async (versions) => {
      const builds = { current: CURRENT, released: released() }
      const { folder, dataDir } = await storeWithUnsentChanges()
      const node = await startNode(builds[versions.node], dataDir)
      const { mirror, problems } = await openDevice(builds[versions.device], node.url, folder)
      await mirror.sync()
      const entries = await node.sub(PREFIX).scan().toArray()
      expect(Object.fromEntries(entries.map(({ key, value }) => [key, value]))).toEqual(CHANGED)
      expect(entries.filter(({ expiresAt }) => expiresAt !== undefined).map(({ key }) => key)).toEqual(['expiring'])
      expect(problems).toEqual([])
    })
  })
})

describe('the age of an edit', () => {
  const released = useRelease(LATEST_RELEASE)

  it('is stored and passed on by a node of the previous release', async () => {
    const dataDir = scratchFolder()
    const [phone, laptop] = [scratchFolder(), scratchFolder()]
    const first = await startNode(CURRENT, dataDir)
    await first.put(`${PREFIX}plan`, 'first')
    const devices = await Promise.all([phone, laptop].map((folder) => openDevice(CURRENT, first.url, folder)))
    for (const { mirror } of devices) await mirror.sync()
    await first.close()
    for (const [i, { mirror, close }] of devices.entries()) {
      await mirror.set('plan', `edit ${i}`)
      await close()
      // A change counts as late after a second.
      const lateMs = Date.now() + 1_200
      await until('the change is late', () => Date.now() > lateMs)
    }
    const turns = [
      [CURRENT, phone],
      [released(), laptop],
    ] as const
    let value: unknown
    for (const [build, folder] of turns) {
      const node = await startNode(build, dataDir)
      const { mirror, close } = await openDevice(CURRENT, node.url, folder)
      await mirror.sync()
      value = await node.get(`${PREFIX}plan`)
      await close()
      await node.close()
    }
    expect(value).toBe('edit 1')
  })
})

async function startNode({ createNode }: Build, dataDir: string) {
  const node = await createNode({ ...QUIET, name: 'a', dataDir })
  atEnd(() => node.close())
  return node
}

interface Device {
  readonly mirror: OfflineMirror
  /** Its conflicts and errors. */
  readonly problems: readonly (Conflict | Error)[]
  close(): Promise<void>
}

async function openDevice({ connect, offline }: Build, url: string, folder: string): Promise<Device> {
  const problems: (Conflict | Error)[] = []
  const report = (problem: Conflict | Error): void => void problems.push(problem)
  const client = connect(url)
  const mirror = offline(client, { prefix: PREFIX, name: 'ada', folder, onConflict: report, onError: report })
  const close = async (): Promise<void> => {
    await mirror.close()
    await client.close()
  }
  atEnd(close)
  await mirror.ready
  return { mirror, problems, close }
}
