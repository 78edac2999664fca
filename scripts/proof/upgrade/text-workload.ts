/**
 * Each caller edits one Yjs document with the provider of its version. All documents must converge on a reference that
 * gets each edit directly, and a new reader of each version must load the same text from the store.
 */

import * as Y from 'yjs'
import type { HearsayProvider } from '../../../src/adapters/yjs.ts'
import { messageOf } from '../../support/part.ts'
import { until } from '../../support/until.ts'
import { CallLoops, isTransient, type StepOutcome } from './call-loops.ts'
import { type Caller, PATIENCE_MS, type Workload } from './workload.ts'

const PREFIX = 'text/'

interface Editor {
  readonly name: string
  readonly doc: Y.Doc
  readonly provider: HearsayProvider
}

export class TextWorkload implements Workload {
  readonly name = 'Yjs document'
  readonly #callers: readonly Caller[]
  readonly #reference = new Y.Doc()
  readonly #editors: Editor[]
  readonly #loops: CallLoops<Editor>
  #fault: string | undefined

  constructor(callers: readonly Caller[]) {
    this.#callers = callers
    this.#editors = callers.map((caller) => this.#open(caller))
    this.#loops = new CallLoops([...this.#editors], async ({ doc }, turn) => edit(doc.getText(), turn))
  }

  async exercise(): Promise<void> {
    await this.#loops.exercise()
    const clocks = [...Y.decodeStateVector(Y.encodeStateVector(this.#reference))]
    await this.#untilAll('has the edits of the others', (doc) =>
      clocks.every(([author, clock]) => Y.getState(doc.store, author) >= clock),
    )
  }

  async judge(): Promise<string> {
    const outcomes = await this.#loops.finish()
    const text = this.#reference.getText().toString()
    const hasText = (doc: Y.Doc): boolean => doc.getText().toString() === text
    await this.#untilAll('has the final text', hasText)
    // Open editors send again what the store lacks, so they must be gone before the readers come.
    await this.#closeAll()
    this.#editors.push(...this.#callers.map((caller) => this.#open(caller)))
    await this.#untilAll('loads the final text', hasText)
    return `${outcomes}; ${text.length} characters in all documents`
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#loops.stop()
    await this.#closeAll()
  }

  #open({ name, build, client }: Caller): Editor {
    const doc = new Y.Doc()
    const provider = new build.HearsayProvider(client.sub(PREFIX), doc)
    provider.on('error', (error: unknown) => {
      if (!isTransient(error)) this.#fault ??= `${name}: ${messageOf(error)}`
    })
    doc.on('update', (update, origin) => {
      if (origin !== provider) Y.applyUpdate(this.#reference, update)
    })
    return { name, doc, provider }
  }

  async #closeAll(): Promise<void> {
    const editors = this.#editors.splice(0)
    await Promise.all(editors.map(({ provider }) => provider.destroy()))
  }

  async #untilAll(what: string, holds: (doc: Y.Doc) => boolean): Promise<void> {
    for (const { name, doc } of this.#editors)
      await until(`${name} ${what}`, PATIENCE_MS, () => this.#fault !== undefined || holds(doc))
    if (this.#fault !== undefined) throw new Error(this.#fault)
  }
}

function edit(text: Y.Text, turn: number): StepOutcome {
  const at = Math.floor(Math.random() * text.length)
  const isDeletion = turn % 4 === 3 && text.length > 0
  if (isDeletion) text.delete(at, 1)
  else text.insert(at, `${turn} `)
  return 'ok'
}
