/**
 * The node of the crash test: one process writes with it and is killed, and another one checks its data folder. It is
 * embedded, has no peers, and syncs before each acknowledgement. Its segments are so small that a few hundred writes
 * cause everything that a log does.
 */

import { isDeepStrictEqual } from 'node:util'
import { createNode, type HearsayNode, string, type Version } from '../../src/index.ts'
import { openAcknowledgementLog, readAcknowledged } from './acknowledgements.ts'
import { entryText, groupEnd, type Operation, operationList, prefixOf } from './operations.ts'

export interface Plan {
  readonly folder: string
  /** Path of the file that `acknowledgements.ts` writes. */
  readonly acks: string
  readonly seed: number
  /** Number of operations in the whole list. */
  readonly writes: number
  /** Maximum number of operations in this run. */
  readonly count: number
  readonly segmentBytesMax: number
  readonly valueBytesMax: number
}

const PROBE = 'probe'

/** Finds out how many operations of the list the folder holds, and continues with the next ones. */
export async function write(plan: Plan): Promise<void> {
  const operations = operationList(plan.seed, plan.writes, plan.valueBytesMax)
  const note = openAcknowledgementLog(plan.acks)
  const { least, most } = readAcknowledged(plan.acks)
  await using node = await open(plan)
  const began = prefixOf((await foundIn(node)).state, operations, least, most)
  note('shown', began)
  const stop = Math.min(began + plan.count, plan.writes)
  for (let at = began; at < stop;) {
    const end = Math.min(groupEnd(at, plan.writes), stop)
    note('issue', end)
    await Promise.all(
      operations.slice(at, end).map(async (operation, i) => note('ack', at + i, await apply(node, operation))),
    )
    at = end
  }
}

/**
 * Throws unless the state after a crash equals the state after some number of operations: no fewer than were
 * acknowledged or shown before, and no more than were issued. The versions must equal the acknowledged ones. After a
 * write, a second start must show the same state and that write.
 */
export async function check(plan: Plan): Promise<void> {
  const operations = operationList(plan.seed, plan.writes, plan.valueBytesMax)
  const { least, most, versions } = readAcknowledged(plan.acks)
  const first = await open(plan)
  const found = await foundIn(first)
  await first.put(PROBE, 'written')
  await first.close()
  await using second = await open(plan)
  const probed = await second.get(PROBE)
  await second.delete(PROBE)
  prefixOf(found.state, operations, least, most)
  if (probed !== 'written' || !isDeepStrictEqual(await foundIn(second), found))
    throw new Error('WRONG STATE: a second start shows another state than the first')
  for (const [key, version] of found.versions) {
    // Each value begins with the number of its operation.
    const at = Number(/(\d+):/.exec(found.state.get(key) ?? '')?.[1])
    const acknowledged = versions.get(at)
    // The acknowledgement of a batch has only the version of its last change.
    if (operations[at]?.length === 1 && acknowledged !== undefined && acknowledged !== version)
      throw new Error(`WRONG VERSION: ${key} has ${version}, but ${acknowledged} was acknowledged`)
  }
}

function open({ folder, segmentBytesMax }: Plan): Promise<HearsayNode<string>> {
  return createNode<string>({
    name: 'writer',
    cluster: 'chaos',
    dataDir: folder,
    listen: '127.0.0.1:0',
    fsync: 'always',
    segmentBytesMax,
    codec: string,
    logLevel: 'silent',
  })
}

async function foundIn(node: HearsayNode<string>): Promise<Record<'state' | 'versions', Map<string, string>>> {
  const state = new Map<string, string>()
  const versions = new Map<string, string>()
  for await (const { key, value, version, expiresAt } of node.scan()) {
    state.set(key, entryText(value, expiresAt !== undefined))
    versions.set(key, versionText(version))
  }
  return { state, versions }
}

/** Uses the same calls as an application: `put` or `delete` for one change, and `batch` for several. */
async function apply(node: HearsayNode<string>, operation: Operation): Promise<string> {
  const [first] = operation
  if (first === undefined || operation.length > 1) return versionText(await node.batch(operation))
  if (first.type === 'del') return versionText(await node.delete(first.key))
  return versionText(await node.put(first.key, first.value, { ttl: first.ttl }))
}

function versionText({ time, origin }: Version): string {
  return `${time}/${origin}`
}
