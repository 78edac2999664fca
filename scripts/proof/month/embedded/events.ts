/** Faults that strike one node in the middle of heavy writes, while readers of every kind audit the batches. */

import { setTimeout as sleep } from 'node:timers/promises'
import { anyOf } from '../../../../sim/faults/family/draw.ts'
import type { Rng } from '../../../../src/core/model/rng.ts'
import type { Event } from '../event.ts'
import type { AuditedNode } from './audited-node.ts'
import type { BatchWorkload } from './batch-workload.ts'
import { directClient } from './direct-clients.ts'
import type { DocumentWorkload } from './document-workload.ts'
import type { RushWorkload } from './rush-workload.ts'

/** The writes last this long before a fault, and so does the fault. */
const FAULT_MS = 2_500
/** A rush begins this long before a fault, so that its calls are in flight. */
const RUSH_LEAD_MS = 500
const SLOW_BYTES_PER_SECOND = 1_000_000

export interface Office {
  readonly nodes: readonly AuditedNode[]
  readonly batches: BatchWorkload
  readonly document: DocumentWorkload
  readonly rush: RushWorkload
}

type Fault = (office: Office, victim: AuditedNode) => Promise<void>

export const EVERYDAY_EVENTS: readonly Event<Office>[] = [
  { kind: 'crash', run: amidWrites(inRush(crash)) },
  { kind: 'partition', run: amidWrites(inRush(partition)) },
  { kind: 'slow links', run: amidWrites(behindSlowLinks(() => sleep(FAULT_MS))) },
  { kind: 'crash behind slow links', run: amidWrites(behindSlowLinks(crash)) },
  { kind: 'new disk', run: replaceDisk },
]

/** The victim is the node that accepts the batches, and the only one that the devices know. */
function amidWrites(fault: Fault): Event<Office>['run'] {
  return async (office, rng) => {
    const victim = anyOf(rng, office.nodes)
    await office.document.reopenDevices(victim)
    const stopEditing = office.document.startEditing()
    await office.batches.startWriting(victim)
    await sleep(FAULT_MS)
    await fault(office, victim).finally(stopEditing)
    return `${victim.name}, with ${await office.batches.stopWriting()}`
  }
}

function inRush(fault: Fault, ack: 1 | 'majority' = 1): Fault {
  return async (office, victim) => {
    await Promise.all([office.rush.run(ack), sleep(RUSH_LEAD_MS).then(() => fault(office, victim))])
  }
}

function behindSlowLinks(fault: Fault): Fault {
  return async (office, victim) => {
    for (const { link } of office.nodes) link.bytesPerSecond = SLOW_BYTES_PER_SECOND
    await Promise.all([sleep(FAULT_MS), office.batches.untilLargeBatch()])
    await fault(office, victim)
    for (const { link } of office.nodes) link.bytesPerSecond = Number.POSITIVE_INFINITY
  }
}

/** The devices are offline meanwhile, and restart with their unsent edits. */
async function crash({ nodes, batches, document }: Office, victim: AuditedNode): Promise<void> {
  await batches.kill(victim)
  await batches.stopWriting()
  await sleep(FAULT_MS / 2)
  await document.reopenDevices(victim)
  await sleep(FAULT_MS / 2)
  await restart(nodes, victim)
}

async function partition({ nodes, batches }: Office, victim: AuditedNode): Promise<void> {
  await using operator = directClient(victim.ports)
  await operator.admin.fault(nodes.filter((node) => node !== victim).map(({ name }) => name))
  await Promise.all([sleep(FAULT_MS), batches.untilLargeBatch()])
  await operator.admin.fault([])
  await sleep(FAULT_MS)
}

/** A lost disk takes the writes that no other node has, so the rush waits for a majority. */
async function replaceDisk(office: Office, rng: Rng): Promise<string> {
  const victim = anyOf(rng, office.nodes)
  const loseDisk = async (): Promise<void> => {
    await office.batches.kill(victim)
    await victim.eraseDisk()
    await sleep(FAULT_MS)
    await restart(office.nodes, victim)
  }
  await inRush(loseDisk, 'majority')(office, victim)
  return victim.name
}

async function restart(nodes: readonly AuditedNode[], victim: AuditedNode): Promise<void> {
  await victim.start(nodes.filter((node) => node !== victim).map(({ address }) => address))
  await victim.startReaders()
}
