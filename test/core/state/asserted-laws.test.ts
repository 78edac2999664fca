/** The state stops its node if our own code breaks a law, but never because of what a peer or a log contains. */

import { expect, it } from 'vitest'
import { type Entry, LONG_AGO_MS, liveEntry, REMOVED, tombstone } from '../../../src/core/model/entry.ts'
import type { LogRecord } from '../../../src/core/protocol/log-record.ts'
import type { Now } from '../../../src/core/protocol/step.ts'
import { ReplicaState } from '../../../src/core/state/replica-state.ts'
import { ReplicaBench, WALL_MS } from '../replica-bench.ts'

const PEER = 'b/1/0/bbbbbbbbbb'
const NOW: Now = { wallMs: WALL_MS, monoMs: 0 }
const BYTES = Buffer.from('v')
const NO_CLAIMS = { versionVector: [], latestWrites: [], floor: 0 } as const

function emptyState(): ReplicaState {
  return new ReplicaState({ cluster: 'c', maxClockSkewMs: 60_000, conflictValues: false })
}

it('a push must be covered by the time that it claims', () => {
  const writes = { origin: PEER, upTo: 5, entries: [liveEntry('k', 6, PEER, BYTES)] }
  expect(() => emptyState().mergeWrites(writes, NOW)).toThrow('a visible write is covered')
})

it('a commit must not displace one that is still being merged', () => {
  const { store } = emptyState()
  store.commit(store.stage())
  expect(() => store.commit(store.stage())).toThrow('has yet to merge')
})

it('the vector must not be raised past its owner', () => {
  const { coverage } = emptyState()
  coverage.versionVector.raise(PEER, 5)
  expect(() => coverage.retireAllFormer(() => false)).toThrow('only up to its writes')
})

it('a value without an expiry must not lapse', () => {
  const { store } = emptyState()
  const entry = liveEntry('k', 5, PEER, BYTES)
  store.apply(entry)
  store.noteLapse(entry)
  expect(() => store.tick()).toThrow('either living or ended')
})

const RENEWS = { time: 5, origin: PEER }
/** Every shape that the decoders accept, including those that no release writes. */
const ODD_ENTRIES: readonly Entry[] = [undefined, REMOVED, LONG_AGO_MS, 2, Number.MAX_SAFE_INTEGER]
  .flatMap((expiresAt) => [undefined, RENEWS].map((renews) => ({ expiresAt, renews })))
  .flatMap(({ expiresAt, renews }, at) => [
    liveEntry(`own/${at}`, 10 + at, PEER, BYTES, 0, expiresAt, renews),
    liveEntry('shared', 10 + at, PEER, BYTES, 0, expiresAt, renews),
    tombstone(`own/${at - 2}`, 30 + at, PEER),
  ])

const LOGS: Readonly<Record<string, readonly LogRecord[]>> = {
  'entries that no vector covers': [{ kind: 'commit', exchange: 0, entries: ODD_ENTRIES, ...NO_CLAIMS }],
  'writes after the time that their record claims': [{ kind: 'write', origin: PEER, upTo: 1, entries: ODD_ENTRIES }],
  'a vector ahead of its writes': [
    { kind: 'commit', exchange: 0, entries: [], ...NO_CLAIMS, versionVector: [[PEER, 9]] },
    { kind: 'vector', versionVector: [[PEER, 12]] },
  ],
  'writes ahead of their vector': [
    { kind: 'commit', exchange: 0, entries: [], ...NO_CLAIMS, latestWrites: [[PEER, 9]] },
  ],
  'a floor that decreases': [
    { kind: 'held', entries: ODD_ENTRIES },
    { kind: 'floor', floor: 35 },
    { kind: 'floor', floor: 15 },
  ],
  'a commit directly after another': [1, 2].flatMap((exchange): LogRecord[] => [
    { kind: 'stage', exchange, entries: ODD_ENTRIES },
    { kind: 'commit', exchange, entries: [], ...NO_CLAIMS },
  ]),
}

it.each(Object.entries(LOGS))('a node starts and runs with a log that has %s', (_, log) => {
  expect(() => ReplicaBench.ready('a', { log }).advance(1_200)).not.toThrow()
})
