/** I21 excuses a write that no disk keeps after a leave only if its author still runs, or has lost it in a crash meanwhile. */

import { describe, expect, it } from 'vitest'
import { handOver } from '../../sim/checkers/disks/hand-over.ts'
import type { SimNode } from '../../sim/cluster/sim-node.ts'
import type { Scene } from '../../sim/oracle/checker.ts'
import { Ledger } from '../../sim/oracle/ledger.ts'
import { VersionVector } from '../../src/core/model/version-vector.ts'
import type { Effect, Input } from '../../src/core/protocol/step.ts'

const AUTHOR_RUN = 'author/1/0/aaaaaaaaaa'
const NOW = { wallMs: 0, monoMs: 0 }
/** The disk of the bystander has the author's writes up to this time. */
const KEPT_TIME = 10

/** `write`: the leaving node receives a write that no disk has. `leave`, `refusal`: it begins to leave, or refuses to. */
type Event = 'write' | 'leave' | 'refusal' | 'author stops' | 'author crashes' | 'author starts' | 'bystander crashes'

/** Completes the leave after these events. Returns the counters of the exemptions that it needed. */
function leaveAfter(events: readonly Event[]): readonly string[] {
  const latestWrites = new VersionVector([[AUTHOR_RUN, KEPT_TIME]])
  const hostOf = (origin: string): object => ({ replica: { origin, coverage: { latestWrites } } })
  const nodeOf = (name: string, origin: string): SimNode => ({ name, starts: 1, host: hostOf(origin) }) as SimNode
  const leaver = nodeOf('leaver', 'leaver/1/0/bbbbbbbbbb')
  const author = nodeOf('author', AUTHOR_RUN)
  const bystander = nodeOf('bystander', 'bystander/1/0/cccccccccc')
  const ledger = new Ledger()
  const record = { kind: 'write', origin: AUTHOR_RUN, upTo: KEPT_TIME, entries: [] } as const
  ledger.stepped({ name: bystander.name } as SimNode, { kind: 'turn' }, [{ kind: 'append', index: 1, record }], 0)
  ledger.durable.set(bystander.name, 1)
  const checker = handOver({ nodes: [leaver, author, bystander], ledger } as unknown as Scene)
  const step = (node: SimNode, input: Input, ...effects: Effect[]): void => checker.stepped?.(node, NOW, input, effects)
  const endProcess = (node: SimNode): void => {
    Object.assign(node, { host: undefined })
    checker.crashed?.(node)
  }
  const actions: Record<Event, () => void> = {
    write: () => latestWrites.raise(AUTHOR_RUN, KEPT_TIME + 1),
    leave: () => step(leaver, { kind: 'leave', op: 1 }),
    refusal: () =>
      step(
        leaver,
        { kind: 'leave', op: 2 },
        { kind: 'refuse', op: 2, code: 'ERR_TIMEOUT', reason: '', maybeApplied: false },
      ),
    'author stops': () => {
      step(author, { kind: 'handOver', op: 3 })
      endProcess(author)
    },
    'author crashes': () => endProcess(author),
    'author starts': () => Object.assign(author, { host: hostOf('author/2/0/dddddddddd') }),
    'bystander crashes': () => endProcess(bystander),
  }
  for (const event of events) actions[event]()
  checker.commandAnswered?.({ kind: 'leave', node: leaver.name, start: 1, askedMs: 0 })
  return Object.keys(ledger.exemptions.counts())
}

it('needs no exemption for a leave whose writes are on a disk that stays', () => {
  expect(leaveAfter(['leave', 'author crashes'])).toEqual([])
})

describe('a write that only the leaving node has', () => {
  it.each<[string, ...Event[]]>([
    ['its author still runs', 'write', 'leave'],
    ['it arrived during the leave, and its author has crashed since', 'leave', 'write', 'author crashes'],
    ['that author has started again', 'leave', 'write', 'author crashes', 'author starts'],
    ['a second leave was refused after that crash', 'leave', 'write', 'author crashes', 'refusal'],
  ])('is excused if %s', (_, ...events) => {
    expect(leaveAfter(events)).toEqual(['exempt: writeOfRunningNode'])
  })

  it.each<[string, ...Event[]]>([
    ['it arrived before the leave', 'write', 'leave', 'author crashes'],
    ['it arrived before the leave, but after one that was refused', 'refusal', 'write', 'leave', 'author crashes'],
    ['its author has stopped cleanly', 'leave', 'write', 'author stops'],
    ['its author has restarted cleanly', 'leave', 'write', 'author stops', 'author starts'],
    ['its author had crashed before the leave', 'author crashes', 'leave', 'write'],
    ['only another node has crashed', 'leave', 'write', 'author stops', 'bystander crashes'],
    ['the leave has no recorded beginning', 'write', 'author crashes'],
  ])('is reported if %s', (_, ...events) => {
    expect(() => leaveAfter(events)).toThrow(/leaver has left, but no disk that stays holds the writes of author/)
  })
})
