/** The words of a hello fit into its limit, and tell the release of the sender. */

import { readFileSync } from 'node:fs'
import { describe, expect, it } from 'vitest'
import { formatOrigin } from '../../src/core/model/origin.ts'
import { RELEASE, releaseName } from '../../src/core/protocol/release.ts'
import { HELLO_WORDS_MAX } from '../../src/wire/encoding/limits.ts'
import { WORDS_FOR_CLIENTS, WORDS_FOR_PEERS } from '../../src/wire/peer/fixed-words.ts'
import { formatPeerWords, PEER_FACTS, parsePeerWords, parseRelease } from '../../src/wire/peer/hello-words.ts'

const FOUNDERS = Array.from({ length: 16 }, (_, index) =>
  formatOrigin({ name: `f${index}`, run: 1, birth: 1, random: 'aaaaaaaaaa' }),
)
const ALL_FACTS = Object.fromEntries(PEER_FACTS.map((fact) => [fact, true]))
const FULLEST = formatPeerWords({ founders: FOUNDERS, isSeedDial: true }, ALL_FACTS)

it('has room for the oldest founder in the fullest hello', () => {
  expect(FULLEST.length).toBeLessThanOrEqual(HELLO_WORDS_MAX)
  expect(parsePeerWords(FULLEST).founders?.[0]).toBe(FOUNDERS[0])
})

describe('the release', () => {
  it('is that of package.json', () => {
    const { version } = JSON.parse(readFileSync('package.json', 'utf8'))
    expect(releaseName(RELEASE)).toBe(version.replace(/\.\d+$/, ''))
  })

  it('is in the fullest hello', () => {
    expect(parsePeerWords(FULLEST).announced.release).toBe(RELEASE)
  })

  it('of a later node needs none of the fixed words', () => {
    expect(parseRelease(['release:1.0'], WORDS_FOR_PEERS)).toBe(100)
  })

  it.each([[WORDS_FOR_PEERS], [WORDS_FOR_CLIENTS]])('of an unnamed node is 0.9 only with all fixed words', (words) => {
    expect(parseRelease(words, words)).toBe(9)
    expect(parseRelease(words.slice(0, -1), words)).toBe(0)
  })
})

it('defines every fact in PROTOCOL.md', () => {
  const specification = readFileSync('src/wire/PROTOCOL.md', 'utf8')
  expect(PEER_FACTS.filter((word) => !specification.includes(`\`${word}\``))).toEqual([])
})
