/** A writer moves amounts between 300 accounts by batches. Readers of every kind on all nodes must always find the same total. */

import { connect, string } from '../../../../src/client/index.ts'
import { offline } from '../../../../src/offline/index.ts'
import { RemoteModule } from '../../../support/remote-module.ts'
import type { Scope } from '../../../support/scope.ts'
import { until } from '../../../support/until.ts'
import { PATIENCE_MS, type Workload } from '../../upgrade/workload.ts'
import { ACCOUNTS, Audit, FIRST_BALANCE, PREFIX } from './audit.ts'
import type { AuditedNode } from './audited-node.ts'
import { directClient, redisClient } from './direct-clients.ts'
import type * as Transfers from './transfers.ts'

const BACKUP_PAUSE_MS = 2_000

export class BatchWorkload implements Workload {
  readonly name = 'batches'
  readonly #nodes: readonly AuditedNode[]
  readonly #audit = new Audit()
  readonly #writer: RemoteModule<typeof Transfers>

  private constructor(scope: Scope, nodes: readonly AuditedNode[]) {
    this.#nodes = nodes
    this.#writer = new RemoteModule(scope, 'writer', new URL('./transfers.js', import.meta.url))
  }

  static async start(scope: Scope, nodes: readonly AuditedNode[]): Promise<BatchWorkload> {
    await openAccounts(nodes)
    const workload = scope.keep(new BatchWorkload(scope, nodes))
    for (const node of nodes) await workload.#startReaders(scope, node)
    return workload
  }

  async startWriting(node: AuditedNode): Promise<void> {
    await this.#writer.ask('start', node.ports)
  }

  /** Resolves with a summary. */
  async stopWriting(): Promise<string> {
    await this.#writer.ask('stop')
    const { acknowledged, large } = await this.#writer.ask('counts')
    return `${acknowledged} batches, ${large} of them large`
  }

  /** On a busy machine, a fault of fixed length might meet none. */
  async untilLargeBatch(): Promise<void> {
    const { large } = await this.#writer.ask('counts')
    await until('a large batch is written', PATIENCE_MS, async () => (await this.#writer.ask('counts')).large > large)
  }

  /** Saves the results of the node's embedded readers first. */
  async kill(node: AuditedNode): Promise<void> {
    await node.reportTo(this.#audit)
    await node.kill()
  }

  async exercise(): Promise<void> {
    const torn = [...this.#audit.tallies].filter(([, { torn }]) => torn > 0).map(([kind]) => kind)
    if (torn.length > 0) throw new Error(`${torn.join(', ')} showed a part of a batch`)
  }

  async judge(): Promise<string> {
    await this.#audit[Symbol.asyncDispose]()
    for (const node of this.#nodes) await node.reportTo(this.#audit)
    await this.exercise()
    const tallies = [...this.#audit.tallies]
    const [blind] = tallies.find(([, { changed }]) => changed === 0) ?? []
    if (blind !== undefined) throw new Error(`${blind} never saw a change`)
    const states = tallies.map(([kind, { changed }]) => `${kind} ${changed}`)
    return `no read had a wrong total; new states that were read: ${states.join(', ')}`
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#audit[Symbol.asyncDispose]()
  }

  /** The remote readers begin at this node, and fail over to the others. */
  async #startReaders(scope: Scope, node: AuditedNode): Promise<void> {
    const audit = this.#audit
    const urls = [...new Set([node, ...this.#nodes])].map(({ address }) => `ws://${address}`)
    const client = scope.keep(connect(urls, { codec: string }))
    await node.startReaders()
    await audit.readFrom('remote', client)
    const device = offline(client, { prefix: PREFIX, name: node.name, folder: scope.folder('proof') })
    scope.defer(() => device.close())
    await device.sync()
    audit.follow('device', device)
    const redis = redisClient(node.ports)
    scope.defer(() => redis.disconnect())
    audit.poll('MGET', () => redis.mget(...ACCOUNTS).catch(() => undefined))
    audit.poll('backup', () => node.readBackup(), BACKUP_PAUSE_MS)
  }
}

async function openAccounts(nodes: readonly AuditedNode[]): Promise<void> {
  for (const node of nodes) {
    await using client = directClient(node.ports)
    if (node === nodes[0]) await client.batch(ACCOUNTS.map((key) => ({ type: 'put', key, value: `${FIRST_BALANCE}` })))
    await until(`${node.name} has the accounts`, PATIENCE_MS, async () => (await client.count({ prefix: PREFIX })) > 0)
  }
}
