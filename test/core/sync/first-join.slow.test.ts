/** A node that joins an old cluster over a slow line receives one copy of the past runs. */

import { describe, expect, it } from 'vitest'
import { RUNS_SENT_MAX } from '../../../src/core/membership/forgotten-fetches.ts'
import { formatOrigin } from '../../../src/core/model/origin.ts'
import type { Body } from '../../../src/core/protocol/message.ts'
import { deliverSent, linkAll, ReplicaBench, unlinkAll } from '../replica-bench.ts'

const runOf = (name: string) => formatOrigin({ name, run: 1, birth: 1, random: '0123456789' })
const pods = (count: number) => Array.from({ length: count }, (_, i) => runOf(`pod${i}`))

function meet(writers: readonly string[], forgotten: readonly string[]): readonly [ReplicaBench, ReplicaBench] {
  const vector = writers.map((run) => [run, 2] as const)
  const hub = ReplicaBench.ready('hub', {
    log: [
      { kind: 'commit', exchange: 1, entries: [], versionVector: vector, latestWrites: vector, floor: 0 },
      { kind: 'forgottenRuns', runs: forgotten },
    ],
  })
  hub.write('price', '5')
  hub.sync()
  const shop = ReplicaBench.ready('shop', { replica: { hasSeeds: true } })
  linkAll(hub, shop)
  return [hub, shop]
}

function runsIn(body: Body): number {
  if (body.kind === 'forgottenRuns') return body.runs.length
  return body.kind === 'piece' ? (body.finalState?.versionVector.length ?? 0) : 0
}

/** Delivers the shop's messages, and leaves the answers in `hub.sent`. */
function upload(hub: ReplicaBench, shop: ReplicaBench): void {
  for (const { message } of shop.sent.splice(0)) hub.receive(message.heartbeat, message.body)
  hub.runBackgroundWork()
}

/**
 * Runs a line for a minute, and returns all that the hub has sent. It carries `RUNS_SENT_MAX` runs in each burst. Like
 * a host, it reports `receiving` only if a burst completes no message.
 */
function runLine(hub: ReplicaBench, shop: ReplicaBench, burstIntervalMs: number): readonly Body[] {
  const delivered: Body[] = []
  let carriedRuns = 0
  const deliverBurst = (): void => {
    const countBefore = delivered.length
    carriedRuns += RUNS_SENT_MAX
    for (const { message } of [...hub.sent]) {
      if (runsIn(message.body) > carriedRuns) break
      carriedRuns -= runsIn(message.body)
      hub.sent.shift()
      delivered.push(message.body)
      shop.receive(message.heartbeat, message.body)
    }
    if (hub.sent.length === 0) carriedRuns = 0
    else if (delivered.length === countBefore) shop.step({ kind: 'receiving', peer: 'hub' })
    shop.runBackgroundWork()
  }
  for (let ms = 0; ms < 60_000; ms += 500) {
    if (ms % burstIntervalMs === 0) deliverBurst()
    upload(hub, shop)
    for (const bench of [hub, shop]) {
      bench.advance(500)
      bench.sync()
    }
  }
  return [...delivered, ...hub.sent.map(({ message }) => message.body)]
}

describe('the first join of an old cluster', () => {
  it.each([2_000, 4_000])('copies the past runs once if the line delivers every %i ms', (burstIntervalMs) => {
    const [hub, shop] = meet(pods(2 * RUNS_SENT_MAX), pods(5 * RUNS_SENT_MAX))
    const long = runLine(hub, shop, burstIntervalMs).filter((body) => runsIn(body) >= RUNS_SENT_MAX)
    expect(long.filter(({ kind }) => kind === 'piece').length).toBe(1)
    expect(long.filter(({ kind }) => kind === 'forgottenRuns').length).toBe(5)
    expect(shop.read('price')).toBe('5')
    expect(shop.replica.membership.forgottenRuns.size).toBe(5 * RUNS_SENT_MAX)
  })

  it.each([
    ['a long vector once', 1_000, 1],
    ['a short vector again', 100, 2],
  ])('sends %s if the pull is repeated', (_, count, copies) => {
    const [hub, shop] = meet(pods(count), [])
    deliverSent(hub, shop)
    shop.advance(100)
    shop.advance(3_000)
    upload(hub, shop)
    expect(hub.bodies('piece').length).toBe(copies)
  })

  it('sends a long vector again after the link has broken', () => {
    const [hub, shop] = meet(pods(1_000), [])
    deliverSent(hub, shop)
    shop.advance(100)
    const pulls = shop.bodies('pull')
    upload(hub, shop)
    unlinkAll(hub, shop)
    linkAll(hub, shop)
    for (const pull of pulls) hub.receive(shop, pull)
    expect(hub.bodies('piece').length).toBe(1)
  })

  it('ignores offers for as long as a slow line needs for the forgotten runs', () => {
    const [hub, shop] = meet([], pods(1_000))
    const queriesAfter = (ms: number): number => {
      shop.advance(ms)
      shop.receive(hub, { kind: 'forgottenOffer', count: 1_000 })
      return shop.bodies('forgottenQuery').length
    }
    expect(queriesAfter(0)).toBe(1)
    expect(queriesAfter(4_000)).toBe(1)
    expect(queriesAfter(1_000)).toBe(2)
  })

  it('asks again sooner if the query came from a forgotten run', () => {
    const [hub, shop] = meet([], pods(1_000))
    shop.receive(hub, { kind: 'forgottenOffer', count: 1_000 })
    shop.receive(hub, { kind: 'forgottenRuns', runs: [shop.origin] })
    shop.sync()
    shop.advance(3_000)
    shop.receive(hub, { kind: 'forgottenOffer', count: 1_000 })
    expect(shop.bodies('forgottenQuery').length).toBe(2)
  })
})
