/** A small sample of `npm run reverts`: on random histories, no key gets a wrong value, and few are skipped. */

import { expect, it } from 'vitest'
import { CURRENT, LATEST_RELEASE, releaseNamed } from '../../scripts/proof/release.ts'
import { playRound, type RoundOptions } from '../../scripts/reverts/round.ts'
import { useRelease } from '../release/unpacked-release.ts'

const KEYS = 250
const SKIPPED_SHARE_MAX = 0.2
/** The last release whose reverts do not record how far they have reached. */
const unrecording = useRelease(releaseNamed('0.7.0'))
const latest = useRelease(LATEST_RELEASE)

async function expectRight(options: Partial<RoundOptions>): Promise<void> {
  const { main } = CURRENT
  const judgements = await playRound({ seed: 1, keys: KEYS, node: main, command: main, ...options })
  expect(judgements.filter(({ kind }) => kind === 'wrong')).toEqual([])
  expect(judgements.length).toBeGreaterThan(KEYS / 2)
  expect(judgements.filter(({ kind }) => kind === 'skipped').length).toBeLessThan(SKIPPED_SHARE_MAX * judgements.length)
}

it('a revert agrees with the model', () => expectRight({}))

it('a revert agrees with the model in a history with reverts of 0.7.0', () =>
  expectRight({ older: unrecording().main }))

it('a revert agrees with the model at a node of the latest release', () => expectRight({ node: latest().main }))
