/**
 * The simplest store with a log and a replica that Node.js allows: a `Map`, a file and a WebSocket. It has no versions,
 * checksums, indexes, validation or expiry, and it writes synchronously. Its speed is the ceiling for any such store.
 */

import { fdatasync, openSync, writeSync } from 'node:fs'
import { join } from 'node:path'
import type { WebSocket } from 'ws'
import { dialBare, listenBare } from '../bare-store.ts'

const SYNC_INTERVAL_MS = 1_000

/** Keys and values contain neither tabs nor line breaks. Resolves with an empty text if there is no result. */
export type BareCall = (verb: 'get' | 'put' | 'touch' | 'add', key: string, value?: string) => Promise<string>

export class BareNode {
  readonly #values = new Map<string, string>()
  readonly #log: number
  #replica: WebSocket | undefined
  #unlogged: string[] = []
  #turnEnd: Promise<void> | undefined

  constructor(dataDir: string) {
    this.#log = openSync(join(dataDir, 'log'), 'a')
    setInterval(() => fdatasync(this.#log, throwIfError), SYNC_INTERVAL_MS)
  }

  async replicateTo(url: string): Promise<void> {
    this.#replica = await dialBare(url)
  }

  /** Resolves with the URL. A frame has one call on each line, and its reply has one result on each line. */
  async listen(): Promise<string> {
    const { url } = await listenBare((frame, socket) => {
      const lines = frame.toString().split('\n')
      const results = lines.map((line) => this.#apply(...line.split('\t')))
      this.#flush()
      const isPrimary = this.#replica !== undefined
      if (isPrimary) socket.send(results.join('\n'))
    })
    return url
  }

  readonly call: BareCall = async (verb, key, value) => {
    const result = this.#apply(verb, key, value)
    if (verb === 'get') return result
    this.#turnEnd ??= new Promise(setImmediate).then(() => this.#flush())
    await this.#turnEnd
    return result
  }

  #apply(verb = '', key = '', value = ''): string {
    if (verb === 'get') return this.#values.get(key) ?? ''
    this.#unlogged.push(lineOf(verb, key, value))
    if (verb === 'put') this.#values.set(key, value)
    if (verb !== 'add') return ''
    const sum = String(Number(this.#values.get(key) ?? 0) + 1)
    this.#values.set(key, sum)
    return sum
  }

  #flush(): void {
    this.#turnEnd = undefined
    if (this.#unlogged.length === 0) return
    const bytes = Buffer.from(this.#unlogged.join('\n'))
    this.#unlogged = []
    this.#replica?.send(bytes)
    writeSync(this.#log, bytes)
  }
}

/** The calls of one turn share a frame. */
export async function connectBareNode(url: string): Promise<BareCall> {
  const socket = await dialBare(url)
  const waiting: ((result: string) => void)[] = []
  const unsent: string[] = []
  socket.on('message', (frame) => {
    for (const result of frame.toString().split('\n')) waiting.shift()?.(result)
  })
  return (verb, key, value = '') => {
    if (unsent.length === 0) setImmediate(() => socket.send(unsent.splice(0).join('\n')))
    unsent.push(lineOf(verb, key, value))
    return new Promise((resolve) => waiting.push(resolve))
  }
}

function lineOf(verb: string, key: string, value: string): string {
  return `${verb}\t${key}\t${value}`
}

function throwIfError(error: Error | null): void {
  if (error !== null) throw error
}
