/** The id of an event stays short after any number of deploys, and any node resumes from it. */

import { describe, expect, it } from 'vitest'
import { NO_CURSOR, parseResumePoint } from '../../src/client/store/watch-resume.ts'
import { formatOrigin } from '../../src/core/model/origin.ts'
import { VersionVector } from '../../src/core/model/version-vector.ts'
import { restoreCursor, shortenCursor } from '../../src/core/state/short-cursor.ts'
import { OLD_RUNS, type WatchCursor } from '../../src/core/state/watch-cursors.ts'
import { type CursorReads, eventIds, readableResumePoint, resumePointOf } from '../../src/http/event-ids.ts'
import { cursorToText } from '../../src/wire/client/cursor-codec.ts'

const AT = 10_000 * OLD_RUNS
const pod = (n: number): string =>
  formatOrigin({ name: `checkout-api-7d9f8c6b5d-${n}`, run: 1, birth: 3, random: `${n}`.padStart(10, 'a') })
/** 900 pods have written within the last hour. Pod 0 was the last. */
const timeOf = (n: number): number => AT - (n * OLD_RUNS) / 900
const writesOf = (pods: number): VersionVector =>
  new VersionVector(Array.from({ length: pods }, (_, n) => [pod(n), timeOf(n)]))
const IDLE_MEMBER = pod(950)

function readsOf(writes: VersionVector, live: readonly string[] = [IDLE_MEMBER]): CursorReads {
  return {
    shortenCursor: (cursor) => shortenCursor(cursor, writes, live),
    restoreCursor: (short) => restoreCursor(short, writes),
  }
}

function resume(id: string, writes: VersionVector, whileWaiting = (): unknown => undefined): Promise<string> {
  const after = (_: number, call: () => void): (() => void) => {
    whileWaiting()
    call()
    return () => {}
  }
  return resumePointOf(id, readsOf(writes), { after })
}

function expectCursor(text: string, expected: WatchCursor): void {
  const { cursor } = parseResumePoint(text) ?? {}
  expect(cursor).toMatchObject({ at: expected.at, restHash: expected.restHash })
  expect(cursor?.latestWrites.map(String).sort()).toEqual(expected.latestWrites.map(String).sort())
}

describe('an id after 900 pods within an hour', () => {
  const { above, rest } = writesOf(1_000).split(AT - OLD_RUNS, new Set([IDLE_MEMBER]))
  const cursor: WatchCursor = { latestWrites: above, restHash: rest, at: AT }
  const text = cursorToText(cursor)
  const id = eventIds(readsOf(writesOf(1_000)))(text)

  it('is short', () => expect(id.length).toBeLessThan(500))

  it('fits into a header even if all pods are alive', () => {
    const live = above.map(([origin]) => origin)
    expect(eventIds(readsOf(writesOf(1_000), live))(text).length).toBeLessThan(6_000)
  })

  it.each([
    ['a member that was idle for long', IDLE_MEMBER, AT + 1],
    ['a later pod', pod(2_000), AT + 1],
    ['a pod that was still unknown', pod(2_000), timeOf(5)],
    ['a pod that had just ended', pod(3), timeOf(2)],
  ])('restores the cursor on a node with a further write of %s', async (_, origin, time) => {
    const writes = writesOf(1_000)
    writes.raise(origin, time)
    expectCursor(await resume(id, writes), cursor)
  })

  it('lists a pod that wrote and ended between the cursor and the event', async () => {
    const writes = writesOf(1_000)
    writes.raise(pod(500), AT + 1)
    expectCursor(await resume(eventIds(readsOf(writes))(text), writes), cursor)
  })

  it.each([0, 500, 999])('waits for a node that lacks the write of pod %d', async (n) => {
    const writes = writesOf(1_000)
    writes.clamp(pod(n), 0)
    expectCursor(await resume(id, writes, () => writes.raise(pod(n), timeOf(n))), cursor)
  })

  it.each([500, 999, 2_000])('resets rather than skip a late write of the unlisted pod %d', async (n) => {
    const writes = writesOf(1_000)
    writes.raise(pod(n), timeOf(n) + 1)
    expect(await resume(id, writes)).toBe(NO_CURSOR)
  })

  it('keeps the writes that followed the cursor', async () => {
    const writes = writesOf(1_000)
    const from = await resume(eventIds(readsOf(writes))(`${text} z/${pod(1)}`), writes)
    expect(parseResumePoint(from)?.recentWrites).toEqual([[pod(1), 35]])
  })

  it('is also accepted in the long form', async () => {
    expect(await resume(text, writesOf(0))).toBe(text)
  })

  it.each([1, 20, 100, 105])('resets if it was cut to %d characters', async (length) => {
    expect(readableResumePoint(await resume(id.slice(0, length), writesOf(100)))).toBe(NO_CURSOR)
  })
})

it('a complete cursor is restored whatever else the node has received', async () => {
  const writes = writesOf(60)
  writes.raise(pod(7), AT + OLD_RUNS)
  const cursor: WatchCursor = { latestWrites: writes.toEntries(), restHash: undefined, at: AT }
  const id = eventIds(readsOf(writes))(cursorToText(cursor))
  writes.union(writesOf(1_000).toEntries())
  expect(id.length).toBeLessThan(1_000)
  expectCursor(await resume(id, writes), cursor)
})

it('a small cluster keeps the long form of ids', () => {
  const text = cursorToText({ latestWrites: writesOf(5).toEntries(), restHash: undefined, at: AT })
  expect(eventIds(readsOf(writesOf(5)))(text)).toBe(text)
})

it('an id with an impossible time resets', async () => {
  const id = `~${'0'.repeat(16)}.zzzzzzzzzzz.0`
  expect(readableResumePoint(await resume(id, writesOf(0)))).toBe(NO_CURSOR)
})
