/** Replaying a log: the whole log restores the replica's state, and every prefix gives a consistent one. */

import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { isAbove } from '../../../src/core/membership/forgotten-runs.ts'
import { compareWrites, type Entry, type WrittenEntry } from '../../../src/core/model/entry.ts'
import { hlcFromUnixMs } from '../../../src/core/model/hybrid-clock.ts'
import type { LogRecord } from '../../../src/core/protocol/log-record.ts'
import { depth } from '../../support/depth.ts'
import { anAction, KEYS, RandomTrio, SMALL } from '../random-trio.ts'
import { ReplicaBench } from '../replica-bench.ts'

/** The least floor that allows to collect the entry. */
function graveOf(entry: WrittenEntry): number {
  if (entry.kind !== 'tombstone' && entry.expiresAt === undefined) return Number.POSITIVE_INFINITY
  return Math.max(entry.time, hlcFromUnixMs(entry.expiresAt ?? 0))
}

/**
 * The held entries that the floor does not allow to collect: others may be back after a restart and wait again. Leaves
 * out keys with an older write after a collected delete, which another test covers.
 */
function heldOf({ replica }: ReplicaBench, log: readonly LogRecord[]): Entry[] {
  const letGo = log
    .flatMap((record) => ('entries' in record ? [...record.entries] : []))
    .filter((entry) => graveOf(entry) <= replica.floor)
  const isHidden = ({ key, time }: Entry): boolean => letGo.some((entry) => entry.key === key && entry.time > time)
  return KEYS.flatMap((key) => replica.store.held(key) ?? []).filter(
    (entry) => graveOf(entry) > replica.floor && !isHidden(entry),
  )
}

function sorted(vector: Iterable<readonly [string, number]>): (readonly [string, number])[] {
  return [...vector].sort(([a], [b]) => (a < b ? -1 : 1))
}

/** Actions after which the logs hold records of every kind, however small the sample is. */
const EVERY_RECORD = ['write', 'burst', 'beat', 'return', 'resetClock'].map((verb) => ({ verb, at: 0, key: 'p' }))

describe('a replayed log', () => {
  it('restores entries, latest writes, the floor, members, forgotten runs, and the vector apart from idle time', async () => {
    const kinds = new Set<string>()
    await fc.assert(
      fc.property(fc.array(anAction, { minLength: 5, maxLength: 60 }), (acts) => {
        const trio = new RandomTrio()
        for (const each of acts) trio.act(each)
        for (const [at, node] of trio.nodes.entries()) {
          node.advance(0)
          node.runBackgroundWork()
          const log = trio.logOf(at)
          for (const { kind } of log) kinds.add(kind)
          const again = new ReplicaBench(node.name, { ...SMALL, log, wallMs: node.wallMs, randomSeed: 99 })
          expect(isAbove(again.origin, node.origin)).toBe(true)
          const { versionVector, latestWrites } = node.replica.coverage
          const isWrong = ([origin, time]: readonly [string, number]): boolean =>
            time > versionVector.get(origin) || time < latestWrites.get(origin)
          expect([...again.replica.coverage.versionVector].filter(isWrong)).toEqual([])
          // The first tick processes entries that are due, as on the original node.
          again.advance(0)
          again.runBackgroundWork()
          expect(heldOf(again, log)).toEqual(heldOf(node, log))
          expect(sorted(again.replica.coverage.latestWrites)).toEqual(sorted(node.replica.coverage.latestWrites))
          expect(again.replica.floor).toBe(node.replica.floor)
          const members = ({ replica }: ReplicaBench): string[] =>
            [...replica.members.values()].map(({ heartbeat }) => heartbeat.origin)
          expect(members(again).sort()).toEqual(members(node).sort())
          again.sync()
          again.advance(1_200)
          node.advance(1_200)
          expect(again.replica.heartbeat.forgottenHash).toBe(node.replica.heartbeat.forgottenHash)
        }
      }),
      { numRuns: depth(5, 60), examples: [[EVERY_RECORD]] },
    )
    // Only some of the random histories reconcile a value that has expired, or keep the cut of an ended run.
    kinds.delete('reconciled')
    kinds.delete('memberNotes')
    expect([...kinds].sort()).toEqual([
      'clock',
      'commit',
      'floor',
      'forgottenRuns',
      'founders',
      'member',
      'origin',
      'stage',
      'stageRemovals',
      'vector',
      'write',
    ])
  })

  it('claims only stored or collected writes after any prefix, and covers all stored entries', async () => {
    await fc.assert(
      fc.property(fc.array(anAction, { minLength: 5, maxLength: 40 }), (acts) => {
        const trio = new RandomTrio()
        for (const each of acts) trio.act(each)
        // All writes in all logs.
        const writes = trio.nodes.flatMap((_, at) =>
          trio.logOf(at).flatMap((record) => ('entries' in record ? [...record.entries] : [])),
        )
        for (const [at, node] of trio.nodes.entries()) {
          const log = trio.logOf(at)
          for (let length = 0; length <= log.length; length++) {
            const { replica } = new ReplicaBench(node.name, {
              ...SMALL,
              log: log.slice(0, length),
              wallMs: node.wallMs,
              randomSeed: 99,
            })
            for (const entry of replica.store.all()) {
              if (!replica.coverage.versionVector.covers(entry)) expect.fail(`${entry.key} is held and not claimed`)
            }
            for (const write of writes) {
              if (!replica.coverage.versionVector.covers(write)) continue
              const held = replica.store.held(write.key)
              const isHeld = held !== undefined && compareWrites(held, write) >= 0
              if (!isHeld && !mayBeGone(write, replica.floor, writes))
                expect.fail(`${write.key}@${write.time} is claimed`)
            }
          }
        }
      }),
      { numRuns: depth(5, 60) },
    )
  })
})

/**
 * Whether the write may be missing: a newer entry of its key may have been collected here or on the node of a
 * reconciliation.
 */
function mayBeGone(write: WrittenEntry, floor: number, writes: readonly WrittenEntry[]): boolean {
  return writes.some(
    (entry) =>
      entry.key === write.key &&
      // A touch counts with the time of its value: a put that its node had not seen replaces both.
      entry.time >= (write.renews ?? write).time &&
      (entry.kind === 'tombstone' || entry.expiresAt !== undefined) &&
      entry.time <= floor,
  )
}
