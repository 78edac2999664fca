/** Real nodes that a test can partition, and whose time it can skip, so that no lifetime depends on the machine's speed. */

import { mkdtempSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import type { Client } from '../../src/client/client.ts'
import { connect } from '../../src/client/connect.ts'
import type { StatusReport } from '../../src/core/protocol/report.ts'
import { type HearsayNode, type NodeOptions, startNode } from '../../src/node/create-node.ts'
import { systemClock } from '../../src/platform/clock.ts'
import { QUIET, until } from '../support/nodes.ts'

export const MINUTE_MS = 60_000

/** One cluster. Its nodes have no data folder unless they are given one, so a restart loses the disk. */
export class Trial {
  readonly #options: NodeOptions
  readonly #running = new Map<string, { readonly node: HearsayNode; readonly kv: Client }>()
  readonly #folders: string[] = []
  /** Node → how far its clock is ahead. */
  readonly #aheadMs = new Map<string, number>()
  #skippedMs = 0
  /** The time at which all clocks stand still. */
  #stopped: { readonly wallMs: number; readonly monoMs: number } | undefined
  #marks = 0

  constructor(options: NodeOptions) {
    this.#options = options
  }

  async start(name: string, more: NodeOptions = {}): Promise<void> {
    const clock = { wallMs: () => this.nowMs + (this.#aheadMs.get(name) ?? 0), monoMs: () => this.#monoMs }
    const seeds = Array.from(this.#running.values(), ({ node }) => node.url)
    const options = { ...QUIET, ...this.#options, name, seeds, faults: true, ...more }
    const node = (await startNode(options, new Promise(() => {}), { clock })) ?? expect.unreachable()
    this.#running.set(name, { node, kv: connect(node.url, { discover: false }) })
    await this.#converged()
  }

  async stop(name: string): Promise<void> {
    const { node, kv } = this.#running.get(name) ?? expect.unreachable()
    this.#running.delete(name)
    await kv.close()
    await node.close()
  }

  async close(): Promise<void> {
    await Promise.all([...this.#running.keys()].map((name) => this.stop(name)))
    for (const folder of this.#folders) await rm(folder, { recursive: true, force: true, maxRetries: 5 })
  }

  newFolder(): string {
    const folder = mkdtempSync(join(tmpdir(), 'hearsay-test-'))
    this.#folders.push(folder)
    return folder
  }

  on(name: string): Client {
    return this.#running.get(name)?.kv ?? expect.unreachable()
  }

  urlOf(name: string): string {
    return this.#running.get(name)?.node.url ?? expect.unreachable()
  }

  status(name: string): Promise<StatusReport> {
    return this.on(name).admin.status()
  }

  get nowMs(): number {
    return this.#stopped?.wallMs ?? Math.floor(performance.timeOrigin + performance.now()) + this.#skippedMs
  }

  get #monoMs(): number {
    return this.#stopped?.monoMs ?? systemClock.monoMs() + this.#skippedMs
  }

  setClockAhead(name: string, ms: number): void {
    this.#aheadMs.set(name, ms)
  }

  /** Stops all clocks during these calls, at a millisecond in which nothing has been written yet. */
  async inOneMs(calls: () => Promise<void>): Promise<void> {
    this.skip(1_000)
    this.#stopped = { wallMs: this.nowMs, monoMs: this.#monoMs }
    await calls().finally(() => {
      this.#stopped = undefined
    })
  }

  /** All machines sleep for this long. That time does not count for an early collection of garbage. */
  skip(ms: number): void {
    this.#skippedMs += ms
  }

  async letPass(ms: number): Promise<void> {
    const { nowMs } = this
    await until('the time has passed', () => this.nowMs > nowMs + ms)
  }

  async cutOff(name: string): Promise<void> {
    const others = [...this.#running.keys()].filter((other) => other !== name)
    await this.on(name).admin.fault(others)
    for (const other of others) await this.on(other).admin.fault([name])
  }

  async heal(): Promise<void> {
    for (const { kv } of this.#running.values()) await kv.admin.fault([])
    await this.#converged()
  }

  /** The value that all nodes have. */
  async agreed(key: string): Promise<unknown> {
    let values: unknown[] = []
    await until(`the nodes agree on ${key}`, async () => {
      values = await Promise.all(Array.from(this.#running.values(), ({ kv }) => kv.get(key)))
      return new Set(values.map((value) => JSON.stringify(value))).size === 1
    })
    return values[0]
  }

  /** A node that has a new write of each member has also received their earlier ones. */
  async #converged(): Promise<void> {
    const mark = ++this.#marks
    const names = [...this.#running.keys()]
    for (const name of names) await this.on(name).put(`marks/${name}`, mark)
    for (const reader of names)
      for (const name of names)
        await until(`${reader} has the writes of ${name}`, async () => {
          const found = await this.on(reader).get(`marks/${name}`).catch(ignoreNotReady)
          return found === mark
        })
  }
}

function ignoreNotReady(error: { readonly code?: string }): void {
  if (error.code !== 'ERR_NOT_READY') throw error
}

type Begin = (names: string, options?: NodeOptions) => Promise<Trial>

/** `begin` starts a cluster with a node for each letter. The tests run at the same time, since they mostly wait. */
export function itTries(name: string, run: (begin: Begin) => Promise<void>): void {
  it.concurrent(name, ({ onTestFinished }) =>
    run(async (names, options = {}) => {
      const trial = new Trial(options)
      onTestFinished(() => trial.close())
      for (const name of names) await trial.start(name)
      return trial
    }),
  )
}
