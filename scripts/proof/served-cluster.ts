/** Three nodes n1, n2 and n3 of `hearsay serve`, which keep their addresses and data folders over restarts. */

import { join } from 'node:path'
import { type Client, connect, string } from '../../src/client/index.ts'
import { freePorts } from '../free-ports.ts'
import type { Scope } from '../scope.ts'
import { BASE64, contentsOf, ServedNode, type ServeOptions } from '../served-node.ts'
import { until } from '../until.ts'

export const NODES = 3
const SETTLE_MS = 30_000

/** Options that a node gets at each of its starts, by its index. */
export type OptionsOf = (at: number) => ServeOptions

export class ServedCluster {
  readonly urls: readonly string[]
  /** Holds the data folders, each under the name of its node. */
  readonly folder: string
  readonly nodes: ServedNode[] = []
  /** The names with which the nodes start. */
  readonly names: string[] = Array.from({ length: NODES }, (_, at) => `n${at + 1}`)
  readonly #scope: Scope
  readonly #addresses: readonly string[]
  readonly #optionsOf: OptionsOf

  private constructor(scope: Scope, ports: readonly number[], optionsOf: OptionsOf) {
    this.#scope = scope
    this.#optionsOf = optionsOf
    this.#addresses = ports.map((port) => `127.0.0.1:${port}`)
    this.urls = this.#addresses.map((address) => `ws://${address}`)
    this.folder = scope.folder('proof')
  }

  static async start(scope: Scope, options: ServeOptions, optionsOf: OptionsOf = () => ({})): Promise<ServedCluster> {
    const cluster = new ServedCluster(scope, await freePorts(NODES), optionsOf)
    await Promise.all(cluster.urls.map((_, at) => cluster.restart(at, options)))
    return cluster
  }

  /** Stops a node if it runs, and starts it with these options. Nodes count from 0. */
  async restart(at: number, options: ServeOptions = {}): Promise<void> {
    await this.nodes[at]?.stop()
    const name = this.names[at] ?? ''
    const lasting = this.#optionsOf(at)
    const own = ['--name', name, '--listen', this.#addresses[at] ?? '', '--data-dir', this.dataDirOf(at)]
    const common = ['--seeds', this.#addresses.join(), '--log-level', 'warn']
    const flags = [...own, ...common, ...(lasting.flags ?? []), ...(options.flags ?? [])]
    this.nodes[at] = await ServedNode.start(this.#scope, { ...lasting, ...options, flags })
  }

  dataDirOf(at: number): string {
    return join(this.folder, this.names[at] ?? '')
  }

  /** Resolves when every node has a link to all others. */
  async untilLinked(): Promise<void> {
    await until('all nodes are linked', SETTLE_MS, async () => {
      const statuses = await this.atEach((client) => client.admin.status())
      return statuses.every(({ links, members }) => links === NODES - 1 && members.alive === NODES)
    })
  }

  /** Calls `use` with a client that talks to one node only. */
  async withClient<T>(at: number, use: (client: Client<string>) => Promise<T>, secret?: string): Promise<T> {
    await using client = connect(this.urls[at] ?? '', { codec: string, discover: false, secret })
    return await use(client)
  }

  atEach<T>(use: (client: Client<string>) => Promise<T>, secret?: string): Promise<readonly T[]> {
    return Promise.all(this.urls.map((_, at) => this.withClient(at, use, secret)))
  }

  /** Waits until the nodes show the same entries. Returns the number of keys that still differ. */
  async keysThatDiffer(secret?: string): Promise<number> {
    const differing = async (): Promise<number> => {
      const all = await this.atEach((client) => contentsOf(client.sub('', BASE64)), secret)
      const keys = new Set(all.flatMap((entries) => [...entries.keys()]))
      return [...keys].filter((key) => new Set(all.map((entries) => entries.get(key))).size > 1).length
    }
    await until('all nodes are equal', SETTLE_MS, async () => (await differing()) === 0).catch(() => {})
    return differing()
  }
}
