/**
 * Asks every node for its own view of the cluster. The two sides of a partition see different clusters, so locating the
 * partition requires both views. Connections stay open as long as requests keep coming.
 */

import { withPlaceholders } from '../client/calls/placeholders.ts'
import type { Client, Connect } from '../client/client.ts'
import { closeAtOnce, partsOf } from '../client/client-parts.ts'
import { bytes } from '../client/codecs/codec.ts'
import { CONNECT_TIMEOUT_MS } from '../client/connection/dial-backoff.ts'
import type { StoreEntry } from '../client/store/store.ts'
import { HearsayError } from '../core/errors.ts'
import type { Timers } from '../core/ports.ts'
import type { ConflictReport, HistoryReport, MemberReport } from '../core/protocol/report.ts'
import { latestConflicts } from './lost-updates.ts'
import { inspectNode, type NodeInspection } from './node-inspection.ts'
import { isShop } from './relays.ts'

/** The maximum number of nodes that are queried. */
const VIEWS_MAX = 64
const TIMEOUT_MS = 2_000
const IDLE_MS = 15_000

export interface NodeAddress {
  readonly name: string
  /** `ws://host:port` */
  readonly url: string
}

type NodeLook = NodeAddress &
  (
    | {
        readonly inspection: NodeInspection
        /** This node's entry for the requested key. */
        readonly entry?: StoreEntry<Uint8Array> | undefined
      }
    | { readonly error: Pick<HearsayError, 'code' | 'message'> }
  )

export interface NodeHistoryView extends HistoryReport {
  readonly name: string
}

interface ClusterViewsOptions {
  readonly connect: Connect
  readonly timers: Pick<Timers, 'after'>
  readonly cluster: string
  nodes(): readonly NodeAddress[]
}

/** The members that a node can query. Those that may be behind NAT come last, since only `VIEWS_MAX` are asked. */
export function addressesToQuery(members: readonly MemberReport[], ownUrl: string): readonly NodeAddress[] {
  const mayAnswer = ({ self, address, relay }: MemberReport): boolean => self || (address !== '' && relay === undefined)
  const rank = (member: MemberReport): number => Number(!member.self && isShop(member))
  const sorted = members.filter(mayAnswer).sort((one, other) => rank(one) - rank(other))
  return sorted.map(({ name, address }) => ({ name, url: address || ownUrl }))
}

export class ClusterViews {
  readonly #options: ClusterViewsOptions
  readonly #clients = new Map<string, Client<Uint8Array>>()
  #cancelIdle = (): void => {}
  #isClosed = false

  constructor(options: ClusterViewsOptions) {
    this.#options = options
  }

  /** Inspects all nodes. If `key` is given, it is also read on each of them. */
  look(key?: string): Promise<readonly NodeLook[]> {
    return this.#askAll<NodeLook>(
      async (client, { name, url }) => {
        const [inspection, entry] = await Promise.all([
          inspectNode(url, client.admin),
          key === undefined ? undefined : client.getEntry(key, withPlaceholders()),
        ])
        const { name: found } = inspection.status
        if (found === name) return { name, url, inspection, entry }
        return { name, url, error: { code: 'ERR_UNREACHABLE', message: `${found} has this address` } }
      },
      (node, { code, message }) => [{ ...node, error: { code, message } }],
    )
  }

  /** The events and metric samples of all nodes that are reachable, and recent enough to keep a history. */
  histories(withinMs: number): Promise<readonly NodeHistoryView[]> {
    return this.#askAll(async ({ admin }, { name }) => ({ name, ...(await admin.history({ withinMs })) }))
  }

  /** The latest lost updates that any node has detected. Often only a single node detects a given conflict. */
  async conflicts(options: { readonly prefix: string; readonly limit: number }): Promise<readonly ConflictReport[]> {
    const found = (await this.#askAll(({ admin }) => admin.conflicts(options))).flat()
    return latestConflicts(found, options.limit)
  }

  /** Closes all connections. Later queries return empty results. */
  close(): void {
    this.#isClosed = true
    this.#cancelIdle()
    this.#closeExcept(new Set())
  }

  /**
   * `failed` supplies the result for a node whose request fails. Connections stay open for a while, because the
   * dashboard polls.
   */
  async #askAll<T>(
    ask: (client: Client<Uint8Array>, node: NodeAddress) => Promise<T>,
    failed: (node: NodeAddress, error: HearsayError) => T[] = () => [],
  ): Promise<readonly T[]> {
    this.#cancelIdle()
    const nodes = this.#isClosed ? [] : this.#options.nodes().slice(0, VIEWS_MAX)
    this.#closeExcept(new Set(nodes.map(({ url }) => url)))
    const asked = nodes.map(async (node) => {
      try {
        return [await ask(this.#clientOf(node.url), node)]
      } catch (error) {
        if (!(error instanceof HearsayError)) throw error
        this.#discardUnlessDialling(node.url, error)
        return failed(node, error)
      }
    })
    const answers = await Promise.all(asked)
    this.#cancelIdle()
    if (!this.#isClosed) this.#cancelIdle = this.#options.timers.after(IDLE_MS, () => this.#closeExcept(new Set()))
    const results = answers.flat()
    // An empty result would claim that there is nothing to report.
    if (results.length === 0 && nodes.length > 0)
      throw new HearsayError('ERR_UNREACHABLE', 'no node has answered the query')
    return results
  }

  #clientOf(url: string): Client<Uint8Array> {
    const { connect, cluster } = this.#options
    return this.#clients.getOrInsertComputed(url, () =>
      connect(url, { codec: bytes, cluster, timeout: TIMEOUT_MS, failFast: true, discover: false }),
    )
  }

  /** The next query opens a new connection, so that it reports a current error. A slow dial would then never finish. */
  #discardUnlessDialling(url: string, { code }: HearsayError): void {
    const client = this.#clients.get(url)
    if (client === undefined) return
    const { link, clock } = partsOf(client)
    const isLate = code === 'ERR_UNREACHABLE' || code === 'ERR_TIMEOUT'
    const isProgressing = clock.monoMs() - Math.max(link.dialProgressMs, link.heardMs) < CONNECT_TIMEOUT_MS
    if (isLate && isProgressing && link.refusal === undefined) return
    void closeAtOnce(client)
    this.#clients.delete(url)
  }

  #closeExcept(urls: ReadonlySet<string>): void {
    for (const [url, client] of this.#clients) {
      if (urls.has(url)) continue
      this.#clients.delete(url)
      void closeAtOnce(client)
    }
  }
}

/** The settings that the server embeds in the dashboard page for its script. */
export interface DashboardSettings {
  /** The nodes to which the page may connect. If empty, it uses the node that served it. */
  readonly nodes: readonly NodeAddress[]
  /**
   * The URL of a control server that the page queries instead of its own node. It can cut links, and stop and start
   * nodes.
   */
  readonly controls?: string
}
