/** I31: when a device may replace a value that is newer than its change. */

import { expect, it } from 'vitest'
import { WriteRules } from '../../sim/devices/write-rules.ts'
import { SIM_EPOCH_MS } from '../../sim/time/world.ts'
import { hlcFromUnixMs } from '../../src/core/model/hybrid-clock.ts'

/** d1 changes a key after 10 s, and later sends that change over a value that was written after 20 s. */
function findingsOf({
  disturbed = 'd1',
  disturbedMs = 5_000,
  sentBefore = 'other',
  sender = 'd1',
  isUnsent = true,
  isCopied = false,
}): readonly string[] {
  const rules = new WriteRules(
    () => false,
    () => true,
  )
  const put = (text: string) => ({ kind: 'put', key: 'k', value: Buffer.from(text) }) as const
  const ifVersion = { time: hlcFromUnixMs(SIM_EPOCH_MS + 20_000), origin: 'n1' }
  rules.sent(sender, put(sentBefore), SIM_EPOCH_MS, true)
  if (isCopied) rules.copiedDisk(sender, 'd1')
  rules.disturbed(disturbed, SIM_EPOCH_MS + disturbedMs)
  rules.changed('d1', 'k', 'old', SIM_EPOCH_MS + 10_000, isUnsent)
  rules.wroteOnline(ifVersion, 'new')
  rules.sent('d1', { ...put('old'), ifVersion }, SIM_EPOCH_MS + 30_000, true)
  return rules.findings
}

it.each([
  ['it was disturbed after its change', { disturbedMs: 15_000 }],
  ['it was disturbed, and has sent an equal value', { sentBefore: 'new' }],
  ['its disk is from a device that has sent an equal value', { sentBefore: 'new', sender: 'd2', isCopied: true }],
])('a device may replace a newer value if %s', (_, facts) => {
  expect(findingsOf(facts)).toEqual([])
})

it.each([
  ['it was disturbed before its change', {}],
  ['only another device has sent an equal value', { sentBefore: 'new', sender: 'd2' }],
  ['its equal value was settled before its change', { sentBefore: 'new', isUnsent: false }],
  ['another device was disturbed', { disturbed: 'd2', disturbedMs: 15_000, sentBefore: 'new' }],
])('a device must not replace a newer value if %s', (_, facts) => {
  expect(findingsOf(facts)).toEqual(['d1 replaces new at k by old, which is older'])
})
