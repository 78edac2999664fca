/** The table of features gives hellos that every version accepts. `test/release/features.slow.test.ts` checks its history. */

import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { formatOrigin } from '../../src/core/model/origin.ts'
import { bitOf, FEATURE_TABLE, FEATURES, featuresFor } from '../../src/core/protocol/features.ts'
import { FEATURES_MAX } from '../../src/wire/encoding/limits.ts'
import {
  formatFeatures,
  formatPeerWords,
  PEER_FACTS,
  parseFeatures,
  parsePeerWords,
} from '../../src/wire/peer/hello-features.ts'

const FOUNDERS = Array.from({ length: 16 }, (_, index) =>
  formatOrigin({ name: `f${index}`, run: 1, birth: 1, random: 'aaaaaaaaaa' }),
)
const ALL_FACTS = Object.fromEntries(PEER_FACTS.map((fact) => [fact, true]))

it('gives each feature of the core a bit of its own that fits into an envelope', () => {
  expect(FEATURES.map(bitOf)).toEqual(FEATURES.map((_, position) => position))
  expect(FEATURES.length).toBeLessThanOrEqual(FEATURES_MAX)
})

it('announces every feature of the core to peers', () => {
  expect(featuresFor('peers')).toEqual(expect.arrayContaining([...FEATURES]))
})

it('has room for the oldest founder in the fullest hello', () => {
  const words = formatPeerWords({ founders: FOUNDERS, isSeedDial: true }, ALL_FACTS)
  expect(words.length).toBeLessThanOrEqual(FEATURES_MAX)
  expect(parsePeerWords(words).founders?.[0]).toBe(FOUNDERS[0])
})

it.each(['peers', 'clients'] as const)('needs at most one word more than 0.7.0 for the features of %s', (audience) => {
  const words = formatFeatures(featuresFor(audience))
  expect(words.filter((word) => !word.startsWith('more:'))).toEqual(featuresFor(audience, '0.7.0'))
  expect(words.length).toBeLessThanOrEqual(featuresFor(audience, '0.7.0').length + 1)
  expect(parseFeatures(words)).toEqual(featuresFor(audience))
})

it('reads the packed features of a later version', () => {
  const words = ['founders', `founder:${FOUNDERS[0]}`, 'touch', 'more:first,second', 'run:abc', 'ws://10.0.0.1:7070']
  expect(parseFeatures(words)).toEqual(['touch', 'first', 'second'])
})

it('defines every feature and fact in PROTOCOL.md', () => {
  const specification = readFileSync('src/wire/PROTOCOL.md', 'utf8')
  const words = [...Object.keys(FEATURE_TABLE), ...PEER_FACTS]
  expect(words.filter((word) => !specification.includes(`\`${word}\``))).toEqual([])
})
