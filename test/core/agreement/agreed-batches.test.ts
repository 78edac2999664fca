/** Agreed batches step by step: a race for each rule in `src/core/agreement/README.md`. */

import { describe, expect, it } from 'vitest'
import { decisionKeyOf, decodeDecision, decodeNotice, encodeNotice } from '../../../src/core/agreement/batch-entries.ts'
import { RANGE_LENGTH } from '../../../src/core/agreement/granted-ranges.ts'
import type { Version } from '../../../src/core/model/entry.ts'
import { isBatchKey, NOTICES } from '../../../src/core/model/history-key.ts'
import type { AgreementMessage } from '../../../src/core/protocol/agreement-message.ts'
import { isolate } from '../clusters.ts'
import { run } from '../election/run-nodes.ts'
import { deliverSent, linkAll, passTime, type ReplicaBench } from '../replica-bench.ts'
import { outcome } from './agreed-bench.ts'
import {
  ANSWERED,
  agreedPair,
  batch,
  begin,
  COMMITTED,
  check,
  DECIDED,
  finish,
  hop,
  interrupt,
  livingEntriesAt,
  NEW,
  NO_CALL,
  OLD,
  pairAt,
  put,
  STORED,
  setUp,
  versionAt,
  votesOf,
  WRITTEN,
} from './batch-bench.ts'

/** The key and the version of the only notice. */
function noticeAt(node: ReplicaBench): { readonly key: string; readonly version: Version } {
  const [key = ''] = livingEntriesAt(node).filter((one) => one.startsWith(NOTICES))
  return { key, version: versionAt(node, key) as Version }
}

function tell(voter: ReplicaBench, from: ReplicaBench, message: AgreementMessage): void {
  const { seats } = voter.replica.voting.election
  voter.receive(from, { kind: 'agreement', clock: 0, seats, messages: [message] })
  voter.endTurn()
  voter.sync()
}

function answersToCompletion(voter: ReplicaBench, notice: ReturnType<typeof noticeAt>, from: ReplicaBench): string[] {
  voter.link(from)
  voter.sent = []
  tell(voter, from, { kind: 'claim', ...notice, attempt: 1, begin: voter.replica.state.clock.now(voter.wallMs) })
  return votesOf(voter).map(({ kind }) => kind)
}

describe('an undisturbed batch', () => {
  it('writes its keys in three round trips, and leaves no living entry behind', () => {
    const nodes = setUp()
    const [a, , , d] = nodes
    const lock = versionAt(a, 'lock')
    const op = begin(d)
    hop(ANSWERED, ...nodes)
    expect(outcome(d, op)).toBe('')
    hop(1, ...nodes)
    expect(nodes.map(pairAt)).toEqual([NEW, NEW, NEW, NEW])
    expect(versionAt(a, 'lock')).toEqual(lock)
    expect(nodes.flatMap(livingEntriesAt)).toEqual([])
    expect(a.replica.values.families.hasEverHeld).toBe(false)
  })

  it.each(['lock', 'x'])('changes nothing if the condition of %s is false, and names that key', (key) => {
    const nodes = setUp()
    const [a, , , d] = nodes
    finish(a.agree(key, put(key, 'old')), nodes.slice(0, 3))
    const op = begin(d)
    expect(finish(op, [d, ...nodes.slice(0, 3)])).toBe('ERR_VERSION_CHANGED')
    expect(d.reasons.get(op)).toContain(`version of ${key} `)
    expect(pairAt(d)).toBe(OLD)
  })

  it('succeeds at a node that lacked the expected version', () => {
    const [a, b, c, d] = setUp()
    isolate(d, a, b, c)
    finish(a.agree('x', put('x', 'newer')), [a, b, c])
    linkAll(a, b, c, d)
    const op = batch(d, put('x', 'new', { ifVersion: versionAt(a, 'x') }), put('y', 'new'))
    expect(finish(op, [d, a, b, c])).toBe('')
  })

  it('succeeds at exactly one of four nodes with the same conditions', () => {
    const nodes = setUp()
    const ops = nodes.map((node) => begin(node))
    run(3_000, ...nodes)
    const outcomes = nodes.map((node, at) => outcome(node, ops[at] ?? 0))
    expect(outcomes.sort()).toEqual(['', 'ERR_VERSION_CHANGED', 'ERR_VERSION_CHANGED', 'ERR_VERSION_CHANGED'])
  })

  it('runs after the earlier batches of its node that share a key', () => {
    const nodes = setUp()
    const [a] = nodes
    for (const text of ['1', '2', '3']) batch(a, put('x', text), put(`only/${text}`, text))
    run(1_000, ...nodes)
    const shown = a.shown.filter(({ key }) => key === 'x').map(({ value = [] }) => Buffer.from(value).toString())
    expect(shown).toEqual(['old', '1', '2', '3'])
  })

  it.each([
    ['checks', (key: string) => check(key, null)],
    ['creates', (key: string) => put(key, 'again', { ifVersion: null })],
  ])('%s a key whose value has expired', (_, change) => {
    const nodes = setUp()
    const [a, b, c, d] = nodes
    a.agree('brief', put('brief', 'v', { ttlMs: 300 }))
    run(400, ...nodes)
    expect(finish(batch(d, change('brief'), put('y', 'new')), [d, a, b, c])).toBe('')
  })

  it('keeps the expiry of a value if asked to', () => {
    const nodes = setUp()
    const [a] = nodes
    finish(a.agree('x', put('x', 'old', { ttlMs: 60_000 })), nodes)
    const { expiresAt } = a.replica.store.borrow('x') ?? {}
    finish(batch(a, put('x', 'new', { keepsExpiry: true }), put('y', 'new')), nodes)
    expect(a.replica.store.borrow('x')).toMatchObject({ expiresAt, isAgreed: true })
  })

  it('is refused at the memory limit once its tombstones have used up the reserve', () => {
    const nodes = setUp({ replica: { memoryBytesMax: 2 ** 20 } })
    const [a] = nodes
    for (let at = 0; a.refusals.length === 0; at++) a.write(`filler/${at}`, 'v'.repeat(20_000))
    const ops = Array.from({ length: 900 }, () => batch(a, check('y', null), check('z', null)))
    expect(outcome(a, ops[0] ?? 0)).toBeUndefined()
    expect(outcome(a, ops.at(-1) ?? 0)).toBe('ERR_MEMORY_FULL')
  })

  it('refuses a key with a merged value', () => {
    const nodes = setUp()
    const [a] = nodes
    a.change({ kind: 'add', key: 'count', element: '', by: 1 })
    expect(finish(batch(a, put('x', 'new'), put('count', '5')), nodes)).toBe('ERR_INVALID_ARGUMENT')
  })

  it('is refused beside a voter of the previous release, which gets no claim', () => {
    const [a, , , d] = setUp()
    d.replica.metMembers.meet(a.origin, 9)
    const op = begin(d)
    expect(outcome(d, op)).toBe('ERR_PROTOCOL')
    expect(d.reasons.get(op)).toContain('the voter a runs hearsay 0.9')
    expect(votesOf(d)).toEqual([])
  })
})

describe('the rules of batches', () => {
  it('`announced`: a voter grants nothing before the notice is on its disk', () => {
    const [a, b, c, d] = setUp()
    begin(d)
    deliverSent(a, b, c, d)
    expect(votesOf(a)).toEqual([])
    a.sync()
    expect(votesOf(a).map(({ kind }) => kind)).toEqual(['grant', 'grant', 'grant', 'grant'])
  })

  it('`blocked`: a read of a written key waits for the batch, and one of a checked key does not', () => {
    const nodes = setUp()
    const [a, b, c] = nodes
    interrupt(COMMITTED, nodes)
    const [ofWritten, ofChecked] = [a.agree('x'), a.agree('lock')]
    run(500, a, b, c)
    expect(outcome(a, ofWritten)).toBeUndefined()
    expect(outcome(a, ofChecked)).toBe('first')
  })

  it('`checked`: a successor with a clock that is ahead gets a checked lock only after the batch', () => {
    const nodes = setUp()
    const [a, b, c] = nodes
    interrupt(COMMITTED, nodes)
    a.wallMs += 1_500
    expect(finish(a.agree('lock', put('lock', 'second')), [a, b, c])).toBe('second')
    expect(pairAt(a)).toBe(NEW)
  })

  it('`closed`: an aborted batch changes no version of its keys', () => {
    const nodes = setUp()
    const [a, b, c] = nodes
    const versions = (): unknown => ['lock', 'x', 'y'].map((key) => a.replica.store.borrow(key)?.time)
    const before = versions()
    interrupt(DECIDED, nodes)
    for (const key of ['x', 'y', 'lock']) finish(a.agree(key), [a, b, c])
    expect(versions()).toEqual(before)
  })

  it('`final`: a check is not contradicted by a write that was interrupted before it', () => {
    const nodes = setUp()
    const [a, b, c, d] = nodes
    d.agree('free', put('free', 'late'))
    hop(2, ...nodes)
    expect(d.read('free')).toBe('late')
    isolate(d, a, b, c)
    expect(finish(batch(a, check('free', null), put('y', 'new')), [a, b, c], 3_000)).toBe('')
    linkAll(...nodes)
    run(3_000, ...nodes)
    expect(a.read('free')).toBeUndefined()
  })

  it('`decided`: a coordinator writes no value if its commit has lost to an abort', () => {
    const nodes = setUp()
    const [a, b, c, d] = nodes
    const op = begin(d)
    hop(DECIDED, ...nodes)
    const delayed = d.sent.splice(0)
    expect(agreedPair(a, b, c)).toBe(OLD)
    d.sent.push(...delayed)
    run(3_000, ...nodes)
    expect(outcome(d, op)).toBe('ERR_NO_MAJORITY?')
    expect(nodes.map(pairAt)).toEqual([OLD, OLD, OLD, OLD])
  })

  it('`repair`: a commit that one voter has is finished, even if the voter that repairs lacks it', () => {
    const nodes = setUp()
    const [a, b, c, d] = nodes
    begin(d)
    hop(DECIDED, ...nodes)
    hop(1, b, d)
    isolate(d, a, b, c)
    isolate(c, a, b)
    expect(agreedPair(a, b)).toBe(NEW)
  })

  it('`repair`: the values expire when their coordinator has decided, and the history has them', () => {
    const nodes = setUp({ replica: { historyPrefixes: [''] } })
    const [a, b, c, d] = nodes
    interrupt(WRITTEN, nodes, { ttlMs: 60_000 })
    const recorded = (): number =>
      [a, b, c].reduce((sum, { replica }) => sum + (replica.history.counters.revisionsRecorded ?? 0), 0)
    const before = recorded()
    expect(agreedPair(a, b, c)).toBe(NEW)
    expect(a.replica.store.borrow('y')?.expiresAt).toBe(d.replica.store.borrow('y')?.expiresAt)
    expect(recorded() - before).toBe(2)
  })

  it('`repair`: a batch that nobody waits for is finished after two seconds', () => {
    const nodes = setUp()
    const [a, b, c] = nodes
    interrupt(COMMITTED, nodes)
    finish(NO_CALL, [a, b, c], 3_000)
    expect(pairAt(a)).toBe(NEW)
  })

  it('`once`: an answered batch keeps its versions, and a later plain write survives its repair', () => {
    const nodes = setUp()
    const [a, b, c, d] = nodes
    expect(outcome(d, interrupt(ANSWERED, nodes))).toBe('')
    isolate(c, a, b)
    c.write('y', 'edited')
    expect(agreedPair(a, b)).toBe(NEW)
    linkAll(a, b, c)
    run(2_000, a, b, c)
    expect(versionAt(a, 'x')).toEqual(versionAt(d, 'x'))
    expect(a.read('y')).toBe('edited')
  })

  it('`once`: a voter denies the claim of a node that has missed the end of a batch', () => {
    const nodes = setUp()
    const [a, b, c, d] = nodes
    interrupt(COMMITTED, nodes)
    isolate(c, a, b)
    expect(agreedPair(a, b)).toBe(NEW)
    finish(a.agree('x', put('x', 'later')), [a, b])
    expect(answersToCompletion(a, noticeAt(c), d)).toEqual(['denial'])
  })

  it.each([
    ['denies it while a later batch may have missed it', true, ['denial']],
    ['grants it otherwise', false, ['grant', 'grant', 'grant']],
  ])('`rival`: a voter that is asked to complete a batch %s', (_, hasRival, answers) => {
    const nodes = setUp()
    const [a, b, c, d] = nodes
    interrupt(COMMITTED, nodes)
    const notice = noticeAt(a)
    if (hasRival) b.writeAll([put(`${NOTICES}rival`, '', { value: encodeNotice({ writes: ['z'], checks: ['x'] }) })])
    hop(1, a, b, c)
    passTime(1_100, a)
    expect(answersToCompletion(a, notice, d)).toEqual(answers)
  })

  it('`adopted`: a repair overrides a write whose range was granted by a voter that knew nothing of the batch', () => {
    const nodes = setUp()
    const [a, b, c, d] = nodes
    isolate(c, a, b, d)
    begin(d)
    hop(STORED, a, b, d)
    const rangeBegin = d.replica.state.clock.last
    tell(c, d, { kind: 'ask', key: 'x', attempt: 1, begin: rangeBegin })
    isolate(d, a, b)
    isolate(b, a, c)
    expect(agreedPair(a, c)).toBe(NEW)
    const ofRepair = a.shown.findLast(({ key, kind }) => key.startsWith(NOTICES) && kind === 'live')
    expect(ofRepair?.time).toBeGreaterThan(rangeBegin + RANGE_LENGTH)
    expect(versionAt(a, 'x')?.time).toBe((ofRepair?.time ?? 0) - 1)
    expect(versionAt(a, 'y')).toEqual(versionAt(d, 'y'))
  })

  it('`adopted`: a write-back is split if plain writes have made the keys too large for one frame', () => {
    const nodes = setUp()
    const [a, b, c, d] = nodes
    isolate(c, a, b, d)
    begin(d)
    hop(STORED, a, b, d)
    isolate(d, a, b)
    for (const key of ['x', 'y']) a.writeAll([put(key, '', { value: new Uint8Array(10 * 2 ** 20) })])
    for (const key of ['x', 'y']) tell(c, d, { kind: 'ask', key, attempt: 1, begin: a.replica.state.clock.last })
    const plain = versionAt(a, 'y')
    isolate(b, a, c)
    finish(a.agree('x'), [a, c])
    expect(versionAt(a, 'y')).not.toEqual(plain)
    const pieces = [a, c].flatMap(({ records }) =>
      records.flatMap((one) => (one.kind === 'write' ? [one.entries] : [])),
    )
    const largeCounts = pieces.map((entries) => entries.filter(({ value }) => (value?.length ?? 0) > 2 ** 20).length)
    expect(Math.max(...largeCounts)).toBe(1)
  })

  it('writes no further notice while its disk is stalled', () => {
    const [a, b, c, d] = setUp()
    begin(d)
    for (let ms = 0; ms < 4_000; ms += 100) d.advance(100)
    expect(d.shown.filter(({ key }) => key.startsWith(NOTICES))).toHaveLength(2)
    expect([a, b, c].map(pairAt)).toEqual([OLD, OLD, OLD])
  })

  it('`keep`: the notice stays while the values are unconfirmed, even after the call has failed', () => {
    const nodes = setUp()
    const d = nodes[3]
    const op = interrupt(WRITTEN, nodes)
    for (let ms = 0; ms < 6_000; ms += 100) d.advance(100)
    expect(outcome(d, op)).toBe('ERR_NO_MAJORITY?')
    expect(livingEntriesAt(d)).toHaveLength(2)
  })

  it('`orphan`: a voter keeps a decision until it knows that the notice was deleted', () => {
    const nodes = setUp()
    const [a, b, c, d] = nodes
    isolate(a, b, c, d)
    begin(d)
    hop(COMMITTED, b, c, d)
    const [key = ''] = livingEntriesAt(b).map(decisionKeyOf)
    const decision = b.replica.store.borrow(key)
    expect(decodeDecision(decision?.value ?? Buffer.of())?.kind).toBe('commit')
    // The write-back of a repair has another origin than the notice, so it can arrive first.
    a.writeAll([put(key, '', { value: Uint8Array.from(decision?.value ?? []) })])
    for (let ms = 0; ms < 12_000; ms += 100) a.advance(100)
    expect(livingEntriesAt(a)).toEqual([key])
  })

  it('finishes a batch if its repair is interrupted too', () => {
    const nodes = setUp()
    const [a, b, c] = nodes
    interrupt(COMMITTED, nodes)
    a.agree('x')
    const hasWritten = (node: ReplicaBench): boolean => pairAt(node) === NEW
    for (let ms = 0; ms < 3_000 && ![a, b, c].some(hasWritten); ms += 10) {
      for (const node of [a, b, c]) node.advance(10)
      hop(1, a, b, c)
    }
    const others = [a, b, c].filter((node) => !hasWritten(node))
    expect(others).toHaveLength(2)
    isolate([a, b, c].find(hasWritten) as ReplicaBench, ...others)
    expect(agreedPair(...others)).toBe(NEW)
  })

  it('answers its caller if the range ends between the commit and the values', () => {
    const nodes = setUp()
    const [a, b, c, d] = nodes
    const op = begin(d)
    hop(COMMITTED, ...nodes)
    d.wallMs += 1_100
    expect(finish(op, [d, a, b, c])).toBe('')
    expect(pairAt(a)).toBe(NEW)
  })

  it('reports no lost update for its hidden entries', () => {
    const nodes = setUp()
    interrupt(DECIDED, nodes)
    agreedPair(...nodes.slice(0, 3))
    linkAll(...nodes)
    run(3_000, ...nodes)
    const lost = nodes.flatMap(({ replica }) => replica.conflicts.latest('', 100))
    expect(lost.filter((update) => isBatchKey(update.lost.key))).toEqual([])
  })
})

it.each(['', '{}', '[1,2]\n', '[["x"],[7]]\n', '[1,"a",[[2]],""]\n'])(
  'ignores a hidden entry with the value %j',
  (text) => {
    expect(decodeNotice(Buffer.from(text))).toBeUndefined()
    expect(decodeDecision(Buffer.from(text))).toBeUndefined()
  },
)
