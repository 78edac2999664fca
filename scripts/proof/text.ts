/**
 * Three editors and two devices change one document of Yjs at random, while the network is cut, a node is killed, or the
 * devices are offline and restart. After each round all documents must be equal, a new reader's too. They must also equal
 * a document that has got each edit directly, so no edit is lost.
 */

import { setTimeout as sleep } from 'node:timers/promises'
import * as Y from 'yjs'
import { HearsayProvider } from '../../src/adapters/yjs.ts'
import { bytes, connect } from '../../src/client/index.ts'
import { startCluster } from '../../src/local/index.ts'
import { offline } from '../../src/offline/index.ts'
import type { Say } from '../support/part.ts'
import type { Scope } from '../support/scope.ts'
import { until } from '../support/until.ts'

const FAULTS = ['a cut', 'a kill', 'a kill, and a restart of the offline devices'] as const
const PREFIX = 'text/'
const EDITS = 2_000
const AGREE_MS = 30_000

interface Editor {
  readonly doc: Y.Doc
  close(): Promise<void>
}

export async function text(say: Say, scope: Scope, { rounds = 5 }: { rounds?: number }): Promise<void> {
  const cluster = scope.keep(await startCluster())
  const { nodes, urls } = cluster
  const folder = scope.folder('devices')
  const truth = new Y.Doc()
  /** A device knows one node only, so it is offline while that node is down. */
  const open = async (at: number, device?: string): Promise<Editor> => {
    const known = [...urls.slice(at), ...urls.slice(0, at)].slice(0, device ? 1 : undefined)
    const kv = connect(known, { codec: bytes, discover: false })
    const mirror = device ? await offline(kv, { prefix: PREFIX, name: device, folder }).ready : undefined
    const doc = new Y.Doc()
    const provider = new HearsayProvider(kv.sub(PREFIX), doc, mirror && { mirror })
    provider.on('error', (error: Error) => say(`${device ?? `editor ${at + 1}`}: ${error.message}`))
    doc.on('update', (update, origin) => origin !== provider && Y.applyUpdate(truth, update))
    const close = async (): Promise<void> => {
      await provider.destroy()
      await mirror?.close()
      await kv.close()
    }
    return { doc, close }
  }
  const editors = await Promise.all([0, 1, 2].map((at) => open(at)))
  let devices: Editor[] = []
  const reopenDevices = async (at: number): Promise<void> => {
    for (const device of devices) await device.close()
    devices = await Promise.all(['phone', 'laptop'].map((name) => open(at, name)))
  }
  const edit = async (count: number): Promise<void> => {
    for (let made = 0; made < count; await sleep(5))
      for (const { doc } of [...editors, ...devices]) if (made++ < count) editAtRandom(doc)
  }
  scope.defer(() => Promise.all([...editors, ...devices].map(({ close }) => close())))
  for (let round = 0; round < rounds; round++) {
    const fault = FAULTS[round % FAULTS.length]
    const victim = (round + Math.floor(round / FAULTS.length)) % urls.length
    const name = nodes[victim] ?? ''
    await reopenDevices(victim)
    await edit(EDITS / 4)
    await (fault === 'a cut' ? cluster.partition(nodes.toSpliced(victim, 1)) : cluster.crash(name))
    await edit(EDITS / 4)
    if (fault === FAULTS[2]) await reopenDevices(victim)
    await edit(EDITS / 4)
    await Promise.all([fault === 'a cut' ? cluster.heal() : cluster.start(name), edit(EDITS / 4)])
    const isTrue = ({ doc }: Editor): boolean => contentOf(doc) === contentOf(truth)
    await until('all documents have all edits', AGREE_MS, () => [...editors, ...devices].every(isTrue))
    const reader = await open(victim)
    await until('a new reader has all edits', AGREE_MS, () => isTrue(reader)).finally(reader.close)
    await using client = cluster.connect(name)
    const keys = await client.count(PREFIX)
    say(`${name}, ${fault}: ${(round + 1) * EDITS} edits, ${truth.getText().length} letters, ${keys} keys`)
  }
}

function editAtRandom(doc: Y.Doc): void {
  const below = (end: number): number => Math.floor(Math.random() * end)
  const [letters, cards, dice] = [doc.getText(), doc.getMap<Y.Array<number>>('cards'), below(10)]
  if (dice < 6) letters.insert(below(letters.length + 1), 'abcde'.slice(below(5)))
  else if (dice < 8 && letters.length > 3) letters.delete(below(letters.length - 3), 1 + below(3))
  else if (dice === 8 && cards.has('0')) cards.get('0')?.push([below(100)])
  else cards.set(`${below(4)}`, Y.Array.from([dice]))
}

/** The content, the ids of all insertions, and those of all deletes. */
function contentOf(doc: Y.Doc): string {
  const cards = Object.entries(doc.getMap('cards').toJSON()).sort()
  return JSON.stringify([doc.getText(), cards, Y.encodeSnapshot(Y.snapshot(doc)).join()])
}
