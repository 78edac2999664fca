/**
 * A node without a disk restarts while a client holds a long lease, and another client asks for it immediately. The checker
 * of I28 excuses a holder of another cluster, which may be unable to reconnect, so the program compares the clients.
 */

import { between } from '../faults/family/draw.ts'
import { type Invariant, Violation } from '../history/violation.ts'
import { planWith, type StoryFamily } from './scenario.ts'

const LEASE = { leaseMs: 60_000 }
/** Long enough for the backoff of a client to reach its maximum. */
const DOWN_MS_MAX = 15_000
const ONE_HOLDER: Invariant = { id: 'I28', rule: 'a client gives up its lease when it finds another cluster' }

export const wipedLeases: StoryFamily = {
  name: 'wiped-leases',
  text: 'The only node restarts without its data. The holder of a lease gives it up before the node grants it again.',
  draw: (seed) => planWith({ seed, nodes: 1, clients: 0, isDiskless: true, lengthMs: 30_000, steps: [] }),
  async program(cluster) {
    const holder = cluster.connect('n1')
    await holder.admin.autoVoters()
    const lease = await holder.acquire('job', LEASE)
    cluster.crash('n1')
    await cluster.sleep(between(cluster.random, 0, DOWN_MS_MAX))
    cluster.start('n1')
    const isHeldTwice = await cluster.connect('n1').lead('job', () => lease.isHeld, LEASE)
    if (isHeldTwice) throw new Violation(ONE_HOLDER, 'n1 grants job while a client holds it from before its restart')
  },
}
