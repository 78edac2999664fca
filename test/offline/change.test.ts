/**
 * The state of a key on the nodes determines what a device does with its change. Each row is one case of `VERDICTS`.
 */

import { describe, expect, it } from 'vitest'
import { compareBytes, type Entry, liveEntry, tombstone } from '../../src/core/model/entry.ts'
import { HLC_EPOCH_MS, hlcFromUnixMs } from '../../src/core/model/hybrid-clock.ts'
import { hashesOf, type StoredAttempt, storeAttempt } from '../../src/offline/attempt.ts'
import { baseOf, type Change, judge, withSent } from '../../src/offline/change.ts'

const ORIGIN = 'n1/1/0/abc'
const value = (text: string): Uint8Array => new TextEncoder().encode(text)
const live = (text: string, time: number) => liveEntry('k', time, ORIGIN, value(text))
const gone = (time: number) => tombstone('k', time, ORIGIN)
const at = (time: number) => ({ time, origin: ORIGIN })

function change(text: string | undefined, more: Partial<Change> = {}): Change {
  const rest = { id: 'c', expiresAt: undefined, madeMs: 0, behindMs: 0, order: 1 }
  return { ...rest, base: undefined, sent: [], value: text === undefined ? undefined : value(text), ...more }
}

describe('the verdict on a change', () => {
  const seen = baseOf(live('old', 10))
  const sent = [storeAttempt(value('mine'), { untilMs: HLC_EPOCH_MS + 1_000 })]
  const ending = liveEntry('k', 10, ORIGIN, value('old'), 0, 1_000_000)
  it.each([
    ['nothing has changed since', change('mine', { base: seen }), live('old', 10), 'send'],
    ['the key is new', change('mine'), undefined, 'send'],
    ['somebody has written', change('mine', { base: seen }), live('new', 20), 'conflict'],
    ['somebody has written the same', change('mine', { base: seen }), live('mine', 20), 'arrived'],
    ['another tab has sent the deleted value', change(undefined, { sent }), live('mine', 20), 'send'],
    ['somebody has deleted it', change('mine', { base: seen }), gone(20), 'conflict'],
    ['the node is behind', change('mine', { base: seen }), live('older', 5), 'send'],
    [
      'somebody has written a sent value again, later',
      change('more', { sent }),
      live('mine', hlcFromUnixMs(HLC_EPOCH_MS + 2_000)),
      'conflict',
    ],
    ['the device has deleted a value that it had not seen', change(undefined), live('new', 20), 'conflict'],
    ['a deleted value of the device may be at another node', change(undefined, { sent }), undefined, 'send'],
    ['the answer was lost', change('mine', { sent }), live('mine', 20), 'arrived'],
    ['an earlier value of the device has arrived', change('more', { sent }), live('mine', 20), 'send'],
    ['somebody has deleted a value that may have arrived', change('mine', { sent }), gone(20), 'conflict'],
    ['a value of this device alone is deleted', change(undefined), undefined, 'arrived'],
    ['both sides have deleted it', change(undefined, { base: seen }), gone(20), 'arrived'],
    ['somebody has deleted it after a value was sent', change('mine', { base: seen, sent }), gone(20), 'conflict'],
    ['the value has expired', change('mine', { base: baseOf(ending) }), gone(10), 'send'],
    [
      'a node that has started anew lacks the value that has expired',
      change('mine', { base: baseOf(ending) }),
      undefined,
      'send',
    ],
    [
      'the value of an earlier store has expired',
      change('mine', { base: { ...at(10), isGone: false } }),
      tombstone('k', 10, ORIGIN, 0, ending.expiresAt),
      'send',
    ],
    [
      'an earlier value of the device has arrived and expired',
      change('more', { sent }),
      tombstone('k', 20, ORIGIN, 0, ending.expiresAt),
      'send',
    ],
    [
      'somebody has deleted a value before its end',
      change('mine', { base: baseOf(liveEntry('k', 10, ORIGIN, value('old'), 0, 2_000_000)) }),
      gone(20),
      'conflict',
    ],
    [
      'somebody has deleted a value that would be over by now',
      change('mine', { base: baseOf(ending) }),
      gone(20),
      'conflict',
    ],
    ['a value that has expired is deleted', change(undefined, { base: baseOf(ending) }), undefined, 'arrived'],
  ] as const)('when %s', (_when, mine, held, verdict) => {
    expect(verdictOn(mine, held)).toEqual(verdict)
  })

  it('waits for a node that may not have the value yet', () => {
    for (const text of ['mine', undefined])
      expect(verdictOn(change(text, { base: seen }), undefined, { hasBase: false })).toBe('wait')
  })

  it('rewrites a value that may not be durable on the node', () => {
    expect(verdictOn(change('mine', { sent }), live('mine', 20), { isStable: false })).toBe('repeat')
  })

  describe('whose value the nodes have already', () => {
    const writtenMs = HLC_EPOCH_MS + 500
    const written = (expiresAt?: number) =>
      liveEntry('k', hlcFromUnixMs(writtenMs), ORIGIN, value('mine'), 0, expiresAt)

    it.each([
      ['a longer life', 9_000_000, 2_000_000],
      ['a shorter life', 2_000_000, 9_000_000],
      ['a life without an end', undefined, 2_000_000],
      ['the first expiry', 2_000_000, undefined],
    ])('gives it %s if the change is the later write', (_, expiresAt, theirs) => {
      const verdictAt = (madeMs: number) => verdictOn(change('mine', { expiresAt }), written(theirs), { madeMs })
      expect(verdictAt(writtenMs + 1)).toBe('send')
      expect(verdictAt(writtenMs - 1)).toBe('arrived')
    })

    it('replaces the expiry of an earlier change of the device that has arrived late', () => {
      const repeated = change('mine', { expiresAt: 9_000_000, sent, isRepeated: true })
      expect(verdictOn(repeated, written(2_000_000), { madeMs: writtenMs - 1 })).toBe('send')
    })
  })

  it('remembers an attempt despite many later guesses by a tab that is not the keeper', () => {
    const guesses = Array.from({ length: 50 }, (_, i) =>
      storeAttempt(value(`typed ${i}`), { untilMs: HLC_EPOCH_MS, isGuess: true }),
    )
    expect(verdictOn(withSent(change('more', { sent }), guesses), live('mine', 20))).toBe('send')
  })

  it('recognizes an attempt of format 1 by either hash', () => {
    const hashes = hashesOf(value('хлеб'))
    expect(new Set(hashes).size).toBe(2)
    for (const hash of hashes)
      expect(verdictOn(change('more', { sent: [hash as StoredAttempt] }), live('хлеб', 20))).toBe('send')
  })
})

function verdictOn(mine: Change, entry: Entry | undefined, more = {}): string {
  const isSame = mine.value !== undefined && entry?.value !== undefined && compareBytes(mine.value, entry.value) === 0
  return judge(mine, { entry, hasBase: true, isSame, madeMs: 0, isStable: true, nowMs: 1_000_000, ...more })
}
