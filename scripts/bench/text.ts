/**
 * Measures `hearsay/yjs` beside Hocuspocus. Several people type into one long text, each key press in a write of its own. The
 * editors share this process; nodes and server have their own. The nodes write each key press to their disks, while Hocuspocus
 * keeps its documents in memory. Its stored size is that of the update which its database extensions would save.
 */

import { once } from 'node:events'
import type { AddressInfo } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { HocuspocusProvider, HocuspocusProviderWebsocket } from '@hocuspocus/provider'
import { Server } from '@hocuspocus/server'
import { bytes, connect } from 'hearsay/client'
import { HearsayProvider } from 'hearsay/yjs'
import { WebSocket } from 'ws'
import type { Awareness } from 'y-protocols/awareness'
import * as Y from 'yjs'
import { startCluster } from '../../src/local/index.ts'
import { RemoteModule } from '../support/remote-module.ts'
import { TcpLine } from '../support/tcp-line.ts'
import { until } from '../support/until.ts'
import { type BenchOptions, numbersIn } from './options.ts'
import { type Bench, duel, figuresOf, quantile, type Row, type Turns } from './rounds.ts'

/** A fast typist, ms. */
const KEY_PAUSE_MS = 150
/** A typist moves the cursor after so many letters. */
const RUN_LETTERS = 50
const OPENINGS = 5
const SETTLE_MS = 60_000
const TRAFFIC_FACTOR_MAX = 3

interface Editor extends AsyncDisposable {
  readonly doc: Y.Doc
  readonly awareness: Awareness | null
  isSaved(): boolean
}

/** hearsay or Hocuspocus. */
interface Side {
  readonly url: string
  open(url: string, name: string): Promise<Editor>
  storedBytes(name: string, doc: Y.Doc): Promise<number>
}

interface Meeting {
  readonly networkBytesPerPress: number
  readonly storedBytesPerPress: number
  readonly storedBytes: number
  readonly pressMs: readonly number[]
  readonly openingMs: readonly number[]
}

export const text: Bench = {
  name: 'text',
  about: 'people who type into a text of Yjs: traffic, stored size, a key press, opening; bare: Hocuspocus, in memory',
  async run(options, scope) {
    const cluster = scope.keep(await startCluster())
    const [url = ''] = cluster.urls
    const server = new RemoteModule<{ serve: typeof serve }>(scope, 'server', new URL(import.meta.url))
    const ours: Side = { url, open: openOurs, storedBytes: (name) => bytesBelow(url, `${name}/`) }
    const bare: Side = {
      url: await server.ask('serve'),
      open: openBare,
      storedBytes: async (_, doc) => Y.encodeStateAsUpdate(doc).length,
    }
    let meetings = 0
    const meetAt = (side: Side, writers: number) => (): Promise<Meeting> => {
      meetings++
      return meet(side, `text/${String(meetings).padStart(4, '0')}`, writers, options)
    }
    const rows: Row[] = []
    for (const writers of numbersIn(options.typists)) {
      const { rounds, budgetMs } = options
      const sides = { ours: meetAt(ours, writers), bare: meetAt(bare, writers) }
      rows.push(...rowsOf(writers, await duel({ rounds, budgetMs, warmUp: false, ...sides })))
    }
    return rows
  },
}

function rowsOf(writers: number, turns: Turns<Meeting>): Row[] {
  const row = (what: string, unit: string, figure: (meeting: Meeting) => number): Row => {
    return { what: `${writers} ${writers === 1 ? 'writer' : 'writers'}, ${what}`, unit, ...figuresOf(turns, figure) }
  }
  const traffic = row('network for a key press', 'B', (meeting) => meeting.networkBytesPerPress)
  return [
    { ...traffic, goal: { ratioAtLeast: 1 / TRAFFIC_FACTOR_MAX }, note: 'the lines of all writers, both directions' },
    row('stored for a key press', 'B', (meeting) => meeting.storedBytesPerPress),
    row('stored', 'kB', (meeting) => meeting.storedBytes / 1e3),
    row('key press, p50', 'ms', (meeting) => quantile(meeting.pressMs, 0.5)),
    row('key press, p99', 'ms', (meeting) => quantile(meeting.pressMs, 0.99)),
    { ...row('opening', 'ms', (meeting) => quantile(meeting.openingMs, 0.5)), note: 'with a new connection' },
  ]
}

/** A reader, whose line does not count, tells when each key press has arrived. */
async function meet(side: Side, name: string, writers: number, { letters, presses }: BenchOptions): Promise<Meeting> {
  await using reader = await side.open(side.url, name)
  writeLongText(reader.doc, letters)
  await until('the long text is saved', SETTLE_MS, reader.isSaved)
  const storedBefore = await side.storedBytes(name, reader.doc)

  await using line = await TcpLine.to(side.url)
  const typists = await Promise.all(Array.from({ length: writers }, () => side.open(line.url, name)))
  for (const [at, { awareness }] of typists.entries())
    awareness?.setLocalStateField('user', { name: `Writer ${at}`, color: '#0b7a75' })
  const seesAll = ({ awareness }: Editor): boolean => Number(awareness?.getStates().size) >= writers
  await until('the writers see each other', SETTLE_MS, () => typists.every(seesAll))
  const bytesBefore = line.bytes
  const pressMs = await Promise.all(typists.map((typist) => type(typist, reader.doc, presses)))
  const length = letters + writers * presses
  await until('all have the text', SETTLE_MS, () => typists.every(({ doc }) => doc.getText().length === length))
  const networkBytes = line.bytes - bytesBefore
  await Promise.all(typists.map((typist) => typist[Symbol.asyncDispose]()))

  const storedBytes = await side.storedBytes(name, reader.doc)
  const openingMs: number[] = []
  while (openingMs.length < OPENINGS) openingMs.push(await timeToOpen(side, name, length))
  return {
    networkBytesPerPress: networkBytes / (writers * presses),
    storedBytesPerPress: (storedBytes - storedBefore) / (writers * presses),
    storedBytes,
    pressMs: pressMs.flat(),
    openingMs,
  }
}

function writeLongText(doc: Y.Doc, letters: number): void {
  const body = doc.getText()
  doc.transact(() => {
    while (body.length < letters)
      body.insert(Math.floor(Math.random() * body.length), 'x'.repeat(Math.min(RUN_LETTERS, letters - body.length)))
  })
}

/** Returns the time of each key press until the reader has it, ms. */
async function type({ doc, isSaved }: Editor, reader: Y.Doc, presses: number): Promise<number[]> {
  const body = doc.getText()
  const tookMs: number[] = []
  let cursor = Y.createRelativePositionFromTypeIndex(body, 0)
  await sleep(Math.random() * KEY_PAUSE_MS)
  while (tookMs.length < presses) {
    if (tookMs.length % RUN_LETTERS === 0)
      cursor = Y.createRelativePositionFromTypeIndex(body, Math.floor(Math.random() * body.length))
    const index = Y.createAbsolutePositionFromRelativePosition(cursor, doc)?.index ?? 0
    const paused = sleep(KEY_PAUSE_MS)
    const startMs = performance.now()
    body.insert(index, String.fromCharCode(97 + (tookMs.length % 26)))
    while (Y.getState(reader.store, doc.clientID) <= tookMs.length) await nextUpdate(reader)
    tookMs.push(performance.now() - startMs)
    await paused
    // On a slow machine, two key presses would otherwise share a write.
    await until('the key press is saved', SETTLE_MS, isSaved)
  }
  return tookMs
}

async function timeToOpen(side: Side, name: string, length: number): Promise<number> {
  const startMs = performance.now()
  await using editor = await side.open(side.url, name)
  while (editor.doc.getText().length < length) await nextUpdate(editor.doc)
  return performance.now() - startMs
}

function nextUpdate(doc: Y.Doc): Promise<unknown> {
  return new Promise((resolve) => doc.once('update', resolve))
}

async function bytesBelow(url: string, prefix: string): Promise<number> {
  await using kv = connect(url, { codec: bytes })
  const entries = await kv.scan(prefix).toArray()
  return entries.reduce((sum, { key, value }) => sum + key.length + value.length, 0)
}

async function openOurs(url: string, name: string): Promise<Editor> {
  const kv = connect(url, { discover: false })
  const doc = new Y.Doc()
  const provider = new HearsayProvider(kv.sub(`${name}/`), doc)
  await provider.whenSynced
  const close = async (): Promise<void> => {
    await provider.destroy()
    await kv.close()
  }
  return {
    doc,
    awareness: provider.awareness,
    isSaved: () => !provider.hasUnsavedChanges,
    [Symbol.asyncDispose]: close,
  }
}

async function openBare(url: string, name: string): Promise<Editor> {
  const doc = new Y.Doc()
  const websocketProvider = new HocuspocusProviderWebsocket({ url, WebSocketPolyfill: WebSocket })
  const provider = new HocuspocusProvider({ websocketProvider, name, document: doc })
  provider.attach()
  await new Promise((resolve) => provider.on('synced', resolve))
  const close = async (): Promise<void> => {
    provider.destroy()
    websocketProvider.destroy()
  }
  return {
    doc,
    awareness: provider.awareness,
    isSaved: () => !provider.hasUnsyncedChanges,
    [Symbol.asyncDispose]: close,
  }
}

/** Runs in the child process, and returns the address of the server. */
export async function serve(): Promise<string> {
  const { httpServer } = new Server({ quiet: true, stopOnSignals: false })
  await once(httpServer.listen(0, '127.0.0.1'), 'listening')
  return `ws://127.0.0.1:${(httpServer.address() as AddressInfo).port}`
}
