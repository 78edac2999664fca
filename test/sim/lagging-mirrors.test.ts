/** I39: the situations in which a mirror may differ from its node for longer than its age admits. */

import { describe, expect, it, vi } from 'vitest'
import { Mirrors } from '../../sim/checkers/clients/mirrors.ts'
import type { OpenedMirror } from '../../sim/history/history.ts'
import type { Scene } from '../../sim/oracle/checker.ts'
import { Ledger } from '../../sim/oracle/ledger.ts'
import { ValueLedger } from '../../sim/oracle/value-ledger.ts'
import type { Step } from '../../sim/plan/plan.ts'
import { type Entry, liveEntry } from '../../src/core/model/entry.ts'
import { ReplicaBench } from '../core/replica-bench.ts'

const VALUE = liveEntry('k', 10, 'n1/1/0/aaaaaaaaaa', Buffer.from('v'))
const MISSED = /has missed a change of k/

function emptyNode(name: string) {
  const host = { replica: ReplicaBench.ready(name).replica, reads: new Map<string, Entry>() }
  return { name, host, isServing: true, isPaused: false }
}

/** An empty mirror of n1, which keeps receiving frames and claims to be in sync. */
function checkedMirror(steps: readonly Step[] = []) {
  const n1 = emptyNode('n1')
  const world = { nowMs: 0 }
  const ledger = new Ledger()
  ledger.requestedValues.set('k', new Set(['v']))
  vi.spyOn(ledger, 'keys', 'get').mockReturnValue(['k'])
  vi.spyOn(ledger, 'writesOf').mockReturnValue([VALUE])
  const scene = { world, ledger, valueLedger: new ValueLedger(), nodes: [n1, emptyNode('n2')], plan: { steps } }
  const checker = new Mirrors(scene as unknown as Scene)
  const subscribe = vi.fn<(listener: (key: string) => void) => void>()
  const mirror = Object.assign(new Map<string, string>(), { ageMs: 0, closed: new Promise(() => {}), subscribe })
  const traffic = { receivedBytes: 0 }
  checker.mirrorOpened({ name: 'c1', prefix: '', client: { traffic }, mirror } as unknown as OpenedMirror)
  const connectTo = (node: string): void => checker.mirrorConnected('c1', node)
  const deliverValue = (): void => {
    mirror.set('k', 'v')
    for (const [listener] of subscribe.mock.calls) listener('k')
  }
  const runSeconds = (seconds: number): void => {
    for (let second = 0; second < seconds; second++) {
      world.nowMs += 1_000
      traffic.receivedBytes++
      checker.sample()
    }
  }
  connectTo('n1')
  return { n1, ledger, connectTo, deliverValue, runSeconds }
}

it('a change that waits on a slow link is reported', () => {
  const { n1, runSeconds } = checkedMirror([
    { kind: 'bandwidth', atMs: 0, forMs: 10_000, nodes: ['n1'], bytesPerSecond: 200 },
  ])
  n1.host.reads.set('k', VALUE)
  expect(() => runSeconds(8)).toThrow(MISSED)
})

describe('a value that the node of the mirror does not have', () => {
  function keep({ mayHaveReappeared = true, nextNode = 'n2' }): void {
    const { ledger, connectTo, deliverValue, runSeconds } = checkedMirror()
    vi.spyOn(ledger, 'isCornerCase').mockReturnValue(mayHaveReappeared)
    deliverValue()
    connectTo(nextNode)
    runSeconds(5)
  }

  it('may stay if it had reappeared at the previous node', () => {
    expect(() => keep({})).not.toThrow()
  })

  it.each([{ mayHaveReappeared: false }, { nextNode: 'n1' }])('is reported with %j', (facts) => {
    expect(() => keep(facts)).toThrow(MISSED)
  })
})

describe('a change that the mirror had missed before it reconnected', () => {
  function reconnected() {
    const checked = checkedMirror()
    checked.n1.host.reads.set('k', VALUE)
    checked.runSeconds(1)
    checked.connectTo('n1')
    return checked
  }

  it('is not reported if the node undoes it, and stops before the next sample', () => {
    const { n1, runSeconds } = reconnected()
    n1.host.reads.delete('k')
    n1.isServing = false
    expect(() => runSeconds(5)).not.toThrow()
  })

  it('is reported if the node still shows it', () => {
    const { runSeconds } = reconnected()
    expect(() => runSeconds(5)).toThrow(MISSED)
  })
})
