/** Carries out the faults of the soak. */

import { execFile } from 'node:child_process'
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { commandPath } from '../../../src/local/spawn-node.ts'
import type { ServedCluster } from '../served-cluster.ts'
import { type Fault, LOSING_DISK, VETERAN } from './fault-plan.ts'

const COMMAND_MS_MAX = 600_000

/** Returns the function that ends the fault. */
export async function inject(cluster: ServedCluster, { kind, victim }: Fault): Promise<() => unknown> {
  const node = cluster.nodes[victim]
  const name = cluster.names[victim] ?? ''
  const refuse = (names: readonly string[]): Promise<void> =>
    cluster.withClient(victim, (client) => client.admin.fault(names))
  switch (kind) {
    case 'partition':
      await refuse(cluster.names.filter((other) => other !== name))
      return () => refuse([])
    case 'pause':
      node?.pause()
      return () => node?.resume()
    case 'backup':
      await backUp(cluster, victim)
      return () => {}
    case 'kill':
    case 'wipe':
    case 'replace':
    case 'abandon':
      await node?.kill()
      if (LOSING_DISK.includes(kind)) rmSync(cluster.dataDirOf(victim), { recursive: true })
      if (kind === 'replace' || kind === 'abandon') cluster.names[victim] = `n${victim + 1}-after-${node?.child.pid}`
      return async () => {
        await cluster.restart(victim)
        if (kind === 'replace') await cluster.withClient(VETERAN, (client) => client.admin.forget(name))
      }
  }
}

/** Rejects unless the backup succeeds and is intact. */
async function backUp(cluster: ServedCluster, node: number): Promise<void> {
  const hearsay = (...args: string[]): Promise<unknown> =>
    promisify(execFile)(process.execPath, [commandPath(), ...args], { timeout: COMMAND_MS_MAX })
  const file = join(cluster.folder, 'soak.backup')
  await hearsay('backup', cluster.urls[node] ?? '', file)
  await hearsay('log', 'verify', file)
  rmSync(file)
}
