/** Editors and devices for the tests of the Yjs provider. Each ends with its test. */

import * as Y from 'yjs'
import { TcpLine } from '../../../scripts/support/tcp-line.ts'
import { HearsayProvider, type ProviderOptions } from '../../../src/adapters/yjs.ts'
import type { Client, ConnectOptions } from '../../../src/client/client.ts'
import { bytes } from '../../../src/client/codecs/codec.ts'
import type { Store } from '../../../src/client/store/store.ts'
import type { ErrorCode } from '../../../src/core/errors.ts'
import { offline } from '../../../src/offline/index.ts'
import type { OfflineMirror } from '../../../src/offline/offline-options.ts'
import { atEnd } from '../../support/cleanup.ts'
import { eventually, startClient, startNode } from '../../support/nodes.ts'

export type AnyStore = Pick<Store<unknown>, 'sub'>

export const PREFIX = 'text/'
/** More letters than a compaction needs updates. */
export const MANY = 'x'.repeat(100)
/** Nothing listens there. */
export const NO_NODE = 'ws://127.0.0.1:1'

export class Editor {
  readonly doc: Y.Doc
  readonly text: Y.Text
  readonly provider: HearsayProvider
  readonly errors: ErrorCode[] = []
  /** Whether the event `deleted` has come. */
  isDeleted = false

  constructor(store: AnyStore, doc = new Y.Doc(), options?: ProviderOptions) {
    this.doc = doc
    this.text = doc.getText()
    this.provider = new HearsayProvider(store, doc, options)
    this.provider.on('error', ({ code }) => this.errors.push(code))
    this.provider.on('deleted', () => {
      this.isDeleted = true
    })
    atEnd(this.provider.destroy)
  }

  saved(): Promise<unknown> {
    return eventually(() => !this.provider.hasUnsavedChanges)
  }

  shows(text: string): Promise<unknown> {
    return eventually(() => this.text.toString() === text)
  }

  /** Appends the letters in one write. */
  async type(letters: string): Promise<void> {
    this.text.insert(this.text.length, letters)
    await this.saved()
  }

  /** The names of the other editors. */
  others(): string[] {
    const states = [...this.provider.awareness.getStates()].filter(([client]) => client !== this.doc.clientID)
    return states.flatMap(([, { name }]) => name ?? []).sort()
  }
}

export async function open(store: AnyStore, doc?: Y.Doc, options?: ProviderOptions): Promise<Editor> {
  const editor = new Editor(store, doc, options)
  await editor.provider.whenSynced
  return editor
}

/** The text that a newcomer gets. */
export async function read(store: AnyStore): Promise<string> {
  const { provider, text } = await open(store)
  await provider.destroy()
  return text.toString()
}

export interface Device {
  readonly kv: Client<Uint8Array>
  readonly editor: Editor
  readonly mirror: OfflineMirror<Uint8Array>
  /** The messages of the errors that the mirror has reported. */
  readonly faults: readonly string[]
  close(): Promise<void>
}

/** Resolves when the editor has the text of the device. On a busy machine, `ready` may give up waiting for the storage. */
export async function openDevice(url: string, folder: string, options?: ConnectOptions<Uint8Array>): Promise<Device> {
  const device = startDevice(url, folder, options)
  await device.mirror.ready
  if (device.mirror.storageError !== undefined) await eventually(() => device.mirror.storageError === undefined)
  return device
}

/** Saves the document in the folder of a device. On a busy machine, `close` may give up waiting for the storage. */
export async function download(url: string, folder: string): Promise<void> {
  const { mirror, close } = await openDevice(url, folder)
  await mirror.sync({ timeout: Number.POSITIVE_INFINITY })
  await close()
  if (mirror.storageError !== undefined) await download(url, folder)
}

export function startDevice(url: string, folder: string, options?: ConnectOptions<Uint8Array>): Device {
  const kv = startClient(url, { codec: bytes, discover: false, ...options })
  const faults: string[] = []
  const onError = ({ message }: Error): void => void faults.push(message)
  const mirror = offline(kv, { prefix: PREFIX, name: 'ada', folder, onError, onConflict() {} })
  atEnd(mirror.close)
  const editor = new Editor(kv.sub(PREFIX), undefined, { mirror })
  const close = async (): Promise<void> => {
    await editor.provider.destroy()
    await mirror.close()
    await kv.close()
  }
  return { kv, editor, mirror, faults, close }
}

/** Starts a node, and returns its address and the store of one document. */
export async function startStore(): Promise<{ url: string; store: Store<Uint8Array> }> {
  const node = await startNode()
  return { url: node.url, store: node.sub(PREFIX, bytes) }
}

export async function startLine(url: string): Promise<TcpLine> {
  const line = await TcpLine.to(url)
  atEnd(() => line[Symbol.asyncDispose]())
  return line
}

/** The document behind a client of its own. */
export function remote(url: string, options?: ConnectOptions): Store<Uint8Array> {
  return startClient(url, { discover: false, ...options }).sub(PREFIX, bytes)
}

export function trafficOf({ traffic }: Client): number {
  return traffic.sentBytes + traffic.receivedBytes
}

/** The updates of an author who types these parts one by one. */
export function updatesOf(parts: Iterable<string>, doc = new Y.Doc()): Uint8Array[] {
  const updates: Uint8Array[] = []
  doc.on('update', (update) => updates.push(update))
  for (const part of parts) doc.getText().insert(doc.getText().length, part)
  return updates
}

export function putAll(store: Store<Uint8Array>, updates: readonly Uint8Array[], first = 1_000): Promise<unknown> {
  return store.batch(updates.map((value, at) => ({ type: 'put', key: `#old${first + at}.0.1`, value })))
}

/** A store whose batches pass through `batch`. */
export function withBatch(store: Store<Uint8Array>, batch: Store<Uint8Array>['batch']): AnyStore {
  return { sub: () => Object.assign(store.sub(''), { batch }) } as AnyStore
}

export async function storedBytes(store: Store<Uint8Array>): Promise<number> {
  return (await store.scan().toArray()).reduce((sum, { value }) => sum + value.length, 0)
}
