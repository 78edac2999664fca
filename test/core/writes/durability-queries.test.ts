/** The queries that ask other members whether writes are durable. */

import { describe, expect, it } from 'vitest'
import { initialHeartbeat } from '../../../src/core/protocol/message.ts'
import { Coverage } from '../../../src/core/state/coverage.ts'
import { DurabilityQueries } from '../../../src/core/writes/durability-queries.ts'
import { ReplicaBench } from '../replica-bench.ts'

it('a query that arrives before its write triggers one fsync when the write arrives', () => {
  const { replica } = ReplicaBench.ready('a')
  const { effects } = replica
  const received = new Coverage()
  const queries = new DurabilityQueries(replica, 0, () => false)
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
    const { replica } = ReplicaBench.ready('a')
    const { membership } = replica
    const queries = new DurabilityQueries(replica, 0, () => false)
    const number = queries.next([])
    const now = { wallMs: 1, monoMs: 1 }
    const runs = ['b', 'c', 'd'].map((name) => `${name}/1/1/aaaaaaaaaa`)
    for (const run of runs) {
      const heartbeat = initialHeartbeat(run, 1, '', 1)
      membership.applyUpdate({ heartbeat, status: 'alive', suspectedBy: '' }, 'b', false, now)
      queries.receiveReply(run.slice(0, 1), number, false)
    }
    expect(queries.answered()).toEqual([number, number, number])
    membership.forgetting.forget(runs[0] ?? '', 'by a test')
    queries.forgetBefore(number)
    expect(queries.answered()).toEqual([number, number])
    queries.forgetBefore(number + 1)
    expect(queries.answered()).toEqual([])
  })
})
