/** While memory is short, a pull stores values that are not covered yet. A concurrent reconciliation must check them. */

import { afterEach, describe, expect, it, vi } from 'vitest'
import { type Shortage, TransferRoom } from '../../../src/core/memory/transfer-room.ts'
import type { Change } from '../../../src/core/model/write-request.ts'
import { cluster, runAlone } from '../clusters.ts'
import { keysOf, put, restarted } from '../memory/short-memory.ts'
import { deliverAll, deliverOnce, linkAll, type ReplicaBench, runHeartbeats, unlinkAll } from '../replica-bench.ts'

const OPTIONS = { replica: { pieceBytesMax: 200, pieceWindow: 2 } }
const FILLERS = keysOf('filler', 60).map((key) => put(key, 100))
const OVERWRITE = put('k', 1)

afterEach(() => vi.restoreAllMocks())

function withShortage(shortage: Shortage, run: () => void): void {
  const spy = vi.spyOn(TransferRoom.prototype, 'shortage', 'get').mockReturnValue(shortage)
  run()
  spy.mockRestore()
}

/** Links a requester with a responder until `isDone`. Their exchange is then suspended. */
function exchangeUntil(requester: ReplicaBench, responder: ReplicaBench, isDone: () => boolean): void {
  linkAll(requester, responder)
  while (!isDone()) expect(deliverOnce(requester, responder)).toBe(true)
  unlinkAll(requester, responder)
  requester.sent = []
  responder.sent = []
}

function hasLogged(node: ReplicaBench, kind: string): boolean {
  return node.records.some((record) => record.kind === kind)
}

/** All nodes have `k`, and the requester has staged the first of the author's changes. */
function pulling(changes: readonly Change[]) {
  const [requester, author, deleter] = cluster(['requester', 'author', 'deleter'] as const, OPTIONS)
  author.writeAll([put('k', 100)])
  runHeartbeats(2, requester, author, deleter)
  unlinkAll(requester, author, deleter)
  author.writeAll(changes)
  author.sync()
  author.sent = []
  exchangeUntil(requester, author, () => hasLogged(requester, 'stage'))
  return { requester, author, deleter }
}

/** `k` is deleted and collected. The pull stores its overwrite after the reconciliation has resolved that key. */
function reconcileAroundPull({ requester, author, deleter }: ReturnType<typeof pulling>, shortage: Shortage): void {
  linkAll(author, deleter)
  deliverAll(author, deleter)
  unlinkAll(author, deleter)
  deleter.write('k', undefined)
  // Otherwise the rule `once` would make the requester finish its pull first.
  deleter.writeAll(keysOf('own', 30).map((key) => put(key, 2_000)))
  runAlone(4, deleter, author, requester)
  for (const { name } of [author, requester]) deleter.command({ kind: 'forget', name })
  runAlone(5, deleter, author, requester)
  expect(deleter.replica.store.held('k')).toBeUndefined()

  exchangeUntil(requester, deleter, () => hasLogged(requester, 'stageRemovals'))
  withShortage(shortage, () => exchangeUntil(requester, author, () => requester.read('k') === 'x'))
  expect(requester.replica.counters.deepPullsCommitted).toBe(0)
  exchangeUntil(requester, deleter, () => requester.replica.counters.deepPullsCommitted === 1)
}

describe('a reconciliation removes a deleted value that a concurrent pull', () => {
  it('has merged on arrival', () => {
    const nodes = pulling([...FILLERS.slice(0, 30), OVERWRITE, ...FILLERS.slice(30)])
    reconcileAroundPull(nodes, 'all')
    expect(nodes.requester.read('k')).toBeUndefined()
  })

  it('has staged, and then merged to free memory', () => {
    const nodes = pulling([OVERWRITE, ...FILLERS])
    reconcileAroundPull(nodes, 'all')
    expect(nodes.requester.read('k')).toBeUndefined()
  })

  it('has committed as the successor of an entry in its snapshot', () => {
    const nodes = pulling([...FILLERS, put('k', 100)])
    withShortage('all', () => nodes.author.writeAll([OVERWRITE]))
    nodes.author.sync()
    reconcileAroundPull(nodes, 'none')
    expect(nodes.requester.read('k')).toBeUndefined()
  })
})

describe('a checkpoint that begins during a pull, and is read after its commit,', () => {
  it('keeps a staged value whose predecessor a reconciliation has removed meanwhile', () => {
    const { requester, author, deleter } = pulling([OVERWRITE, ...FILLERS])
    // This delete is older than the overwrite.
    deleter.write('k', undefined)
    deleter.writeAll(keysOf('own', 30).map((key) => put(key, 2_000)))
    runAlone(4, deleter, author, requester)
    for (const { name } of [author, requester]) deleter.command({ kind: 'forget', name })
    runAlone(5, deleter, author, requester)

    const checkpoint = requester.replica.snapshot()
    const loggedCount = requester.records.length
    withShortage('all', () => exchangeUntil(requester, deleter, () => requester.read('k') === undefined))
    exchangeUntil(requester, author, () => requester.read('k') === 'x')
    const folder = [...{ [Symbol.iterator]: () => checkpoint }, ...requester.records.slice(loggedCount)]
    expect(restarted(requester, folder).read('k')).toBe('x')
  })
})
