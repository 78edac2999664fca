/** The nodes of one site, in a child process. `sites.ts` calls these functions. */

import { randomBytes } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { bytes, type HearsayNode, type NodeOptions } from 'hearsay'
import { seededRng } from '../../../sim/seeded-rng.ts'
import { benchNode, fill } from '../bench-node.ts'

const POLL_MS = 10
const BATCH_VALUES = 100
const PRODUCTS = ['oat milk', 'rye bread', 'espresso beans', 'apples', 'olive oil', 'cheddar', 'basmati rice', 'soap']

export type ValueKind = 'json' | 'random'

const nodes: HearsayNode<Uint8Array>[] = []
const rng = seededRng(1)

function first(): HearsayNode<Uint8Array> {
  const [node] = nodes
  if (node === undefined) throw new Error('no node is open')
  return node
}

export async function open(names: readonly string[], options: NodeOptions<Uint8Array>): Promise<void> {
  for (const name of names) nodes.push(await benchNode(name, bytes, options))
}

export const aliveCount = (): number => first().status().members.alive

/** The CPU time of all threads so far, µs. */
export function cpuUs(): number {
  const { user, system } = process.cpuUsage()
  return user + system
}

/** Returns the size of the keys and values. */
export async function putOrders(prefix: string, count: number, kind: ValueKind): Promise<number> {
  const orders = Array.from({ length: count }, orderOf)
  const values = kind === 'json' ? orders : orders.map(({ length }) => randomBytes(length))
  const keyOf = (number: number): string => `${prefix}${number}`
  await fill(first(), count, keyOf, (number) => values[number] ?? new Uint8Array(), BATCH_VALUES)
  return values.reduce((sum, { length }, number) => sum + length + keyOf(number).length, 0)
}

/** Puts each order in a turn of its own. */
export async function putOrdersSingly(prefix: string, count: number): Promise<void> {
  for (let number = 0; number < count; number++) {
    await first().put(`${prefix}${number}`, orderOf())
    await sleep(1)
  }
}

export async function untilLinks(count: number): Promise<void> {
  while (first().status().links !== count) await sleep(POLL_MS)
}

export async function untilKey(key: string): Promise<void> {
  while (!(await first().has(key))) await sleep(POLL_MS)
}

function orderOf(): Uint8Array {
  const below = (max: number): number => Math.floor(rng() * max)
  const hex = (): string => below(2 ** 48).toString(16)
  const lines = Array.from({ length: 2 + below(5) }, () => ({
    sku: `SKU-${10_000 + below(5_000)}`,
    name: PRODUCTS[below(PRODUCTS.length)],
    quantity: 1 + below(4),
    priceCents: 99 + 10 * below(200),
  }))
  const createdAt = new Date(Date.UTC(2026, 0, 1) + below(30 * 86_400_000)).toISOString()
  const payment = { method: rng() < 0.7 ? 'card' : 'cash', currency: 'EUR', reference: hex() }
  const order = { id: hex() + hex(), till: `till-${below(4)}`, customer: below(100_000), createdAt, payment, lines }
  return Buffer.from(JSON.stringify({ ...order, status: 'completed' }))
}
