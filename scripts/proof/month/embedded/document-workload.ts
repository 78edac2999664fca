/**
 * Three editors and two devices change one document of Yjs at random. After each event all documents must be equal, a new
 * reader's too. They must also equal a document that has got each edit directly, so no edit is lost.
 */

import { setTimeout as sleep } from 'node:timers/promises'
import * as Y from 'yjs'
import { HearsayProvider } from '../../../../src/adapters/yjs.ts'
import { bytes, connect } from '../../../../src/client/index.ts'
import { offline } from '../../../../src/offline/index.ts'
import { Counts } from '../../../chaos/counts.ts'
import { startLanes } from '../../../support/lanes.ts'
import { until } from '../../../support/until.ts'
import { PATIENCE_MS, type Workload } from '../../upgrade/workload.ts'
import type { AuditedNode } from './audited-node.ts'

const PREFIX = 'text/'
const DEVICES = ['phone', 'laptop']
const EDIT_PAUSE_MS = 20

interface Editor {
  readonly doc: Y.Doc
  close(): Promise<void>
}

export class DocumentWorkload implements Workload {
  readonly name = 'Yjs document'
  readonly #urls: readonly string[]
  readonly #folder: string
  readonly #truth = new Y.Doc()
  readonly #errors = new Counts()
  #editors: readonly Editor[] = []
  #devices: readonly Editor[] = []
  #edits = 0

  private constructor(nodes: readonly AuditedNode[], folder: string) {
    this.#urls = nodes.map(({ url }) => url)
    this.#folder = folder
  }

  /** Each editor begins at another node, and fails over. `folder` is for the stores of the devices. */
  static async start(nodes: readonly AuditedNode[], folder: string): Promise<DocumentWorkload> {
    const workload = new DocumentWorkload(nodes, folder)
    const editors = nodes.map(({ url }) => workload.#open([...new Set([url, ...workload.#urls])]))
    workload.#editors = await Promise.all(editors)
    return workload
  }

  /** The devices know only this node, so they are offline while it is down. */
  async reopenDevices({ url }: AuditedNode): Promise<void> {
    const closing = this.#devices
    this.#devices = []
    for (const device of closing) await device.close()
    this.#devices = await Promise.all(DEVICES.map((name) => this.#open([url], name)))
  }

  /** Returns the function that ends the edits. */
  startEditing(): () => Promise<void> {
    return startLanes(1, async () => {
      for (const { doc } of this.#all) editAtRandom(doc)
      this.#edits += this.#all.length
      await sleep(EDIT_PAUSE_MS)
    })
  }

  async exercise(): Promise<void> {
    const content = contentOf(this.#truth)
    const isTrue = ({ doc }: Editor): boolean => contentOf(doc) === content
    await until('all documents have all edits', PATIENCE_MS, () => this.#all.every(isTrue))
    for (const url of this.#urls) {
      const reader = await this.#open([url])
      await until(`a new reader at ${url} has all edits`, PATIENCE_MS, () => isTrue(reader)).finally(reader.close)
    }
  }

  async judge(): Promise<string> {
    await this.exercise()
    const errors = String(this.#errors) || 'none'
    return `${this.#edits} edits, ${this.#truth.getText().length} letters in all documents; errors of providers: ${errors}`
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#all.map(({ close }) => close()))
  }

  get #all(): readonly Editor[] {
    return [...this.#editors, ...this.#devices]
  }

  async #open(urls: readonly string[], device?: string): Promise<Editor> {
    const kv = connect(urls, { codec: bytes, discover: false })
    const mirror = device ? await offline(kv, { prefix: PREFIX, name: device, folder: this.#folder }).ready : undefined
    const doc = new Y.Doc()
    const provider = new HearsayProvider(kv.sub(PREFIX), doc, mirror && { mirror })
    provider.on('error', (error: Error) => this.#errors.add(error.message))
    doc.on('update', (update, origin) => origin !== provider && Y.applyUpdate(this.#truth, update))
    const close = async (): Promise<void> => {
      await provider.destroy()
      await mirror?.close()
      await kv.close()
    }
    return { doc, close }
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
