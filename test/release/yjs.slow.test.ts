/** This version opens the Yjs documents of every release, and edits them together with the latest one. */

import { describe, expect, it } from 'vitest'
import * as Y from 'yjs'
import { type Build, CURRENT, LATEST_RELEASE, releasesWith } from '../../scripts/proof/release.ts'
import { bytes } from '../../src/client/codecs/codec.ts'
import { atEnd, scratchFolder } from '../support/cleanup.ts'
import { eventually, QUIET, startNode } from '../support/nodes.ts'
import { useRelease } from './unpacked-release.ts'

const PREFIX = 'text/'
const NO_NODE = 'ws://127.0.0.1:1'
/** Longer than two pieces of an update. */
const LONG_TEXT = 'Grüße '.repeat(25_000)

describe.each(releasesWith('Yjs'))('a Yjs document of $name', (release) => {
  const released = useRelease(release)

  it('opens whole from the data folder, with updates of one and of several pieces', async () => {
    const dataDir = scratchFolder()
    const old = await released().createNode({ ...QUIET, name: 'a', dataDir })
    atEnd(() => old.close())
    const edits = [
      (text: Y.Text) => text.insert(0, LONG_TEXT),
      (text: Y.Text) => text.delete(10, 100),
      (text: Y.Text) => text.insert(5, 'bold', { bold: true }),
    ]
    let written: unknown
    for (const edit of edits) {
      const { text, provider } = await openEditor(released(), old.url)
      edit(text)
      written = text.toDelta()
      await provider.destroy()
    }
    await old.close()

    const node = await startNode({ dataDir })
    const { text } = await openEditor(CURRENT, node.url)
    expect(text.toDelta()).toEqual(written)
  })

  it('opens whole from the store of a device, and its unsent edits arrive', async () => {
    const node = await startNode()
    const folder = scratchFolder()
    const openDevice = async (build: Build, url: string) => {
      const client = build.connect(url, { codec: bytes })
      const mirror = build.offline(client, { prefix: PREFIX, name: 'ada', folder })
      const doc = new Y.Doc()
      const provider = new build.HearsayProvider(client.sub(PREFIX), doc, { mirror })
      const close = async (): Promise<void> => {
        await provider.destroy()
        await mirror.close()
        await client.close()
      }
      atEnd(close)
      await mirror.ready
      return { text: doc.getText(), mirror, provider, close }
    }
    for (const [url, edit] of [
      [node.url, LONG_TEXT],
      [NO_NODE, 'offline '],
    ] as const) {
      const old = await openDevice(released(), url)
      old.text.insert(0, edit)
      await old.provider.destroy()
      if (url === node.url) await old.mirror.sync()
      await old.close()
    }

    const current = await openDevice(CURRENT, node.url)
    expect(current.text.toString() === `offline ${LONG_TEXT}`).toBe(true)
    const { text } = await openEditor(CURRENT, node.url)
    await eventually(() => text.length === current.text.length)
  })
})

describe('a Yjs document that is shared with the latest release', () => {
  const released = useRelease(LATEST_RELEASE)

  it('takes the concurrent edits of both providers', async () => {
    const node = await startNode()
    const old = await openEditor(released(), node.url)
    const current = await openEditor(CURRENT, node.url)
    old.text.insert(0, 'released')
    current.text.insert(0, LONG_TEXT)
    await eventually(() => [old, current].every(({ text }) => text.length === 'released'.length + LONG_TEXT.length))
    expect(old.text.toString()).toBe(current.text.toString())
  })

  it('keeps every edit while the providers of both versions compact', async () => {
    const node = await startNode()
    const editors = [await openEditor(released(), node.url), await openEditor(CURRENT, node.url)]
    const truth = new Y.Doc()
    for (const { text, provider } of editors)
      text.doc?.on('update', (update, origin) => origin !== provider && Y.applyUpdate(truth, update))
    const type = async ({ text, provider }: (typeof editors)[number]): Promise<void> => {
      for (let turn = 0; turn < 40; turn++) {
        if (turn === 20) text.insert(0, LONG_TEXT)
        else if (turn % 5 === 4) text.delete(turn % text.length, 1)
        else text.insert((turn * 7) % (text.length + 1), `${turn} `)
        await eventually(() => !provider.hasUnsavedChanges)
      }
    }
    const [old, current] = editors as [(typeof editors)[number], (typeof editors)[number]]
    // Only writers compact. So each version compacts the other's updates, and then both write at once.
    await type(current)
    await eventually(async () => (await node.count()) < 30)
    const keysOfCurrent = new Set(await node.keys().toArray())
    while ((await node.keys().toArray()).some((key) => keysOfCurrent.has(key))) {
      old.text.insert(0, LONG_TEXT)
      old.text.delete(0, LONG_TEXT.length)
      await type(old)
    }
    await Promise.all(editors.map(type))

    const expected = truth.getText().toString()
    await eventually(() => editors.every(({ text }) => text.toString() === expected))
    for (const { provider } of editors) await provider.destroy()
    for (const build of [released(), CURRENT])
      expect((await openEditor(build, node.url)).text.toString() === expected).toBe(true)
  })

  it('is edited by the current provider at a released node', async () => {
    const old = await released().createNode({ ...QUIET, name: 'a' })
    atEnd(() => old.close())
    const [writer, reader] = [await openEditor(CURRENT, old.url), await openEditor(CURRENT, old.url)]
    writer.text.insert(0, LONG_TEXT)
    await eventually(() => reader.text.length === LONG_TEXT.length)
    writer.text.delete(1, LONG_TEXT.length - 1)
    await writer.provider.destroy()
    expect(await old.count(), 'the deleted text has left the store').toBe(1)
    expect((await openEditor(CURRENT, old.url)).text.toString()).toBe('G')
  })

  it('shows the users of both providers to each other', async () => {
    const node = await startNode()
    const editors = [await openEditor(released(), node.url), await openEditor(CURRENT, node.url)]
    for (const [at, { provider }] of editors.entries()) provider.awareness.setLocalState({ user: at })
    for (const { provider } of editors) {
      const users = (): unknown[] => [...provider.awareness.getStates().values()].map(({ user }) => user).sort()
      await eventually(() => users().join() === '0,1')
    }
  })
})

async function openEditor({ connect, HearsayProvider }: Build, url: string) {
  const client = connect(url)
  const doc = new Y.Doc()
  const provider = new HearsayProvider(client.sub(PREFIX), doc)
  atEnd(async () => {
    await provider.destroy()
    await client.close()
  })
  await provider.whenSynced
  return { text: doc.getText(), provider }
}
