/** The Yjs providers of a release and of this version read what the other writes. */

import { describe, expect, it } from 'vitest'
import * as Y from 'yjs'
import { type Build, CURRENT, releasesWith } from '../../scripts/proof/release.ts'
import { atEnd, scratchFolder } from '../suites/cleanup.ts'
import { eventually, QUIET, startNode } from '../suites/nodes.ts'
import { useRelease } from './unpacked-release.ts'

const PREFIX = 'text/'
/** Longer than two pieces of an update. */
const LONG_TEXT = 'Grüße '.repeat(25_000)

describe.each(releasesWith('Yjs'))('a Yjs document of $commit', (release) => {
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

  it('takes the concurrent edits of both providers', async () => {
    const node = await startNode()
    const old = await openEditor(released(), node.url)
    const current = await openEditor(CURRENT, node.url)
    old.text.insert(0, 'released')
    current.text.insert(0, LONG_TEXT)
    await eventually(() => [old, current].every(({ text }) => text.length === 'released'.length + LONG_TEXT.length))
    expect(old.text.toString()).toBe(current.text.toString())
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
