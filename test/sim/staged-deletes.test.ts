/** I6: a crash may lose a staged delete, unless the commit of its own exchange is durable. */

import { expect, it } from 'vitest'
import type { Step } from '../../sim/plan/plan.ts'
import type { LogRecord } from '../../src/core/protocol/log-record.ts'
import { sceneAt } from './running-scene.ts'

const STAGING_EXCHANGE = 1

/** A read shows a delete. The log has staged it and commits these exchanges, and the node restarts without it. */
function loseDelete(committed: readonly number[]): void {
  const steps: Step[] = [
    { kind: 'delete', atMs: 2_000, client: 'c1', key: 'k' },
    { kind: 'get', atMs: 2_050, client: 'c1', key: 'k' },
  ]
  const scene = sceneAt(2_200, { nodes: 1, clients: 1, steps })
  const checker = scene.checkers.find(({ id }) => id === 'I6') ?? expect.unreachable()
  const empty = { entries: [], versionVector: [], latestWrites: [], floor: 0 }
  const records: LogRecord[] = [
    { kind: 'stage', exchange: STAGING_EXCHANGE, entries: [...scene.ledger.writesOf('k')] },
    ...committed.map((exchange): LogRecord => ({ kind: 'commit', exchange, ...empty })),
  ]
  scene.ledger.records.set('n1', records)
  scene.ledger.durable.set('n1', records.length)
  checker.crashed?.(scene.node('n1'))
  checker.replayed?.(sceneAt(500, { nodes: 1 }).node('n1'), records)
}

it('accepts the loss if only other exchanges have committed', () => {
  expect(() => loseDelete([0, 2])).not.toThrow()
})

it('fails the run if its exchange has committed, also after another one', () => {
  for (const committed of [[STAGING_EXCHANGE], [2, STAGING_EXCHANGE]])
    expect(() => loseDelete(committed)).toThrow('showed k as deleted')
})
