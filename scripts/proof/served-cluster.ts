/** Nodes of `hearsay serve`, by default n1, n2 and n3, which keep their addresses and data folders over restarts. */

import { type Client, connect, type StatusReport, string } from '../../src/client/index.ts'
import { freeAddresses } from '../support/free-ports.ts'
import type { Scope } from '../support/scope.ts'
import { BASE64, contentsOf, ServedNode, type ServeOptions } from '../support/served-node.ts'
import { until } from '../support/until.ts'
import { CustomCluster, type NodeSettings, serveFlags } from './custom-cluster.ts'

export const NODES = 3
const SETTLE_MS = 30_000

/** Options that a node gets at each of its starts, by its index. */
export type OptionsOf = (at: number) => ServeOptions & { readonly isDiskless?: boolean }

export class ServedCluster extends CustomCluster<ServedNode, ServeOptions> {
  readonly #scope: Scope
  readonly #optionsOf: OptionsOf

  private constructor(scope: Scope, addresses: readonly string[], optionsOf: OptionsOf) {
    super(scope.folder('proof'), addresses)
    this.#scope = scope
    this.#optionsOf = optionsOf
  }

  static async start(
    scope: Scope,
    options: ServeOptions,
    optionsOf: OptionsOf = () => ({}),
    count: number = NODES,
  ): Promise<ServedCluster> {
    const cluster = new ServedCluster(scope, await freeAddresses(count), optionsOf)
    await cluster.startAll(options)
    return cluster
  }

  protected launch(settings: NodeSettings, at: number, options: ServeOptions = {}): Promise<ServedNode> {
    const lasting = this.#optionsOf(at)
    const dataDir = lasting.isDiskless ? undefined : settings.dataDir
    const flags = [
      ...serveFlags({ ...settings, dataDir }),
      '--log-level',
      'warn',
      ...(lasting.flags ?? []),
      ...(options.flags ?? []),
    ]
    return ServedNode.start(this.#scope, { ...lasting, ...options, flags })
  }

  /** Stops a node if it runs, and starts it with these options. */
  async restart(at: number, options?: ServeOptions): Promise<void> {
    await this.nodes[at]?.stop()
    await this.startNode(at, options)
  }

  statuses(): Promise<readonly StatusReport[]> {
    return this.atEach((client) => client.admin.status())
  }

  withClient<T>(at: number, use: (client: Client<string>) => Promise<T>, secret?: string): Promise<T> {
    return withClient(this.urls[at] ?? '', use, secret)
  }

  atEach<T>(use: (client: Client<string>) => Promise<T>, secret?: string): Promise<readonly T[]> {
    return Promise.all(this.urls.map((_, at) => this.withClient(at, use, secret)))
  }

  keysThatDiffer(secret?: string): Promise<number> {
    return differingKeys(this.urls, secret).then(({ length }) => length)
  }
}

/** Calls `use` with a client that talks to one node only. */
export async function withClient<T>(
  url: string,
  use: (client: Client<string>) => Promise<T>,
  secret?: string,
): Promise<T> {
  await using client = connect(url, { codec: string, discover: false, secret })
  return await use(client)
}

/** Waits until the nodes show the same entries. Returns the keys that still differ. */
export async function differingKeys(urls: readonly string[], secret?: string): Promise<readonly string[]> {
  const read = (url: string) => withClient(url, (client) => contentsOf(client.sub('', BASE64)), secret)
  const differing = async (): Promise<readonly string[]> => {
    const all = await Promise.all(urls.map(read))
    const keys = new Set(all.flatMap((entries) => [...entries.keys()]))
    return [...keys].filter((key) => new Set(all.map((entries) => entries.get(key))).size > 1)
  }
  const areEqual = async (): Promise<boolean> => (await differing()).length === 0
  // Equal nodes are not read again, because a value can expire between the scans of two nodes.
  return await until('all nodes are equal', SETTLE_MS, areEqual).then(() => [], differing)
}
