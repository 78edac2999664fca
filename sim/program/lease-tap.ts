/** Shows the checkers each lease that a client of a program gets, so that I28 can follow that client's own deadline. */

import type { HeldLease } from '../../src/client/leases/held-lease.ts'
import type { Elections, Lease } from '../../src/client/leases/lease.ts'
import type { History, LeaseClient } from '../history/history.ts'

export function tapLeases<V>(client: Elections<V>, holder: LeaseClient, history: History): void {
  const { acquire, lead } = client
  const shown = (lease: Lease<V>): Lease<V> => {
    history.tell((listener) => listener.leaseHeld?.(holder, lease as HeldLease<V>))
    return lease
  }
  client.acquire = (...given) => acquire(...given).then(shown)
  client.lead = (lease, work, options) =>
    lead(lease, typeof work === 'function' ? (held) => work(shown(held)) : work, options)
}
