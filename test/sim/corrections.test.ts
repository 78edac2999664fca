/** I30: a field may outlive a shorter expiry only through a later correction by a node that lacked that request. */

import { expect, it } from 'vitest'
import type { AgreedExpiry } from '../../sim/checkers/values/agreed-expiry.ts'
import { ExpiringTotals } from '../../sim/checkers/values/expiring-totals.ts'
import type { Scene } from '../../sim/oracle/checker.ts'
import { Corrections } from '../../sim/oracle/corrections.ts'
import { liveEntry } from '../../src/core/model/entry.ts'
import { unixMsFromHlc } from '../../src/core/model/hybrid-clock.ts'
import { VersionVector } from '../../src/core/model/version-vector.ts'
import type { Replica } from '../../src/core/replica.ts'
import { askedExpiry, correctedExpiry } from '../../src/core/values/expiry-order.ts'

const ORIGIN = 'n1/1/0/aaaaaaaaaa'
const START_MS = unixMsFromHlc(0)

function callAt(time: number) {
  return {
    time,
    version: { time, origin: ORIGIN },
    seen: new Map([[ORIGIN, time - 1]]),
    clockMs: START_MS,
    slowestWallMs: START_MS,
  }
}

const SET = { ...callAt(10), role: 'change', how: 'set', number: 7, writes: new Map([['field', 10]]) }
const TOUCH = { ...callAt(20), role: 'touch', how: 'expire', number: 1 }

/** The totals that the field may have after the expiry of the touch, if another node has rewritten an entry. */
function totalsAfter({
  key = 'field',
  time = 30,
  seenUpTo = SET.time,
  expiresAt = correctedExpiry(START_MS + 9_000),
}): number[] {
  const rewrite = { ...liveEntry(key, time, 'n2/1/0/bbbbbbbbbb', new Uint8Array(1)), renews: SET.version, expiresAt }
  const corrections = new Corrections()
  corrections.logged([rewrite], { coverage: { versionVector: new VersionVector([[ORIGIN, seenUpTo]]) } } as Replica)
  const ledger = { corrections, writesOf: (place: string) => (place === key ? [rewrite] : []) }
  const valueLedger = {
    allOf: () => [SET, TOUCH],
    of: () => [SET],
    countedAdditions: () => [],
    latestContentOf: () => SET,
  }
  const neverAgreed = { agreedMs: () => Number.POSITIVE_INFINITY } as unknown as AgreedExpiry
  const view = { covers: () => true, nowMs: START_MS + 5_000 }
  return [...new ExpiringTotals({ ledger, valueLedger } as unknown as Scene, neverAgreed, 'map', view).of('field')]
}

it('lets a field survive if the author of its correction lacked the touch', () => {
  expect(totalsAfter({ seenUpTo: TOUCH.time - 1 })).toEqual([0, SET.number])
})

it.each([
  ['was made with the touch', { seenUpTo: TOUCH.time }],
  ['is older than the touch', { time: TOUCH.time - 1 }],
  ['has the expiry of the touch', { expiresAt: correctedExpiry(START_MS + 1_000) }],
  ['is not a correction', { expiresAt: askedExpiry(START_MS + 9_000) }],
  ['belongs to another field', { key: 'other' }],
])('requires the field to expire if the rewrite %s', (_, facts) => {
  expect(totalsAfter(facts)).toEqual([0])
})
