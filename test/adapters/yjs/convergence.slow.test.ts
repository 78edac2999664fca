/**
 * Three writers on two nodes and a device edit one document at random. Meanwhile the nodes are partitioned, writers
 * disconnect, compactions run, and the device's connection breaks after any number of bytes. The device must never
 * reopen with less than it had. In the end all of them, and a new reader, must equal a document that received each edit
 * directly.
 */

import { isDeepStrictEqual } from 'node:util'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import * as Y from 'yjs'
import { bytes } from '../../../src/client/codecs/codec.ts'
import { scratchFolder } from '../../support/cleanup.ts'
import { depth } from '../../support/depth.ts'
import { eventually, startClient, startCluster } from '../../support/nodes.ts'
import { type Editor, NO_NODE, open, openDevice, PREFIX, remote, startLine } from './editors.ts'
import { anEdit, applyEdit, contentOf, type Edit } from './random-edits.ts'

/** Some pastes need several pieces. */
const PASTE_LETTERS = 15_000

const aFault = fc.oneof(
  fc.record({ kind: fc.constantFrom('partition' as const, 'heal' as const, 'device offline' as const) }),
  fc.record({ kind: fc.constant('toggle writer' as const), writer: fc.nat(2) }),
  { weight: 2, arbitrary: fc.record({ kind: fc.constant('device cut' as const), afterBytes: fc.nat(150_000) }) },
)
/** All four editors make these edits at the same time, each in a write of its own, so most rounds make a compaction due. */
const aRound = fc.record({ fault: aFault, edits: fc.array(anEdit, { minLength: 30, maxLength: 48 }) })

type Fault = typeof aFault extends fc.Arbitrary<infer T> ? T : never

type Round = typeof aRound extends fc.Arbitrary<infer T> ? T : never

/** Each run has a cluster and a document of its own. Resolves with whether a compaction has run among the faults. */
async function meet(rounds: readonly Round[]): Promise<boolean> {
  const [a, b] = await startCluster('ab', { faults: true })
  const { admin } = startClient(a.url, { discover: false })
  const line = await startLine(b.url)
  const folder = scratchFolder()
  const truth = new Y.Doc()
  const keys = await a.sub(PREFIX, bytes).mirror().ready
  let deletedKeys = 0
  keys.subscribe((key) => {
    if (!keys.has(key)) deletedKeys++
  })
  const recorded = (editor: Editor): Editor => {
    editor.doc.on('update', (update, origin) => origin !== editor.provider && Y.applyUpdate(truth, update))
    return editor
  }
  const writers = (await Promise.all([a, a, b].map(({ url }) => open(remote(url))))).map(recorded)
  let device = await openDevice(line.url, folder)
  recorded(device.editor)

  const restartDevice = async (url: string): Promise<void> => {
    await device.close()
    const before = Y.decodeStateVector(Y.encodeStateVector(device.editor.doc))
    device = await openDevice(url, folder)
    const { doc } = recorded(device.editor)
    for (const [client, clock] of before) expect(Y.getState(doc.store, client)).toBeGreaterThanOrEqual(clock)
  }
  const cause = async (fault: Fault): Promise<void> => {
    if (fault.kind === 'toggle writer') {
      const { provider } = writers[fault.writer]!
      if (provider.shouldConnect) provider.disconnect()
      else provider.connect()
    } else if (fault.kind === 'device cut') {
      line.up(fault.afterBytes)
      await restartDevice(line.url)
    } else if (fault.kind === 'device offline') await restartDevice(NO_NODE)
    else await admin.fault(fault.kind === 'partition' ? ['b'] : [])
  }

  for (const { fault, edits } of rounds) {
    await cause(fault)
    await editTogether([...writers, device.editor], edits)
  }
  const hasCompacted = deletedKeys > 0
  await restartDevice(NO_NODE)

  await admin.fault([])
  line.up()
  await restartDevice(line.url)
  for (const { provider } of writers) provider.connect()
  const editors = [...writers, device.editor]
  const isTrue = ({ doc }: Editor): boolean => isDeepStrictEqual(contentOf(doc), contentOf(truth))
  await eventually(() => editors.every(isTrue))
  expect(editors.filter(({ isDeleted }) => isDeleted)).toEqual([])

  // Open editors would repair the store, so they go before the readers come.
  await device.mirror.sync()
  await device.close()
  for (const { provider } of writers) expect(await provider.destroy()).toBe(true)
  for (const node of [a, b]) {
    const reader = await open(node.sub(PREFIX))
    await eventually(() => isTrue(reader))
    await reader.provider.destroy()
  }
  await Promise.all([a.close(), b.close()])
  return hasCompacted
}

async function editTogether(editors: readonly Editor[], edits: readonly Edit[]): Promise<void> {
  const editAll = async (editor: Editor, at: number): Promise<void> => {
    for (const edit of edits.filter((_, index) => index % editors.length === at)) {
      applyEdit(editor.doc, edit, PASTE_LETTERS)
      if (editor.provider.shouldConnect) await editor.saved()
    }
  }
  await Promise.all(editors.map(editAll))
}

it('loses no edit under any mix of compactions, partitions and broken connections', {
  timeout: depth(180_000, 3_600_000),
}, async () => {
  let runsWithCompaction = 0
  const law = fc.property(fc.array(aRound, { minLength: 4, maxLength: depth(4, 12) }), async (rounds) => {
    if (await meet(rounds)) runsWithCompaction++
  })
  const numRuns = depth(1, 100)
  // Real nodes do not repeat a run exactly, so a failure is not shrunk.
  await fc.assert(law, { numRuns, endOnFailure: true })
  expect(runsWithCompaction).toBeGreaterThanOrEqual(Math.floor(numRuns / 2))
})
