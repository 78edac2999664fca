/** What a holder accepts from a scripted node, and when it releases its votes. */

import { expect, it } from 'vitest'
import type { QuorumRoute } from '../../../src/client/connection/quorum-route.ts'
import { RemoteLeases } from '../../../src/client/connection/remote-leases.ts'
import { HearsayError } from '../../../src/core/errors.ts'
import { VirtualTime } from '../../support/virtual-time.ts'

const LEASE_MS = 10_000

/** A holder whose polls the test answers. All other requests succeed. */
async function holder() {
  const time = new VirtualTime()
  const node = { founders: ['a'] }
  const sent: string[] = []
  const heard: string[] = []
  let poll = { resolve(_reply: object) {}, reject(_error: Error) {} }
  const calls = {
    async ask({ kind }: { kind: string }) {
      if (kind !== 'compete') return sent.push(kind)
      return new Promise((resolve, reject) => {
        poll = { resolve, reject }
      })
    },
  }
  const route = {
    calls,
    callsForLease: () => calls,
    nodeOf: () => node,
    failed() {},
    homeLink: { observers: new Set(), addresses: 1 },
  }
  const leases = new RemoteLeases(route as unknown as QuorumRoute, time, time)
  const handle = leases.compete('job', LEASE_MS, (event) => heard.push('kind' in event ? event.kind : event.code))
  const answer = (report: object | HearsayError): Promise<void> => {
    if (report instanceof HearsayError) poll.reject(report)
    else poll.resolve({ report: [report] })
    return time.advance(1)
  }
  await answer({ number: 1, kind: 'held', leftMs: LEASE_MS, token: 5, attempt: 7 })
  return { time, node, calls, leases, sent, heard, handle, answer }
}

it.each([
  { founders: ['a', 'b'], events: ['held', 'resumed'] },
  { founders: ['b'], events: ['held'] },
  { founders: [], events: ['held'] },
])('accepts a resumption only from its own cluster: $founders', async ({ founders, events }) => {
  const { node, heard, answer } = await holder()
  await answer(new HearsayError('ERR_UNREACHABLE', ''))
  node.founders = founders
  await answer({ number: 2, kind: 'renewed', leftMs: LEASE_MS, isResumed: true })
  expect(heard).toEqual(events)
})

it.each([
  { afterMs: LEASE_MS / 2, requests: [] },
  { afterMs: LEASE_MS, requests: ['releaseLease'] },
])('releases a lost lease only once its deadline has passed: $afterMs ms', async ({ afterMs, requests }) => {
  const { time, sent, handle, answer } = await holder()
  await time.advance(afterMs)
  await answer({ number: 2, kind: 'lost' })
  await handle.resign()
  expect(sent).toEqual(requests)
})

it('delays `close` only briefly for a release that a hanging node does not answer', async () => {
  const { time, calls, leases, handle } = await holder()
  calls.ask = () => new Promise(() => {})
  void handle.resign()
  let isOver = false
  void leases.untilReleased().then(() => {
    isOver = true
  })
  await time.advance(600)
  expect(isOver).toBe(true)
})
