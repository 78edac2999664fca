/** Tells operators how many names a voter stores, and which prefix has most of them. */

import type { Promised } from '../../protocol/election-message.ts'
import type { LeaseNameReport } from '../../protocol/report.ts'
import type { Now } from '../../protocol/step.ts'
import { visibleValue } from '../base/deleted-state.ts'
import { CONFIGURATION_LEASE } from '../base/election-ports.ts'
import { bytesOf, CROWDED_SHARE, STATES_BYTES_MAX, shortageOf } from '../base/state-limits.ts'
import type { Voter } from '../leases/voter.ts'

/** The part of a name up to its next separator. */
const SEGMENT = /^[^/:._-]*[/:._-]/
const DEPTH_MAX = 4

interface Weighted {
  readonly name: string
  readonly weight: number
}

export function nameReportOf(voter: Voter, inUseMax: number, { monoMs }: Now): LeaseNameReport {
  const { usage } = voter
  const inUse = voter.namesInUse(monoMs)
  const hasManyBytes = usage.bytes >= CROWDED_SHARE * STATES_BYTES_MAX
  const hasManyStates = hasManyBytes || usage.count >= CROWDED_SHARE * usage.countMax
  const hasManyInUse = inUse.length >= CROWDED_SHARE * inUseMax
  const weigh = (one: Promised): Weighted => ({ name: one.name, weight: hasManyBytes ? bytesOf(one) : 1 })
  return {
    inUse: inUse.length,
    inUseMax,
    inUsePrefix: hasManyInUse ? mainPrefixOf(inUse.map((name) => ({ name, weight: 1 }))) : undefined,
    saved: usage.count,
    savedMax: usage.countMax,
    savedBytes: usage.bytes,
    savedBytesMax: STATES_BYTES_MAX,
    savedPrefix: hasManyStates ? mainPrefixOf(voter.promises().filter(isSaved).map(weigh)) : undefined,
    deleted: usage.deletedCount,
    awaitsSweep: shortageOf(usage, 'tombstone') !== undefined,
  }
}

function isSaved({ name, state }: Promised): boolean {
  return name !== CONFIGURATION_LEASE && visibleValue(state) !== undefined
}

/** The longest prefix that ends with a separator and has more than half of the weight. */
function mainPrefixOf(all: readonly Weighted[]): string | undefined {
  const halfWeight = all.reduce((sum, { weight }) => sum + weight, 0) / 2
  let prefix = ''
  for (let depth = 0; depth < DEPTH_MAX; depth++) {
    const weights = new Map<string, number>()
    for (const { name, weight } of all) {
      const segment = name.startsWith(prefix) ? SEGMENT.exec(name.slice(prefix.length))?.[0] : undefined
      if (segment !== undefined) weights.set(segment, (weights.get(segment) ?? 0) + weight)
    }
    const [segment] = weights.entries().find(([, weight]) => weight > halfWeight) ?? []
    if (segment === undefined) break
    prefix += segment
  }
  return prefix === '' ? undefined : prefix
}
