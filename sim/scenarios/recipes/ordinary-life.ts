/**
 * The events of a recipe's run. A member is switched off or cut off for longer than sessions last, while the others are
 * deployed. Its catch-up is slow, breaks off, or is interrupted by a restart. Every event keeps to the manual's advice.
 */

import type { Rng } from '../../../src/core/model/rng.ts'
import { anyOf, between, shuffled } from '../../faults/family/draw.ts'
import type { Fault } from '../../faults/index.ts'
import { BACKLOG_KEEP_MS, SESSION_MS } from './load.ts'

/** The times at pace 1, ms. */
const ABSENT_FROM_MS = 8_500
const ABSENCE_MS = [1.8 * SESSION_MS, 2.4 * SESSION_MS] as const
const CATCH_UP_MS = [1.5 * BACKLOG_KEEP_MS, 2.5 * BACKLOG_KEEP_MS] as const
/** The application continues for this long after the last event, so that the catch-up ends under the memory limit. */
const AFTERMATH_MS = 6_000

const MISHAP_MS = [2_500, 4_000] as const
/** "Wait at least five seconds before the next one." */
const DEPLOY_STEP_MS = 5_500
const RESTART_MS = 400
/** A pod stops this long after its successor has started. */
const SURGE_MS = 2_000
/** About twice the rate of the writes. */
const SLOW_BYTES_PER_SECOND = [5_000, 9_000] as const

export interface Members {
  /** The nodes that stay together. */
  readonly present: readonly string[]
  readonly absent: readonly string[]
  /** Those of `present` that a deploy restarts or replaces. */
  readonly deployed: readonly string[]
  /** Pods have no disks, so they never restart, and each successor has a new name. */
  readonly arePods: boolean
}

interface Period {
  readonly atMs: number
  readonly forMs: number
}

export interface Life {
  readonly faults: readonly Fault[]
  readonly lengthMs: number
}

export function drawLife(rng: Rng, members: Members, pace: number): Life {
  const absence = { atMs: pace * ABSENT_FROM_MS, forMs: pace * wholeBetween(rng, ABSENCE_MS) }
  const catchUp = { atMs: endOf(absence), forMs: pace * wholeBetween(rng, CATCH_UP_MS) }
  const changes = members.arePods ? drawTurnover(rng, members, absence) : drawRestarts(rng, members, absence)
  const successors = changes.flatMap((fault) => (fault.kind === 'join' ? [fault.name] : []))
  const all = { ...members, present: [...members.present, ...successors] }
  const faults = [...changes, ...drawAbsence(rng, all, absence), ...drawCatchUp(rng, all, catchUp)]
  return { faults, lengthMs: endOf(catchUp) + AFTERMATH_MS }
}

/** A crash or a power cut early on, and a rolling restart during the absence. */
function drawRestarts(rng: Rng, { present, absent, deployed }: Members, absence: Period): Fault[] {
  const faults: Fault[] = []
  const mishap = { atMs: wholeBetween(rng, MISHAP_MS), forMs: 1_500, node: anyOf(rng, [...present, ...absent]) }
  if (rng() < 0.4)
    faults.push(rng() < 0.5 ? { kind: 'powerLoss', ...mishap } : { kind: 'crash', ...mishap, isSilent: false })
  const deploy = deployWithin(rng, absence, deployed.length)
  const restarts = { order: shuffled(rng, deployed), everyMs: DEPLOY_STEP_MS, downMs: RESTART_MS }
  if (rng() < 0.85) faults.push({ kind: 'rollingRestart', ...deploy, ...restarts, isOrderly: rng() < 0.8 })
  return faults
}

/** A pod is killed early on, and an operator forgets it. The others are replaced during the absence, and stop cleanly. */
function drawTurnover(rng: Rng, { present, absent, deployed }: Members, absence: Period): Fault[] {
  const faults: Fault[] = []
  let lastNumber = present.length + absent.length
  const addSuccessor = (atMs: number): string => {
    const name = `n${++lastNumber}`
    faults.push({ kind: 'join', atMs, forMs: 0, name })
    return name
  }
  const pods = shuffled(rng, deployed)
  const [victim] = pods
  if (victim !== undefined && rng() < 0.3) {
    const atMs = wholeBetween(rng, MISHAP_MS)
    faults.push({ kind: 'remove', atMs, forMs: 0, node: victim, how: 'crash' })
    pods[0] = addSuccessor(atMs + RESTART_MS)
  }
  const deploy = deployWithin(rng, absence, pods.length)
  for (const [step, node] of pods.entries()) {
    const atMs = deploy.atMs + step * DEPLOY_STEP_MS
    addSuccessor(atMs)
    faults.push({ kind: 'remove', atMs: atMs + SURGE_MS, forMs: 0, node, how: 'stop', isUnattended: true })
  }
  return faults
}

/** Most deploys come last, when the values have long expired on the absent member. */
function deployWithin(rng: Rng, absence: Period, nodes: number): Period {
  const forMs = (nodes - 1) * DEPLOY_STEP_MS + SURGE_MS
  const latestMs = endOf(absence) - forMs
  return { atMs: rng() < 0.7 ? latestMs : wholeBetween(rng, [absence.atMs, latestMs]), forMs }
}

function drawAbsence(rng: Rng, { present, absent, arePods }: Members, absence: Period): Fault[] {
  if (arePods || rng() < 0.5) return [{ kind: 'partition', ...absence, parts: [present, absent] }]
  return absent.map((node) => ({ kind: 'powerLoss', ...absence, node }))
}

function drawCatchUp(rng: Rng, { present, absent, arePods }: Members, catchUp: Period): Fault[] {
  if (rng() < 0.1) return []
  const bytesPerSecond = wholeBetween(rng, SLOW_BYTES_PER_SECOND)
  const faults: Fault[] = [{ kind: 'bandwidth', ...catchUp, nodes: present, bytesPerSecond }]
  const brokenMs = catchUp.atMs + wholeBetween(rng, [1_500, 6_000])
  const outage = { atMs: brokenMs, forMs: endOf(catchUp) - brokenMs }
  if (rng() < 0.7) faults.push({ kind: 'partition', ...outage, parts: [present, absent] })
  const restart = { atMs: wholeBetween(rng, [brokenMs, endOf(catchUp) - RESTART_MS]), forMs: RESTART_MS }
  if (!arePods && rng() < 0.3) faults.push({ kind: 'crash', ...restart, node: anyOf(rng, absent), isSilent: false })
  return faults
}

function endOf({ atMs, forMs }: Period): number {
  return atMs + forMs
}

function wholeBetween(rng: Rng, [least, most]: readonly [number, number]): number {
  return Math.round(between(rng, least, most))
}
