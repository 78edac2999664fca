/** Three real processes that hold the same keys, for tests that tamper with the data folder of n3. */

import { join } from 'node:path'
import type { Client } from '../../src/client/index.ts'
import type { LocalClusterOptions } from '../../src/local/index.ts'
import { startProcesses, until } from '../support/nodes.ts'

export const KEYS = 1_000

/** All nodes have `KEYS` keys with the prefix `k` on disk. Each client stays with its node. */
export async function filledCluster(options: LocalClusterOptions) {
  const cluster = await startProcesses(options)
  const clientOf = (name: string) => cluster.connect(name, { timeout: 30_000, discover: false })
  const [n1, n2, n3] = [clientOf('n1'), clientOf('n2'), clientOf('n3')]
  await putAll(n3, 'k', KEYS)
  await cluster.converged()
  return { cluster, n1, n2, n3, nodes: [n1, n2, n3], dataDir: join(cluster.dir, 'n3') }
}

export async function putAll(client: Client, prefix: string, length: number): Promise<void> {
  await client.batch(Array.from({ length }, (_, i) => ({ type: 'put' as const, key: `${prefix}${i}`, value: i })))
}

export function statuses(nodes: readonly Client[]) {
  return Promise.all(nodes.map(({ admin }) => admin.status()))
}

export function untilEqual(nodes: readonly Client[], keys: number): Promise<void> {
  return until(`all hold the same ${keys} keys`, async () => {
    const all = await statuses(nodes)
    return all.every((one) => one.keys === keys && one.fingerprint === all[0]?.fingerprint)
  })
}
