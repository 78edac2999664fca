/** Generators for entries and their parts: every kind, and all values up to the limits that codecs must keep. */

import * as fc from 'fast-check'
import {
  type Entry,
  hasFormOfStub,
  liveEntry,
  stubOf,
  tombstone,
  type WrittenEntry,
  writtenEntry,
} from '../../src/core/model/entry.ts'
import { HLC_MAX } from '../../src/core/model/hybrid-clock.ts'
import { isKey, KEY_BYTES_MAX } from '../../src/core/model/key.ts'
import { formatOrigin, type OriginId } from '../../src/core/model/origin.ts'
import type { VectorEntries } from '../../src/core/model/version-vector.ts'
import { UNIX_MS_MAX } from '../../src/wire/encoding/limits.ts'
import { aCharacter } from './arbitraries.ts'

/** For each field its generator. */
export type Generators<T> = { [K in keyof T]: fc.Arbitrary<T[K]> }

/** Like `fc.record`, but with plain objects only, as decoders build them. */
export function record<T>(model: Generators<T>): fc.Arbitrary<T> {
  return fc.record(model, { noNullPrototype: true }) as fc.Arbitrary<T>
}

type FieldsByKind<M extends { readonly kind: string }> = {
  [K in M['kind']]?: Generators<Omit<Extract<M, { kind: K }>, 'kind'>>
}

/** Any message of these kinds. */
export function anyOf<M extends { readonly kind: string }>(kinds: FieldsByKind<M>): fc.Arbitrary<M> {
  const all = Object.entries<object | undefined>(kinds)
  return fc.oneof(...all.map(([kind, fields]) => record({ kind: fc.constant(kind), ...fields }) as fc.Arbitrary<M>))
}

export const someTime: fc.Arbitrary<number> = fc.oneof(
  fc.integer({ min: 0, max: HLC_MAX }),
  fc.constantFrom(0, 1, 127, 128, 255, 256, 65_535, 65_536, 2 ** 31, 2 ** 32 - 1, 2 ** 32, HLC_MAX - 1, HLC_MAX),
)

export const someName: fc.Arbitrary<string> = fc.stringMatching(/^[A-Za-z0-9][A-Za-z0-9._-]{0,62}$/)

export const someOrigin: fc.Arbitrary<OriginId> = fc
  .record({
    name: fc.oneof(someName, fc.constantFrom('a', 'node-1')),
    run: fc.integer({ min: 1, max: 2 ** 31 }),
    birth: someTime,
    random: fc.stringMatching(/^[0-9a-z]{10}$/),
  })
  .map(formatOrigin)

export const someKey: fc.Arbitrary<string> = fc
  .oneof(
    { weight: 6, arbitrary: fc.string({ unit: aCharacter, minLength: 1, maxLength: 40 }) },
    { weight: 6, arbitrary: fc.string({ minLength: 1, maxLength: 60 }) },
    {
      weight: 1,
      arbitrary: fc.constantFrom(
        '\0',
        '__proto__',
        // A byte order mark is a part of the key, in short and in long keys.
        '\ufeff',
        `\ufeff${'k'.repeat(100)}`,
        'k'.repeat(KEY_BYTES_MAX),
        '\u{1f600}'.repeat(KEY_BYTES_MAX / 4),
      ),
    },
  )
  .filter(isKey)

export const someValue: fc.Arbitrary<Uint8Array> = fc.oneof(
  { weight: 20, arbitrary: fc.uint8Array({ maxLength: 100 }) },
  { weight: 1, arbitrary: fc.constantFrom(255, 256).map((length) => new Uint8Array(length).fill(7)) },
)

export const someUnixMs: fc.Arbitrary<number> = fc.oneof(
  fc.integer({ min: 0, max: UNIX_MS_MAX }),
  fc.constantFrom(0, 1_767_225_600_000, UNIX_MS_MAX),
)

const someExpiry = fc.option(someUnixMs, { nil: undefined })

/** 0, or a time below `time`. */
function priorOf(time: number): fc.Arbitrary<number> {
  return time < 2
    ? fc.constant(0)
    : fc.oneof(fc.constant(0), fc.constantFrom(1, time - 1), fc.integer({ min: 1, max: time - 1 }))
}

/** The version that a touch renews. Only nodes tell each other. */
const someRenewal = fc.option(record({ time: someTime, origin: someOrigin }), { nil: undefined })

/** `mayBeExpired`: a tombstone may carry the expiry of its value, as in messages to watchers. */
function entryOf(time: number, origin: OriginId, mayBeExpired = false, mayRenew = false): fc.Arbitrary<Entry> {
  const someFlag = mayRenew ? fc.boolean() : fc.constant(false)
  return fc
    .tuple(someKey, fc.option(someValue, { nil: undefined }), priorOf(time), someExpiry, someRenewal, someFlag)
    .map(([key, value, prior, expiresAt, renews, isAgreed]) =>
      value === undefined
        ? tombstone(key, time, origin, prior, mayBeExpired ? expiresAt : undefined, isAgreed)
        : liveEntry(key, time, origin, value, prior, expiresAt, mayRenew ? renews : undefined, isAgreed),
    )
}

export const someEntry: fc.Arbitrary<Entry> = fc
  .tuple(someTime, someOrigin)
  .chain(([time, origin]) => entryOf(time, origin))

/** Many entries of few origins, as in real stores. */
function entriesOf(mayBeExpired: boolean): fc.Arbitrary<readonly Entry[]> {
  return fc.array(someOrigin, { minLength: 1, maxLength: 4 }).chain((origins) =>
    fc.array(
      fc
        .tuple(someTime, fc.constantFrom(...origins))
        .chain(([time, origin]) => entryOf(time, origin, mayBeExpired, !mayBeExpired)),
      { maxLength: 12 },
    ),
  )
}

/** The entries of nodes, among which some expiring values are stubs. */
export const someEntries: fc.Arbitrary<readonly Entry[]> = entriesOf(false).map((entries) =>
  entries.map((entry, at) =>
    at % 3 === 0 && entry.kind === 'live' && hasFormOfStub(stubOf(entry)) ? stubOf(entry) : entry,
  ),
)
export const someEventEntries: fc.Arbitrary<readonly Entry[]> = entriesOf(true)

export const someVector: fc.Arbitrary<VectorEntries> = fc.uniqueArray(fc.tuple(someOrigin, someTime), {
  selector: ([origin]) => origin,
  maxLength: 8,
})

/** Former versions pushed touches with their values. */
export function writtenAt(time: number, origin: OriginId): fc.Arbitrary<WrittenEntry> {
  return fc
    .tuple(entryOf(time, origin, false, true), fc.boolean())
    .map(([entry, isWhole]) => (isWhole ? entry : writtenEntry(entry)))
}

export const someLeaseValue = fc.uint8Array({ maxLength: 40 }).map((bytes) => Uint8Array.from(bytes))
export const aLeaseState = record({ number: someTime, count: someTime, value: someLeaseValue })
export const someLeaseState = fc.option(aLeaseState, { nil: undefined })

export const someSeats = record({
  epoch: someTime,
  holders: fc.array(record({ node: someName, incarnation: someTime }), { maxLength: 5 }),
})
