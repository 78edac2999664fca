/** A touch changes only the expiry of a value, whatever writes are concurrent with it. */

import { describe, expect, it } from 'vitest'
import { valueVersionOf } from '../../../src/core/model/entry.ts'
import { cluster, contentHash, isolate, runAlone } from '../clusters.ts'
import { deliverAll, deliverUntilMerging, linkAll, ReplicaBench, runHeartbeats, unlinkAll } from '../replica-bench.ts'

const HOUR = 3_600_000

function touch(node: ReplicaBench, key: string, ttlMs: number | undefined): void {
  node.writeAll([{ kind: 'touch', key, ttlMs }])
}

function expiryOf(node: ReplicaBench, key: string): number | undefined {
  return node.replica.store.held(key)?.expiresAt
}

describe('a touch', () => {
  it('sets the expiry on all nodes, keeps the version of the value, and causes no watch event', () => {
    const [a, b] = cluster(['a', 'b'] as const)
    a.write('k', 'v', 2_000)
    deliverAll(a, b)
    const version = valueVersionOf(b.replica.store.held('k') as never)
    const told = [a.shown.length, b.shown.length]
    touch(b, 'k', HOUR)
    deliverAll(a, b)
    runHeartbeats(10, a, b)
    for (const node of [a, b]) {
      expect(node.read('k')).toBe('v')
      expect(expiryOf(node, 'k')).toEqual(expiryOf(b, 'k'))
      expect(valueVersionOf(node.replica.store.held('k') as never)).toEqual(version)
    }
    expect([a.shown.length, b.shown.length]).toEqual(told)
    touch(a, 'k', undefined)
    deliverAll(a, b)
    expect([a, b].map((node) => expiryOf(node, 'k'))).toEqual([undefined, undefined])
  })

  it('does not suppress the watch event of a pulled value that is not merged yet', () => {
    const [a, b] = cluster(['a', 'b'] as const, { replica: { sliceEntriesMax: 1 } })
    unlinkAll(a, b)
    const keys = ['k1', 'k2', 'k3']
    for (const key of keys) a.write(key, 'v')
    linkAll(a, b)
    deliverUntilMerging(b, a)
    for (const key of keys) touch(b, key, HOUR)
    b.runBackgroundWork()
    expect(b.shown.map(({ key }) => key).sort()).toEqual(keys)
    expect(b.shown.map(valueVersionOf)).toEqual(
      b.shown.map(({ key }) => valueVersionOf(a.replica.store.held(key) as never)),
    )
  })

  it('causes a watch event if it revives a value that readers saw as expired, even before the next tick', () => {
    const [a, b] = cluster(['a', 'b'] as const)
    a.write('k', 'v', 2_000)
    deliverAll(a, b)
    touch(a, 'k', HOUR)
    b.wallMs += 2_000
    expect(b.read('k')).toBeUndefined()
    const told = b.shown.length
    deliverAll(a, b)
    expect(b.read('k')).toBe('v')
    expect(b.shown.slice(told).map(valueVersionOf)).toEqual([valueVersionOf(a.replica.store.held('k') as never)])
  })

  it('is logged and pushed without the value, even in the same batch as the put', () => {
    const [a, b] = cluster(['a', 'b'] as const)
    a.write('k', 'v')
    a.writeAll([
      { kind: 'put', key: 'new', value: Buffer.from('w') },
      { kind: 'touch', key: 'new', ttlMs: HOUR },
      { kind: 'touch', key: 'k', ttlMs: HOUR },
    ])
    const kinds = ['live', 'renewal', 'renewal']
    expect(
      a
        .bodies('push')
        .at(-1)
        ?.entries.map(({ kind }) => kind),
    ).toEqual(kinds)
    deliverAll(a, b)
    for (const node of [a, b]) {
      const again = ReplicaBench.ready(node.name, { log: node.records, wallMs: node.wallMs, randomSeed: 5 })
      const record = node.records.findLast(({ kind }) => kind === 'write')
      expect('entries' in record! && record.entries.map(({ kind }) => kind)).toEqual(kinds)
      for (const each of [node, again]) {
        expect(each.read('k')).toBe('v')
        expect(each.read('new')).toBe('w')
        expect(expiryOf(each, 'k')).toEqual(expiryOf(a, 'k'))
        expect(expiryOf(each, 'new')).toEqual(expiryOf(a, 'new'))
        expect(expiryOf(each, 'k')).toBeGreaterThan(a.wallMs)
      }
    }
  })

  it.each([0, 1])('survives damage of the log in record %i before it, if any log still has the value', (lost) => {
    const [a] = cluster(['a', 'b'] as const)
    a.write('other', 'x')
    a.write('k', 'v')
    touch(a, 'k', HOUR)
    a.sync()
    const writes = a.records.filter(({ kind }) => kind === 'write')
    const at = a.records.indexOf(writes[lost]!)
    const halves = { log: a.records.slice(0, at), salvage: a.records.slice(at + 1) }
    const again = ReplicaBench.ready('a', { ...halves, wallMs: a.wallMs, randomSeed: 3 })
    again.command({ kind: 'forget', name: 'b' })
    runHeartbeats(4, again)
    // The second record is the put itself. Without it, nothing is there to renew.
    expect(again.read('k')).toBe(lost === 1 ? undefined : 'v')
    expect(expiryOf(again, 'k')).toBe(lost === 1 ? undefined : expiryOf(a, 'k'))
  })

  it('writes nothing for a key without a value', () => {
    const [a] = cluster(['a', 'b'] as const)
    a.write('gone', 'v')
    a.write('gone')
    a.write('over', 'v', 1_000)
    a.advance(1_500)
    for (const key of ['never', 'gone']) touch(a, key, HOUR)
    // No member can acknowledge a write that does not exist.
    a.writeAll([{ kind: 'touch', key: 'over', ttlMs: HOUR }], { ack: 9, withinMs: HOUR })
    a.sync()
    expect(a.replies.slice(-3).map(({ version }) => version.time)).toEqual([0, 0, 0])
    expect(['never', 'gone', 'over'].map((key) => a.read(key))).toEqual([undefined, undefined, undefined])
  })

  it.each([
    ['delete', undefined],
    ['put', 'new'],
  ])('never undoes a %s that its node had not seen', (_name, text) => {
    const [a, b] = cluster(['a', 'b'] as const)
    a.write('k', 'old')
    deliverAll(a, b)
    a.write('k', text)
    b.advance(5)
    touch(b, 'k', HOUR)
    deliverAll(a, b)
    runHeartbeats(3, a, b)
    expect(a.read('k')).toEqual(text)
    expect(b.read('k')).toEqual(text)
    expect(contentHash(a)).toBe(contentHash(b))
  })

  it('does not restore a value on a node that has collected it', () => {
    const [a, b, c] = cluster(['a', 'b', 'c'] as const)
    a.write('k', 'v')
    runHeartbeats(3, a, b, c)
    isolate(c, a, b)
    a.write('k')
    a.command({ kind: 'forget', name: 'c' })
    for (let i = 0; i < 6; i++) {
      runHeartbeats(1, a, b)
      runAlone(1, c)
    }
    expect(a.replica.store.held('k')).toBeUndefined()
    touch(c, 'k', HOUR)
    linkAll(a, b, c)
    runHeartbeats(20, a, b, c)
    expect([a, b, c].map((node) => node.read('k'))).toEqual([undefined, undefined, undefined])
  })

  it('overrides a shorter expiry that another node set earlier', () => {
    const [a, b, c] = cluster(['a', 'b', 'c'] as const)
    a.write('k', 'v')
    runHeartbeats(3, a, b, c)
    touch(a, 'k', 1_000)
    b.advance(900)
    touch(b, 'k', undefined)
    runHeartbeats(20, a, b, c)
    expect([a, b, c].map((node) => node.read('k'))).toEqual(['v', 'v', 'v'])
  })

  it('lasts until its expiry at a node whose clock was days ahead and is right again', () => {
    const a = ReplicaBench.ready('a')
    a.wallMs += 100 * HOUR
    for (let i = 0; i < 4; i++) {
      a.write('other', 'v', 500)
      touch(a, 'other', 1_000)
      runHeartbeats(2, a)
    }
    a.wallMs -= 100 * HOUR
    a.command({ kind: 'resetClock' })
    a.write('k', 'v')
    touch(a, 'k', 6_000)
    a.write('deleted')
    runHeartbeats(4, a)
    expect(a.read('k')).toBe('v')
    runHeartbeats(10, a)
    expect(a.replica.store.held('k')).toBeUndefined()
  })
})
