/**
 * Nodes as users run them: `hearsay serve` with their own ports and folders. A node that a test kills or restarts has a
 * process of its own. The other nodes and all other commands run in this process, which starts them in milliseconds.
 * The end of the test stops the nodes and removes the folders. Nothing sleeps for a fixed time: `until` checks again
 * until a condition holds.
 */

import { expect, onTestFinished } from 'vitest'
import { freeAddresses, LocalCluster, type NodeSettings, serveFlags } from '../../scripts/support/local-cluster.ts'
import type { Subprocess } from '../../scripts/support/subprocess.ts'
import { type Client, connect, type StatusReport } from '../../src/client/index.ts'
import { start } from '../cli/command.ts'
import { newFolder } from '../platform/folders.ts'
import { spawnHearsay, urlOf } from '../support/programs.ts'

const LOOK_EVERY_MS = 10
const LOOKS_MAX = 3_000

export class Served {
  readonly name: string
  readonly url: string
  readonly dataDir: string
  readonly #flags: readonly string[]
  #program: Subprocess | undefined
  #client: Client<unknown> | undefined

  constructor(settings: NodeSettings, flags: readonly string[] = []) {
    this.name = settings.name
    this.url = `ws://${settings.listen}`
    this.dataDir = settings.dataDir
    this.#flags = [...serveFlags(settings), ...flags]
    onTestFinished(() => this.#client?.close())
  }

  /** A client for this node only, which lives as long as the test. */
  get client(): Client<unknown> {
    this.#client ??= connect(this.url, { timeout: 30_000, discover: false })
    return this.#client
  }

  get program(): Subprocess {
    if (this.#program === undefined) throw new Error(`${this.name} was not started`)
    return this.#program
  }

  /** Starts the node in a process of its own. */
  launch(): Subprocess {
    this.#program = spawnHearsay(['serve', ...this.#flags])
    return this.#program
  }

  /** Resolves when the node is ready. */
  async start(): Promise<void> {
    await urlOf(this.launch())
  }

  /** Starts the node in this process. Resolves when the node is ready. */
  async startHere(): Promise<void> {
    const serve = start(['serve', ...this.#flags, '--log-level', 'silent'])
    onTestFinished(async () => {
      serve.stop()
      await serve.ended
    })
    await urlOf(serve.stdout)
  }

  async end(signal: 'SIGKILL' | 'SIGTERM'): Promise<void> {
    this.program.child.kill(signal)
    await this.program.ended
  }

  status(): Promise<StatusReport> {
    return this.client.admin.status()
  }

  refuse(...names: readonly string[]): Promise<void> {
    return this.client.admin.fault(names)
  }

  async putAll(prefix: string, count: number): Promise<void> {
    await this.client.batch(
      Array.from({ length: count }, (_, i) => ({ type: 'put' as const, key: `${prefix}${i}`, value: i })),
    )
  }

  async deleteAll(prefix: string, count: number): Promise<void> {
    await this.client.batch(Array.from({ length: count }, (_, i) => ({ type: 'del' as const, key: `${prefix}${i}` })))
  }
}

/** Tests kill only n3, so the other nodes run in this process. */
class TestCluster extends LocalCluster<Served, readonly string[]> {
  protected async launch(settings: NodeSettings, _at: number, flags?: readonly string[]): Promise<Served> {
    const node = new Served(settings, flags)
    await (node.name === 'n3' ? node.start() : node.startHere())
    return node
  }

  statuses(): Promise<readonly StatusReport[]> {
    return statuses(this.nodes)
  }
}

export type Trio = readonly [Served, Served, Served]
export const KEYS = 1_000

/** Starts n1, n2 and n3, and waits until all have `KEYS` keys with the prefix `k` on disk. n3 has a process of its own. */
export async function servedTrio(more: readonly string[]): Promise<Trio> {
  const cluster = new TestCluster(newFolder(), await freeAddresses(3))
  await cluster.startAll(['--faults', ...more])
  await cluster.untilLinked()
  const nodes = cluster.nodes as [...Trio]
  await nodes[2].putAll('k', KEYS)
  await untilEqual(nodes, KEYS)
  await Promise.all(nodes.map(untilOnDisk))
  return nodes
}

export function statuses(nodes: readonly Served[]): Promise<readonly StatusReport[]> {
  return Promise.all(nodes.map((node) => node.status()))
}

export async function untilEqual(nodes: readonly Served[], keys: number): Promise<void> {
  await until(`all hold the same ${keys} keys`, async () => {
    const all = await statuses(nodes)
    return all.every((one) => one.keys === keys && one.fingerprint === all[0]?.fingerprint)
  })
}

/** A kill may lose entries that a node shows before its disk has them, so wait for the disk. */
export async function untilOnDisk(node: Served): Promise<void> {
  await until(`${node.name} has all on its disk`, async () => (await node.status()).logPendingBytes === 0)
}

export async function until(what: string, holds: () => boolean | Promise<boolean>): Promise<void> {
  for (let look = 0; look < LOOKS_MAX; look++) {
    if (await holds()) return
    await new Promise((resolve) => setTimeout(resolve, LOOK_EVERY_MS))
  }
  expect.fail(`this never came true: ${what}`)
}
