/**
 * The base of the clusters for which `startCluster` is not enough: earlier releases, containers, wrong clocks, network
 * namespaces and embedded nodes. Each node keeps its address and data folder across restarts, and has all addresses as
 * its seeds. A subclass decides which program runs a node.
 */

import { join } from 'node:path'
import type { StatusReport } from '../../src/client/index.ts'
import { until } from '../support/until.ts'

const LINK_WAIT_MS = 30_000

export interface NodeSettings {
  readonly name: string
  /** host:port */
  readonly listen: string
  readonly dataDir: string
  readonly seeds: readonly string[]
}

export abstract class CustomCluster<Node, Options = never> {
  readonly nodes: Node[] = []
  /** Changing a name gives the node a new identity and an empty folder at its next start. */
  readonly names: string[]
  readonly urls: readonly string[]
  /** Contains the data folders, each under the name of its node. */
  readonly folder: string
  readonly #addresses: readonly string[]

  constructor(folder: string, addresses: readonly string[]) {
    this.folder = folder
    this.#addresses = addresses
    this.names = addresses.map((_, at) => `n${at + 1}`)
    this.urls = addresses.map((address) => `ws://${address}`)
  }

  /** Resolves when the node is ready. */
  protected abstract launch(settings: NodeSettings, at: number, options?: Options): Promise<Node>

  abstract statuses(): Promise<readonly StatusReport[]>

  async startAll(options?: Options): Promise<void> {
    await Promise.all(this.names.map((_, at) => this.startNode(at, options)))
  }

  /** Starts a node that is not running. Nodes count from 0. */
  async startNode(at: number, options?: Options): Promise<void> {
    const name = this.names[at] ?? ''
    const listen = this.#addresses[at] ?? ''
    const settings = { name, listen, dataDir: this.dataDirOf(at), seeds: this.#addresses }
    this.nodes[at] = await this.launch(settings, at, options)
  }

  dataDirOf(at: number): string {
    return join(this.folder, this.names[at] ?? '')
  }

  /** Whether every node has links to all others, and considers every member alive. */
  async areAlive(): Promise<boolean> {
    const { length } = this.names
    return (await this.statuses()).every(({ members, links }) => members.alive === length && links === length - 1)
  }

  async untilLinked(): Promise<void> {
    await until('all nodes are linked', LINK_WAIT_MS, () => this.areAlive())
  }
}

type ServeSettings = Omit<NodeSettings, 'dataDir'> & { readonly dataDir: string | undefined }

/** The settings as flags of `hearsay serve`. */
export function serveFlags({ name, listen, dataDir, seeds }: ServeSettings): readonly string[] {
  const disk = dataDir === undefined ? [] : ['--data-dir', dataDir]
  return ['--name', name, '--listen', listen, ...disk, '--seeds', seeds.join()]
}
