/**
 * The words of a hello. They announce the sender's release, its founders and other facts about it, or carry a token
 * that proves the cluster's secret. PROTOCOL.md defines them. A receiver ignores words that it does not know.
 */

import { isAcceptedOrigin, type OriginId } from '../../core/model/origin.ts'
import { RELEASE, type Release, releaseName, releaseOf } from '../../core/protocol/release.ts'
import { HELLO_WORDS_MAX } from '../encoding/limits.ts'
import { LAST_UNNAMED_RELEASE, WORDS_FOR_PEERS } from './fixed-words.ts'

/** The words that describe the sender's process rather than its release, in their order in a hello. */
export const PEER_FACTS = [
  // It keeps nothing on disk.
  'volatile',
  // It wants its links to be compressed, which only the side that dials can offer.
  'compress',
  // It has `evictPrefixes`.
  'evicts',
  // It knows a list of voters.
  'voters',
  // It started empty, has not been ready, and has not caught up with a node that lacks this word.
  'unestablished',
  // It is not joining, and has neither entries nor voters.
  'blank',
] as const
export type PeerFact = (typeof PEER_FACTS)[number]

/** What a peer has announced about its process. */
export interface PeerWords {
  readonly release: Release
  has(fact: PeerFact): boolean
}

interface ClusterWords {
  /**
   * The runs that founded the sender's cluster. Empty: the sender has not joined yet. `undefined`: it does not know.
   */
  readonly founders: readonly OriginId[] | undefined
  /** The sender has dialled one of its seeds. */
  readonly isSeedDial: boolean
}

const KNOWS_FOUNDERS = 'founders'
const FOUNDER = 'founder:'
const SEED_DIAL = 'seed'
const RELEASE_WORD = /^release:(\d{1,2})\.(\d{1,2})$/
const RUN = 'run:'
const DELAY = 'delay:'
const PROOF = 'proof:'
/** A word has at most 256 characters. */
const PROOF_CHARS = 240

/** The words of a hello to a peer. Every release refuses more than `HELLO_WORDS_MAX`, so the youngest founders make room. */
export function formatPeerWords(
  { founders, isSeedDial }: ClusterWords,
  facts: Readonly<Partial<Record<PeerFact, boolean>>> = {},
): readonly string[] {
  const words = [
    formatRelease(RELEASE),
    ...WORDS_FOR_PEERS,
    ...(isSeedDial ? [SEED_DIAL] : []),
    ...PEER_FACTS.filter((fact) => facts[fact]),
  ]
  return [...formatFounders(founders).slice(0, HELLO_WORDS_MAX - words.length), ...words]
}

export function parsePeerWords(words: readonly string[]): ClusterWords & { readonly announced: PeerWords } {
  return {
    founders: parseFounders(words),
    isSeedDial: words.includes(SEED_DIAL),
    announced: { release: parseRelease(words, WORDS_FOR_PEERS), has: (fact) => words.includes(fact) },
  }
}

/**
 * The release of the sender. Hellos before 0.10 do not name it, and count as 0.9 if they have all `fixedWords`. To a
 * peer, 0.7 and 0.8 send the same words as 0.9. The result is 0 for the releases before.
 */
export function parseRelease(words: readonly string[], fixedWords: readonly string[]): Release {
  for (const word of words) {
    const [, major, minor] = RELEASE_WORD.exec(word) ?? []
    if (minor !== undefined) return releaseOf(Number(major), Number(minor))
  }
  return fixedWords.every((word) => words.includes(word)) ? LAST_UNNAMED_RELEASE : 0
}

export function formatRelease(release: Release): string {
  return `release:${releaseName(release)}`
}

export function formatFounders(founders: readonly OriginId[] | undefined): readonly string[] {
  return founders === undefined ? [] : [KNOWS_FOUNDERS, ...founders.map((founder) => FOUNDER + founder)]
}

export function parseFounders(words: readonly string[]): readonly OriginId[] | undefined {
  const founders = words.filter((word) => word.startsWith(FOUNDER)).map((word) => word.slice(FOUNDER.length))
  return words.includes(KNOWS_FOUNDERS) ? founders.filter(isAcceptedOrigin) : undefined
}

/** The word with the random letters of the sender's run. A node that sends it accepts retries that specify a run. */
export function formatRun(run: string | undefined): readonly string[] {
  return run === undefined ? [] : [RUN + run]
}

export function parseRun(words: readonly string[]): string | undefined {
  return words.find((word) => word.startsWith(RUN))?.slice(RUN.length)
}

/** The word with the time that remains of the sender's initial delay. */
export function formatInitialDelay(leftMs: number | undefined): readonly string[] {
  return leftMs === undefined ? [] : [DELAY + Math.ceil(leftMs)]
}

export function parseInitialDelay(words: readonly string[]): number | undefined {
  const digits = words.find((word) => word.startsWith(DELAY))?.slice(DELAY.length) ?? ''
  return /^\d{1,5}$/.test(digits) ? Number(digits) : undefined
}

/** The words of a hello that only proves the secret. */
export function formatProof(token: string): readonly string[] {
  return token.match(new RegExp(`.{1,${PROOF_CHARS}}`, 'g'))?.map((part) => PROOF + part) ?? []
}

/** Returns the token, or an empty text if this is a usual hello. */
export function parseProof(words: readonly string[]): string {
  return words.map((word) => (word.startsWith(PROOF) ? word.slice(PROOF.length) : '')).join('')
}
