/** The order in which a host tells its callers about their leases. */

import { expect, it } from 'vitest'
import { HearsayError } from '../../src/core/errors.ts'
import type { Timers } from '../../src/core/ports.ts'
import { Leases } from '../../src/host/leases.ts'
import { WaitingCalls } from '../../src/host/waiting-calls.ts'

it('tells a client of a grant from the same turn before it tells it that the node stops', () => {
  const afterTurn: (() => void)[] = []
  const timers = { afterTurn: (call) => void afterTurn.push(call) } as Timers
  const calls = new WaitingCalls()
  const none = (): undefined => undefined
  const started = { isStarting: false, notReady: undefined, afterStart: () => none }
  const leases = new Leases(calls, none, timers, none, none, started, none)
  const heard: string[] = []
  leases.compete('job', 10_000, (event) => heard.push(event instanceof Error ? event.code : event.kind), 'a client')
  for (const [op] of calls.list('lease'))
    leases.tell(op, { kind: 'held', token: 1, attempt: 7, deadlineMs: 10_000, state: undefined })
  leases.close(new HearsayError('ERR_CLOSED', 'the node was closed'))
  for (const call of afterTurn) call()
  expect(heard).toEqual(['held', 'ERR_NOT_READY'])
})
