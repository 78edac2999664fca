/**
 * Release 0.9 negotiates the protocol feature by feature, and refuses or restricts a node that does not announce them
 * all. So every hello and envelope carries them as constants.
 */

import type { Release } from '../../core/protocol/release.ts'

/** The release of a node that sends these constants, but does not name its release. */
export const LAST_UNNAMED_RELEASE: Release = 9

export const WORDS_FOR_PEERS: readonly string[] = [
  ...['touch', 'values', 'elements', 'agree', 'memory', 'reconfigure', 'catchUp', 'requests', 'unnominated'],
  ...['revocations', 'stopping', 'absences', 'relay', 'resume', 'keyHistory', 'withdraw', 'abridged'],
  ...['signals', 'renewals', 'election', 'agreedFlag'],
]

export const WORDS_FOR_CLIENTS: readonly string[] = [
  ...['touch', 'values', 'elements', 'agree', 'memory', 'reconfigure', 'catchUp', 'requests', 'unnominated'],
  ...['keyHistory', 'abridged', 'election', 'history', 'messages', 'types', 'pacing', 'prefixes', 'abridging'],
  ...['failover', 'tracking', 'serials', 'getMany', 'boundaries', 'typedScan', 'ready', 'changesOnly'],
  ...['counterRevert', 'batchAdd', 'more:spare,drain,revertTerms,resumeLease'],
]

/** In an envelope, this many low bits are set, one for each of the first words for peers. */
export const FIXED_BITS = 17
