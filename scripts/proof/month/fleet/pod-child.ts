/** The application of one or more pods, each of which embeds a node. The parent calls these functions. */

import { appendFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { createNode, type HearsayError, type HearsayNode, type Lease, type Mirror, type NodeOptions } from 'hearsay'
import { machineMs } from '../../../support/machine-clock.ts'

const AGREED_TTL_MS = 60_000
const JOB_PAUSE_MS = 100

interface Instance {
  readonly node: HearsayNode
  readonly settings: Mirror<unknown>
  latestMessage?: unknown
}

/** By the names of their pods. */
const instances = new Map<string, Instance>()

process.once('SIGTERM', async () => {
  await Promise.all([...instances.keys()].map(close))
  process.exit()
})

export async function open(options: NodeOptions): Promise<void> {
  const node = await createNode(options)
  const instance = { node, settings: await node.mirror('settings/').ready }
  instances.set(node.name, instance)
  void receiveMessages(instance)
}

/** `jobFile`: where the leader records its work. */
export function compete(pod: string, jobFile: string): void {
  void instanceOf(pod).node.lead('scheduler', (lease) => runJobs(pod, lease, jobFile))
}

export async function close(pod: string): Promise<void> {
  await instanceOf(pod).node.close()
  instances.delete(pod)
}

export async function order(pod: string, key: string, ack: number): Promise<void> {
  const { node } = instanceOf(pod)
  await Promise.all([node.put(key, true, { ack }), node.counter('ordered').add(1, { ack })])
}

export async function orderCounts(pod: string): Promise<{ readonly keys: number; readonly counter: number }> {
  const { node } = instanceOf(pod)
  return { keys: await node.count('orders/'), counter: await node.counter('ordered').get() }
}

export function members(pod: string): readonly { readonly name: string; readonly status: string }[] {
  const { node } = instanceOf(pod)
  return node.members().map(({ name, status }) => ({ name, status }))
}

export const mirrored = (pod: string, key: string): unknown => instanceOf(pod).settings.get(key)

export const received = (pod: string): unknown => instanceOf(pod).latestMessage

export function readFresh(pod: string, key: string, maxStaleness: number): Promise<unknown> {
  return instanceOf(pod).node.get(key, { maxStaleness }).catch(describeRetryable)
}

export function writeAgreed(pod: string, key: string, value: number): Promise<unknown> {
  const { node } = instanceOf(pod)
  return node.update(key, () => value, { ttl: AGREED_TTL_MS }).catch(describeRetryable)
}

function instanceOf(pod: string): Instance {
  const instance = instances.get(pod)
  if (instance === undefined) throw new Error(`${pod} does not run here`)
  return instance
}

/** An error would lose its code on the way to the parent. */
function describeRetryable(error: HearsayError): string {
  if (!error.retryable) throw error
  return `${error.code}: ${error.message}`
}

async function receiveMessages(instance: Instance): Promise<void> {
  for await (const event of instance.node.subscribe('settings/'))
    if (event.type === 'message') instance.latestMessage = event.value
}

async function runJobs(pod: string, lease: Lease, jobFile: string): Promise<void> {
  while (!lease.signal.aborted) {
    // The time is read first, so the lease was held then even if the process pauses before the next line.
    const atMs = machineMs()
    if (lease.isHeld) appendFileSync(jobFile, `${JSON.stringify({ atMs, token: lease.token, pod })}\n`)
    await sleep(JOB_PAUSE_MS)
  }
}
