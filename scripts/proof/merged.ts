/**
 * Counts and collects at three nodes while the network is cut, a node is killed, or a node loses its disk. Every
 * acknowledged addition must count once, and every field and member must be there. A call that fails with an unknown
 * outcome may count or not.
 */

import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { connect, type WriteOptions } from '../../src/client/index.ts'
import { startCluster } from '../../src/local/index.ts'
import { storeErrorOf } from '../chaos/ledger.ts'
import { inLanes } from '../support/lanes.ts'
import type { Say } from '../support/part.ts'
import type { Scope } from '../support/scope.ts'

const ADDITIONS = 50_000
const CHANGES = 5_000
/** Calls in flight of each client. */
const LANES = 64
/** How long a fault lasts, and how long the nodes have before and after it, ms. */
const FAULT_MS = 2_000
const CALL_MS = 60_000
const AGREE_MS = 60_000

const FAULTS = ['a cut', 'a killed node', 'a lost disk'] as const

interface Tally {
  made: number
  /** Calls that failed, and may have had an effect. */
  unsure: number
}

export async function merged(say: Say, scope: Scope, { rounds = 20 }: { rounds?: number }): Promise<void> {
  const cluster = scope.keep(await startCluster())
  const { nodes, urls } = cluster
  // Each client begins at another node, and goes on at the next one when its node has gone.
  const clients = urls.map((_, at) => scope.keep(connect([...urls.slice(at), ...urls.slice(0, at)])))
  const readers = nodes.map((name) => cluster.connect(name, { discover: false }))
  const added: Tally = { made: 0, unsure: 0 }
  for (let round = 0; round < rounds; round++) {
    const fault = FAULTS[round % FAULTS.length] ?? 'a cut'
    const victim = nodes[Math.floor(round / FAULTS.length) % nodes.length] ?? ''
    // A lost disk takes the writes that no other node has.
    const options: WriteOptions = { timeout: CALL_MS, ...(fault === 'a lost disk' ? { ack: 'majority' } : {}) }
    const changed: Tally = { made: 0, unsure: 0 }
    const load = Promise.all(
      clients.flatMap((client, at) => [
        tallied(ADDITIONS / urls.length, added, () => client.counter('visits').add(1, options)),
        tallied(CHANGES / urls.length, changed, (n) => client.map(`round/${round}`).set(`${at}/${n}`, n, options)),
      ]),
    )
    await sleep(FAULT_MS / 4)
    if (fault === 'a cut') await cluster.partition(nodes.filter((name) => name !== victim))
    else await cluster.crash(victim)
    if (fault === 'a lost disk') rmSync(join(cluster.dir, victim), { recursive: true })
    await sleep(FAULT_MS)
    await (fault === 'a cut' ? cluster.heal() : cluster.start(victim))
    await load
    await cluster.converged({ timeout: AGREE_MS })
    const counts = await Promise.all(readers.map((client) => client.counter('visits').get()))
    const sizes = await Promise.all(readers.map((client) => client.map(`round/${round}`).size()))
    say(`${fault} of ${victim}: ${judge(counts, added)} additions, ${judge(sizes, changed)} fields`)
  }
}

/** Throws if a node has lost acknowledged calls, or has counted some twice. */
function judge(found: readonly number[], { made, unsure }: Tally): string {
  if (found.some((count) => count !== found[0] || count < made || count > made + unsure))
    throw new Error(
      `the nodes find ${found.join(', ')} instead of ${made}${unsure === 0 ? '' : ` to ${made + unsure}`}`,
    )
  return `${found[0]}`
}

function tallied(count: number, tally: Tally, call: (n: number) => Promise<unknown>): Promise<void> {
  return inLanes(LANES, count, async (n) => {
    try {
      await call(n)
      tally.made++
    } catch (error) {
      if (storeErrorOf(error).maybeApplied) tally.unsure++
    }
  })
}
