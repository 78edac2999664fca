/** The queries that ask other members whether writes are durable. */

import { describe, expect, it } from 'vitest'
import { seededRng } from '../../../sim/seeded-rng.ts'
import { FeatureSupport } from '../../../src/core/membership/feature-support.ts'
import { Membership } from '../../../src/core/membership/membership.ts'
import { initialHeartbeat } from '../../../src/core/protocol/message.ts'
import { REPLICA_DEFAULTS } from '../../../src/core/replica-options.ts'
import { Coverage } from '../../../src/core/state/coverage.ts'
import { Effects } from '../../../src/core/state/effects.ts'
import { PendingRecords } from '../../../src/core/state/pending-records.ts'
import { DurabilityQueries } from '../../../src/core/writes/durability-queries.ts'

const options = {
  ...REPLICA_DEFAULTS,
  name: 'a',
  address: 'ws://a',
  zone: '',
  forgetAfterMs: 0,
  rng: seededRng(1),
  hasSeeds: false,
}

it('a query that arrives before its write triggers one fsync when the write arrives', () => {
  const effects = new Effects(new PendingRecords())
  const received = new Coverage()
  const queries = new DurabilityQueries(
    new Membership(options, received, effects, new Set(), new FeatureSupport()),
    effects,
    0,
  )
  const origin = 'b/1/1/aaaaaaaaaa'
  queries.receive('b', { kind: 'durabilityQuery', number: 1, writes: [[origin, 2 ** 50]] }, received.versionVector)
  queries.hurry(received.versionVector)
  expect(effects.take()).toEqual([])
  received.noteWrite(origin, 2 ** 50)
  queries.hurry(received.versionVector)
  queries.hurry(received.versionVector)
  expect(effects.take()).toEqual([{ kind: 'makeDurable' }])
})

describe('the replies to durability queries', () => {
  it('are kept only for members, and only while a query needs them', () => {
    const effects = new Effects(new PendingRecords())
    const membership = new Membership(options, new Coverage(), effects, new Set(), new FeatureSupport())
    const queries = new DurabilityQueries(membership, effects, 0)
    const number = queries.next([])
    const now = { wallMs: 1, monoMs: 1 }
    const runs = ['b', 'c', 'd'].map((name) => `${name}/1/1/aaaaaaaaaa`)
    for (const run of runs) {
      const heartbeat = initialHeartbeat(run, 1, '', 1)
      membership.applyUpdate({ heartbeat, status: 'alive', suspectedBy: '' }, 'b', false, now)
      queries.receiveReply(run.slice(0, 1), number)
    }
    expect(queries.answered()).toEqual([number, number, number])
    membership.forgetting.forget(runs[0] ?? '', 'by a test')
    queries.forgetBefore(number)
    expect(queries.answered()).toEqual([number, number])
    queries.forgetBefore(number + 1)
    expect(queries.answered()).toEqual([])
  })
})
