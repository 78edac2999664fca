/**
 * A writer moves amounts between 300 accounts by batches, while nodes are killed, cut off and slowed down. Readers of every
 * kind on all three nodes must always find the same total.
 */

import { setTimeout as sleep } from 'node:timers/promises'
import { connect, string } from '../../src/client/index.ts'
import { offline } from '../../src/offline/index.ts'
import type { Say } from '../support/part.ts'
import { RemoteModule } from '../support/remote-module.ts'
import type { Scope } from '../support/scope.ts'
import { until } from '../support/until.ts'
import { ACCOUNTS, Audit, FIRST_BALANCE, PREFIX } from './batches/audit.ts'
import { AuditedNode } from './batches/audited-node.ts'
import { directClient, redisClient } from './batches/direct-clients.ts'
import type * as Transfers from './batches/transfers.ts'

const FAULTS = ['killed behind slow links', 'cut off', 'slow links', 'killed'] as const
const FAULT_MS = 2_500
const SLOW_BYTES_PER_SECOND = 1_000_000
const BACKUP_PAUSE_MS = 2_000
const SETTLE_MS = 60_000

type Fault = (typeof FAULTS)[number]
type Writer = RemoteModule<typeof Transfers>
type Nodes = readonly [AuditedNode, AuditedNode, AuditedNode]

export async function batches(say: Say, scope: Scope, { rounds = 24 }: { rounds?: number }): Promise<void> {
  const nodes: Nodes = [new AuditedNode(scope, 'n1'), new AuditedNode(scope, 'n2'), new AuditedNode(scope, 'n3')]
  for (const node of nodes) await node.choosePorts()
  for (const node of nodes) await node.start([nodes[0].address])
  await openAccounts(nodes)
  await using audit = new Audit()
  for (const node of nodes) await startReaders(scope, audit, node, nodes)
  const writer: Writer = new RemoteModule(scope, 'writer', new URL('./batches/transfers.js', import.meta.url))
  for (let round = 0; round < rounds; round++) {
    const fault = FAULTS[round % FAULTS.length] ?? 'killed'
    const node = nodes[round % nodes.length] ?? nodes[0]
    await writeUnder(fault, writer, node, nodes, audit)
    const { acknowledged, large } = await writer.ask('counts')
    say(`writes at ${node.name}, ${fault}: ${acknowledged} batches, ${large} of them large`)
  }
  await audit[Symbol.asyncDispose]()
  for (const node of nodes) await node.kill(audit)
  judge(say, audit)
}

async function openAccounts(nodes: Nodes): Promise<void> {
  await using writer = directClient(nodes[0].ports)
  await writer.batch(ACCOUNTS.map((key) => ({ type: 'put', key, value: String(FIRST_BALANCE) })))
  for (const node of nodes) {
    await using client = directClient(node.ports)
    await until(`${node.name} has the accounts`, SETTLE_MS, async () => (await client.count({ prefix: PREFIX })) > 0)
  }
}

/** The remote readers begin at this node, and fail over to the others. */
async function startReaders(scope: Scope, audit: Audit, node: AuditedNode, nodes: Nodes): Promise<void> {
  const urls = [...new Set([node, ...nodes])].map(({ address }) => `ws://${address}`)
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

/** The fault strikes the node that accepts the writes, and is over when this resolves. */
async function writeUnder(fault: Fault, writer: Writer, node: AuditedNode, nodes: Nodes, audit: Audit): Promise<void> {
  await writer.ask('start', node.ports)
  await using operator = directClient(node.ports)
  const others = nodes.filter((other) => other !== node)
  const isKilled = fault.startsWith('killed')
  await sleep(FAULT_MS)
  if (fault === 'cut off') await operator.admin.fault(others.map(({ name }) => name))
  if (fault.endsWith('slow links')) for (const { link } of nodes) link.bytesPerSecond = SLOW_BYTES_PER_SECOND
  await Promise.all([sleep(FAULT_MS), untilLargeBatch(writer)])
  if (isKilled) {
    await node.kill(audit)
    await writer.ask('stop')
  } else await operator.admin.fault([])
  await sleep(FAULT_MS)
  for (const { link } of nodes) link.bytesPerSecond = Number.POSITIVE_INFINITY
  if (isKilled) {
    await node.start(others.map(({ address }) => address))
    await node.startReaders()
  } else await writer.ask('stop')
}

/** On a busy machine, a fault of fixed length might meet none. */
async function untilLargeBatch(writer: Writer): Promise<void> {
  const { large } = await writer.ask('counts')
  await until('a large batch is written', SETTLE_MS, async () => (await writer.ask('counts')).large > large)
}

function judge(say: Say, { tallies }: Audit): void {
  const failures: string[] = []
  for (const [kind, { reads, changed, torn }] of tallies) {
    say(`${kind}: ${reads} reads, ${changed} of a new state, ${torn} with a wrong total`)
    if (torn > 0) failures.push(`${kind} showed a part of a batch`)
    if (changed === 0) failures.push(`${kind} never saw a change`)
  }
  if (failures.length > 0) throw new Error(failures.join('; '))
}
