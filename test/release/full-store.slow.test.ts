/** Devices of each release, and a node of the latest one, lose nothing at a current node that has reached its memory limit. */

import { describe, expect, it } from 'vitest'
import * as Y from 'yjs'
import { type Build, CURRENT, LATEST_RELEASE, releasesWith } from '../../scripts/proof/release.ts'
import type { HearsayError } from '../../src/core/errors.ts'
import { atEnd, scratchFolder } from '../support/cleanup.ts'
import { FILLER, fill, SMALL } from '../support/full-store.ts'
import { eventually, QUIET, startClient, startNode } from '../support/nodes.ts'
import { useRelease } from './unpacked-release.ts'

function connect(build: Build, url: string) {
  const client = build.connect(url)
  atEnd(() => client.close())
  return client
}

const released = useRelease(LATEST_RELEASE)

it('an absent node of the latest release catches up after the others have collected its missing deletes', async () => {
  const present = await startNode({ ...SMALL, name: 'present', backlogBytesMax: 1, backlogKeepMs: 1_000 })
  const options = { ...QUIET, name: 'old', dataDir: scratchFolder(), seeds: [present.url] }
  const before = await released().createNode(options)
  await present.put('kept', 1, { ack: 2 })
  await present.put('deleted', 1, { ack: 2 })
  await before.close()
  const { admin } = startClient(present.url)
  // The full store makes the node give up even the keys that the absent member knows.
  await present.delete('deleted')
  await present.put('expired', 1, { ttl: 1 })
  await fill(present)
  await eventually(async () => (await admin.status()).outOfSync.includes('old'))
  const after = await released().createNode(options)
  atEnd(() => after.close())
  await eventually(async () => (await after.count()) === (await present.count()))
  expect(await after.getMany(['kept', 'deleted', 'expired'])).toEqual([1, undefined, undefined])
  expect(await present.has('deleted')).toBe(false)
})

function itLosesNoChange(build: () => Build): void {
  it('keeps a refused change of a device, and sends it once there is room', async () => {
    const node = await startNode(SMALL)
    await fill(node)
    const errors: Error[] = []
    const options = { prefix: 'notes/', name: 'ada', folder: scratchFolder() }
    const mirror = build().offline(connect(build(), node.url), { ...options, onError: (error) => errors.push(error) })
    atEnd(() => mirror.close())
    await mirror.ready
    await mirror.set('today', 'buy milk')
    await eventually(() => errors.length > 0)
    expect(errors[0]?.message).toEqual(expect.stringContaining('memory limit'))
    expect([...mirror.unsent]).toEqual(['today'])
    await node.deletePrefix(FILLER)
    await mirror.sync()
    expect(await node.get('notes/today')).toBe('buy milk')
  })

  it('saves the refused edits of a Yjs document once there is room, also after the editor has closed', async () => {
    const node = await startNode(SMALL)
    await fill(node)
    const doc = new Y.Doc()
    const provider = new (build().HearsayProvider)(connect(build(), node.url).sub('text/'), doc)
    const refused = new Promise<HearsayError>((resolve) => provider.on('error', resolve))
    await provider.whenSynced
    doc.getText().insert(0, 'draft')
    expect((await refused).message).toContain('memory limit')
    expect(await provider.destroy()).toBe(false)
    await node.deletePrefix(FILLER)
    const copy = new Y.Doc()
    atEnd(new CURRENT.HearsayProvider(node.sub('text/'), copy).destroy)
    await eventually(() => copy.getText().toString() === 'draft')
  })
}

describe('a current program', () => itLosesNoChange(() => CURRENT))
describe.each(releasesWith('Yjs'))('a program of $name', (release) => itLosesNoChange(useRelease(release)))
