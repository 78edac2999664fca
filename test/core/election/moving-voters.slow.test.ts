/** Automatic voters step by step: what operators and callers hear. The simulator breaks each rule of the protocol. */

import { describe, expect, it } from 'vitest'
import { decodeConfiguration } from '../../../src/core/election/base/configuration.ts'
import type { ElectionMessage } from '../../../src/core/protocol/election-message.ts'
import type { OperatorCommand } from '../../../src/core/protocol/step.ts'
import { cluster, isolate } from '../clusters.ts'
import { type BenchOptions, linkAll, passTime, ReplicaBench } from '../replica-bench.ts'
import { run } from './run-nodes.ts'

const votersOf = ({ replica }: ReplicaBench): string =>
  replica.voting.election.seats.holders
    .map(({ node }) => node)
    .sort()
    .join('')

const quorumOf = ({ replica, wallMs, monoMs }: ReplicaBench) => replica.voting.election.quorumReport({ wallMs, monoMs })

const failuresOf = ({ replica }: ReplicaBench): number => replica.voting.election.counters.voterChangesFailed ?? 0

/** A cluster whose first agreed call has named its voters. */
function automatic<Names extends readonly string[]>(names: Names, options?: BenchOptions) {
  const nodes = cluster(names, options)
  nodes[0]?.agree('k')
  run(500, ...nodes)
  return nodes
}

/** `done`, or the code of the error. */
function outcomeOf(node: ReplicaBench, command: OperatorCommand, ms: number, nodes: readonly ReplicaBench[]): string {
  const op = node.command(command)
  run(ms, ...nodes)
  return node.refusals.find((one) => one.op === op)?.code ?? (node.done.includes(op) ? 'done' : 'open')
}

const set = (names: string): OperatorCommand => ({ kind: 'nameVoters', nodes: [...names], isAgain: false })

/** Starts the nodes again from their logs, as after a power failure. */
function restarted(nodes: readonly ReplicaBench[], trustDisk: boolean): readonly ReplicaBench[] {
  const again = nodes.map(
    ({ name, records, wallMs }) => new ReplicaBench(name, { log: records, wallMs, replica: { trustDisk } }),
  )
  for (const node of again) node.sync()
  linkAll(...again)
  return again
}

/** Delivers the messages that pass the filter until no more follow, and loses all others. */
function deliverOnly(nodes: readonly ReplicaBench[], passes: (to: string, message: ElectionMessage) => boolean): void {
  for (let round = 0; round < 30; round++)
    for (const from of nodes) {
      from.sync()
      for (const { to, message } of from.sent.splice(0))
        for (const node of nodes.filter(({ name }) => to.includes(name))) {
          const isLost = message.body.kind === 'election' && !passes(node.name, message.body.message)
          if (!isLost) node.step({ kind: 'message', from: from.name, message })
        }
    }
}

const phaseIn = (message: ElectionMessage): string | undefined =>
  message.kind === 'hold' ? decodeConfiguration(message.state?.value)?.phase.kind : undefined

describe('an operator', () => {
  it('moves automatic voters to five members, and the holder of a lease keeps it', () => {
    const nodes = automatic(['a', 'b', 'c', 'd', 'e', 'f'] as const)
    const [a] = nodes
    a.compete('job', 2_000)
    run(200, ...nodes)
    expect(outcomeOf(a, set('bcdef'), 5_000, nodes)).toBe('done')
    expect(nodes.map(votersOf)).toEqual(nodes.map(() => 'bcdef'))
    expect(new Set(a.leaseEvents.map(({ event }) => event.kind))).toEqual(new Set(['held', 'renewed']))
  })

  it('makes the current voters fixed with `set`, and automatic again with `auto`', () => {
    const [a, b, c, d] = automatic(['a', 'b', 'c', 'd'] as const)
    expect(outcomeOf(d, set('abc'), 500, [a, b, c, d])).toBe('done')
    expect(outcomeOf(d, set('abd'), 500, [a, b, c, d])).toBe('ERR_NOT_ALLOWED')
    isolate(c, a, b, d)
    run(30_000, a, b, d)
    expect(votersOf(d)).toBe('abc')
    expect(outcomeOf(d, { kind: 'autoVoters' }, 11_000, [a, b, d])).toBe('done')
    expect(votersOf(d)).toBe('abd')
  })

  it.each(['abc', 'abd'])('fixes the voters %s through a node that has restarted and not yet heard a peer', (names) => {
    const [a, b, c, former] = automatic(['a', 'b', 'c', 'd'] as const)
    isolate(former, a, b, c)
    const [d] = restarted([former], false) as [ReplicaBench]
    const op = d.command(set(names))
    run(500, d)
    expect(d.done).not.toContain(op)
    expect(d.refusals.filter((one) => one.op === op)).toEqual([])
    linkAll(a, b, c, d)
    run(5_000, a, b, c, d)
    expect(d.done.includes(op)).toBe(true)
    expect(votersOf(a)).toEqual(names)
    expect(quorumOf(a)?.isSelfNamed).toBe(false)
  })

  it('gets no confirmation of fixed voters from a node that has missed auto', () => {
    const [a, b, c, d] = automatic(['a', 'b', 'c', 'd'] as const)
    outcomeOf(d, set('abc'), 500, [a, b, c, d])
    isolate(d, a, b, c)
    expect(outcomeOf(a, { kind: 'autoVoters' }, 500, [a, b, c])).toBe('done')
    expect(outcomeOf(d, set('abc'), 9_000, [d])).toBe('ERR_TIMEOUT')
  })

  it.each([false, true])(
    'needs no quorum to repeat `set` for voters that were never automatic (again: %s)',
    (isAgain) => {
      const names = ['a', 'b', 'c', 'd'] as const
      const nodes = isAgain ? automatic(names) : cluster(names)
      expect(outcomeOf(nodes[3], { kind: 'nameVoters', nodes: [...'abc'], isAgain }, 3_000, nodes)).toBe('done')
      const alone = restarted([nodes[3]], false)
      expect(outcomeOf(alone[0]!, set('abc'), 100, alone)).toBe('done')
    },
  )
})

describe('a reconfiguration', () => {
  it('stays aborted after the voters have thawed, although one of five had saved its decision', () => {
    const nodes = cluster(['a', 'b', 'c', 'd', 'e'] as const)
    const [a, b, c, d, e] = nodes
    outcomeOf(a, set('abcde'), 500, nodes)
    outcomeOf(a, { kind: 'autoVoters' }, 500, nodes)
    // All but e freeze, and only a saves the decision.
    const missesE = (to: string, message: ElectionMessage): boolean => to !== 'e' || phaseIn(message) === undefined
    a.command(set('a'))
    for (let ms = 0; ms < 600; ms += 100) {
      a.advance(100)
      deliverOnly(nodes, (to, message) => missesE(to, message) && phaseIn(message) !== 'decided')
    }
    // Then b thaws itself and c, and these two grant a lease together with e.
    isolate(a, b, c, d, e)
    for (let ms = 0; ms < 3_500; ms += 100) {
      passTime(100, c, d, e)
      b.advance(100)
      deliverOnly([b, c, d], (to, message) => to !== 'd' || phaseIn(message) !== 'open')
    }
    e.compete('job', 10_000)
    deliverOnly([b, c, e], missesE)
    expect(e.leaseEvents[0]?.event.kind).toBe('held')
    linkAll(a, d, e)
    a.compete('job', 10_000)
    run(8_000, a, d, e)
    expect(a.leaseEvents.map(({ event }) => event.kind)).not.toContain('held')
  })

  it('replaces a voter whose disk has failed', () => {
    const [a, b, c, d] = automatic(['a', 'b', 'c', 'd'] as const)
    c.step({ kind: 'logEnded' })
    run(11_000, a, b, c, d)
    expect(votersOf(a)).toBe('abd')
  })

  it('is resent to a node that missed the announcement, until it acknowledges', () => {
    const nodes = automatic(['a', 'b', 'c', 'd'] as const)
    const [a, , , d] = nodes
    const runPassing = (ms: number, passes: Parameters<typeof deliverOnly>[1]): void => {
      for (let passedMs = 0; passedMs < ms; passedMs += 100) {
        for (const node of nodes) node.advance(100)
        deliverOnly(nodes, passes)
      }
    }
    a.command(set('a'))
    runPassing(1_000, (to) => to !== 'd')
    expect(nodes.map(votersOf)).toEqual(['a', 'a', 'a', 'abc'])
    // The first answers of d are lost too.
    runPassing(2_000, (to) => to === 'd')
    expect(votersOf(d)).toBe('a')
    run(2_000, ...nodes)
    const heard: string[] = []
    runPassing(5_000, (_to, { kind }) => heard.push(kind) > 0)
    expect(heard).toEqual([])
  })

  it('does not replace a new voter because it has missed an earlier invitation', () => {
    const nodes = automatic(['a', 'b', 'c', 'd', 'e'] as const, { replica: { voterPatienceMs: 1_000 } })
    const [a, , c] = nodes
    const { epoch } = a.replica.voting.election.seats
    c.step({ kind: 'logEnded' })
    for (let ms = 0; ms < 10_000; ms += 100) {
      for (const node of nodes) node.advance(100)
      deliverOnly(nodes, (to, { kind }) => kind !== 'invite' || to === 'b' || failuresOf(a) > 0)
    }
    expect(failuresOf(a)).toBe(1)
    expect(a.replica.voting.election.seats.epoch).toBe(epoch + 1)
  })

  it('thaws the voters immediately if a next voter stops after it has accepted the invitation', () => {
    const nodes = automatic(['a', 'b', 'c', 'd'] as const)
    const [a, b, c, d] = nodes
    a.command(set('d'))
    for (let ms = 0; ms < 400; ms += 100) {
      for (const node of nodes) node.advance(100)
      deliverOnly(nodes, (_to, { kind }) => kind !== 'install')
    }
    expect(a.replica.voting.election.mayGrant).toBe(false)
    d.step({ kind: 'shutdown' })
    deliverOnly(nodes, () => true)
    run(100, a, b, c)
    expect(a.replica.voting.election.mayGrant).toBe(true)
  })

  it('uses a lease that applications cannot acquire', () => {
    const [a] = automatic(['a'] as const)
    const op = a.compete('hearsay/voters', 2_000)
    expect(a.refusals).toContainEqual({ op, code: 'ERR_INVALID_ARGUMENT' })
  })
})

describe('a voter that leaves', () => {
  it('is refused immediately without a quorum', () => {
    const [a, b, c, d] = automatic(['a', 'b', 'c', 'd'] as const)
    isolate(b, a, c, d)
    isolate(c, a, d)
    expect(outcomeOf(a, { kind: 'leave' }, 100, [a, d])).toBe('ERR_NO_MAJORITY')
  })

  it('stays a member and a voter if no member can take its seat', () => {
    const [a] = automatic(['a'] as const)
    const b = ReplicaBench.ready('b', { replica: { hasSeeds: true, address: '' } })
    linkAll(a, b)
    run(5_000, a, b)
    expect(outcomeOf(a, { kind: 'leave' }, 31_000, [a, b])).toBe('ERR_TIMEOUT')
    expect([...a.reasons.values()].at(-1)).toContain('it is still a voter')
    expect(quorumOf(a)).toMatchObject({ exists: true, available: ['a'] })
  })
})

describe('the report on the quorum', () => {
  it('shows how many more failures are tolerated, even on a node that is not a voter', () => {
    const [a, b, c, d] = automatic(['a', 'b', 'c', 'd'] as const)
    expect(quorumOf(d)).toEqual({ exists: true, available: ['a', 'b', 'c'], failuresTolerated: 1, isSelfNamed: true })
    isolate(c, a, b, d)
    expect(quorumOf(d)).toMatchObject({ exists: true, failuresTolerated: 0 })
    isolate(b, a, d)
    expect(quorumOf(d)).toMatchObject({ exists: false, available: ['a'], failuresTolerated: 0 })
  })

  it('is missing without voters', () => {
    expect(quorumOf(ReplicaBench.ready('a'))).toBeUndefined()
  })
})

describe('an agreed call without a quorum', () => {
  it('suggests trustDisk when two of three voters return from a power failure, and succeeds with it', () => {
    const [a, b] = automatic(['a', 'b', 'c'] as const)
    const read = (trustDisk: boolean): string | undefined => {
      const nodes = restarted([a, b], trustDisk)
      const op = nodes[0]!.agree('k')
      run(5_100, ...nodes)
      return nodes[0]!.agreed.has(op) ? 'done' : nodes[0]!.reasons.get(op)
    }
    expect(read(false)).toMatch(/no link to c.*--trust-disk\)$/)
    expect(read(true)).toBe('done')
  })

  it('does not suggest new voters while a quorum is available', () => {
    const [a] = automatic(['a', 'b', 'c'] as const)
    const op = a.agree('k')
    a.advance(5_100)
    expect(a.reasons.get(op)).toMatch(/a quorum is available/)
    expect(a.reasons.get(op)).not.toMatch(/--again/)
  })
})
