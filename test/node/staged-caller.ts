/** The store and leases of a host that runs in virtual time. */

import { toPromise } from '../../src/client/calls/call-promise.ts'
import { json } from '../../src/client/codecs/codec.ts'
import { electionsOf } from '../../src/client/leases/elections.ts'
import type { Elections } from '../../src/client/leases/lease.ts'
import type { Store } from '../../src/client/store/store.ts'
import type { StateRange } from '../../src/core/protocol/election-message.ts'
import type { LeaseStatePage } from '../../src/core/protocol/report.ts'
import type { Host } from '../../src/host/host.ts'
import { embeddedStore, initialDelayEndOf } from '../../src/node/embedded-store.ts'
import type { DiskStage } from '../host/disk-stage.ts'

export type Caller = Store & Elections

export function embedded({ time }: DiskStage, host: Host): Caller {
  const source = {
    clock: time,
    timers: time,
    compete: host.leases.compete,
    watch: host.leases.watch,
    requestVoters: (name: string) =>
      toPromise((done) => host.command({ kind: 'firstVoters', name }, (error) => done(error))),
    listStates: (range: StateRange) => toPromise<LeaseStatePage>((done) => host.leaseStates(range, done)),
    initialDelayEndMs: () => initialDelayEndOf(host, time),
  }
  const store = embeddedStore(host, json, async () => {}, { timers: time, clock: time })
  return Object.assign(store, electionsOf(source, json))
}
