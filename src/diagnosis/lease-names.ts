/** Checks whether the voters have room for further leases and saved states. All programs of a cluster share both limits. */

import { CROWDED_SHARE, STATES_MAX } from '../core/election/base/state-limits.ts'
import type { LeaseNameReport, StatusReport } from '../core/protocol/report.ts'
import { type Finding, findingsOf } from './finding.ts'
import { size } from './words.ts'

const found = findingsOf('voters')
const SYMPTOM = 'leases-or-saved-states-reach-their-limit'

/** `2 of 750 names in use; 1,200 of 10,000 saved states, 40 KiB of 8 MiB` */
export function leaseNameWords(names: LeaseNameReport): string {
  const deleted = names.deleted === 0 ? [] : [`${digits(names.deleted)} deleted, but still remembered`]
  return [inUseWords(names), savedWords(names), ...deleted].join('; ')
}

export function isCrowded(names: LeaseNameReport): boolean {
  return Math.max(inUseShare(names), savedShare(names)) >= CROWDED_SHARE || names.awaitsSweep
}

export function checkLeaseNames(statuses: readonly StatusReport[]): readonly Finding[] {
  const reports = statuses.flatMap(({ leaseNames }) => leaseNames ?? [])
  const fullest = (shareOf: (names: LeaseNameReport) => number): LeaseNameReport[] =>
    reports
      .filter((names) => shareOf(names) >= CROWDED_SHARE)
      .sort((one, other) => shareOf(other) - shareOf(one))
      .slice(0, 1)
  const unswept = reports.filter(({ awaitsSweep }) => awaitsSweep).slice(0, 1)
  return [
    ...fullest(inUseShare).map(inUseFinding),
    ...fullest(savedShare).map(savedFinding),
    ...unswept.map(sweepFinding),
  ]
}

function inUseFinding(names: LeaseNameReport): Finding {
  const isFull = inUseShare(names) >= 1
  const what = `leases: ${inUseWords(names)}${isFull ? ', so further locks must wait' : ''}`
  const advice = 'hold fewer leases at a time; `hearsay voters` shows who holds them'
  return found(isFull ? 'fail' : 'warn', what, advice, SYMPTOM)
}

function savedFinding(names: LeaseNameReport): Finding {
  const isFull = savedShare(names) >= 1
  const what = `leases: ${savedWords(names)}${isFull ? ', so no further lease can save one' : ''}`
  const advice =
    names.savedMax < STATES_MAX
      ? `upgrade all nodes, which raises the limit to ${digits(STATES_MAX)}`
      : 'list them with `hearsay lease-states`, and delete those that are no longer needed with `hearsay lease-states del`'
  return found(isFull ? 'fail' : 'warn', what, advice, SYMPTOM)
}

function sweepFinding({ deleted }: LeaseNameReport): Finding {
  const what = `leases: the voters still remember ${digits(deleted)} deleted states, so no further lease can save one`
  return found('fail', what, 'wait a few minutes, and bring back or replace any voter that is missing', SYMPTOM)
}

function inUseShare({ inUse, inUseMax }: LeaseNameReport): number {
  return inUse / inUseMax
}

function savedShare({ saved, savedMax, savedBytes, savedBytesMax }: LeaseNameReport): number {
  return Math.max(saved / savedMax, savedBytes / savedBytesMax)
}

function inUseWords({ inUse, inUseMax, inUsePrefix }: LeaseNameReport): string {
  return `${digits(inUse)} of ${digits(inUseMax)} names in use${prefixWords(inUsePrefix)}`
}

function savedWords({ saved, savedMax, savedBytes, savedBytesMax, savedPrefix }: LeaseNameReport): string {
  const bytes = `${size(savedBytes)} of ${size(savedBytesMax)}`
  return `${digits(saved)} of ${digits(savedMax)} saved states, ${bytes}${prefixWords(savedPrefix)}`
}

function prefixWords(prefix: string | undefined): string {
  return prefix === undefined ? '' : ` (mostly below ${JSON.stringify(prefix)})`
}

function digits(number: number): string {
  return number.toLocaleString('en-US')
}
