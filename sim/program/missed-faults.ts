/**
 * Warns when a run has tested less than its author asked for. No text depends on the seed, so a loop over seeds prints
 * each warning once.
 */

import { type Fault, familyOf, isProcessFault, PROCESS_KINDS } from '../faults/index.ts'
import { cutsNothing } from '../faults/network/partitions.ts'
import { LEASE_NAME } from '../faults/node/leases.ts'
import type { Plan } from '../plan/plan.ts'
import { nodeNames } from '../plan/swarm.ts'
import type { Course, Spell } from './course.ts'
import type { FaultRequest } from './simulate-options.ts'

const PARTITIONS = ['partition', 'flapping', 'oneWay']
const ABANDONED =
  'the workload has returned while its program was still at work, so its faults have ended early: await the story and all its calls'

/** `faults` are those of the plan, whether listed or random. */
export function missedFaults(request: FaultRequest, plan: Plan, faults: readonly Fault[], course: Course): string[] {
  const warnings = [
    ...request.listed.flatMap((fault) => flawsOfListed(fault, plan)),
    ...impossibleKinds(request, plan),
    ...sharedLease(faults, course),
    ...[...course.survivors].map(
      (name) =>
        `${name} has continued after its crash, because it awaited something outside its process: use the connect that main receives, and timers instead of cluster.sleep`,
    ),
    ...(course.isAbandoned ? [ABANDONED] : []),
  ]
  // A program that has failed ends early, and one without calls only lets the simulator's own clients run.
  const isJudged = course.returnedMs !== undefined && (course.calls.length > 0 || request.isAimed)
  if (course.returnedMs !== undefined) warnings.push(...missingProcesses(request, course))
  if (isJudged) warnings.push(...missedListed(request, course), ...missedRandom(request, plan, faults, course))
  return [...new Set(warnings)]
}

function flawsOfListed(fault: Fault, plan: Plan): string[] {
  const flaws: string[] = []
  if (isIdlePartition(fault, plan))
    flaws.push(`${nameOf(fault)} cuts no link: give each side a part, as in parts: [['n1', 'n2'], ['n3']]`)
  const endMs = fault.atMs + fault.forMs
  if (endMs > plan.lengthMs)
    flaws.push(
      `${nameOf(fault)} is cut short, because all faults end after \`seconds: ${plan.lengthMs / 1_000}\`: pass \`seconds: ${Math.ceil(endMs / 1_000)}\``,
    )
  return flaws
}

function impossibleKinds({ kinds, isAimed }: FaultRequest, { nodes }: Plan): string[] {
  const isPartitionOfOne = isAimed && nodes === 1 && kinds.some((kind) => PARTITIONS.includes(kind))
  return isPartitionOfOne ? ['a partition of a single node cuts no link: pass `nodes: 3`'] : []
}

/** The workload `leases`, which is part of `'all'`, would overwrite the state that the program saves. */
function sharedLease(faults: readonly Fault[], { calls }: Course): string[] {
  const usesName = calls.some(({ verb, subject }) => verb === 'lease' && subject === LEASE_NAME)
  const isShared = usesName && faults.some(({ kind }) => kind === 'leases')
  return isShared ? [`the fault leases also competes for the lease ${LEASE_NAME}: rename yours, or use aimFaults`] : []
}

function missingProcesses({ kinds, isAll, listed }: FaultRequest, { processes }: Course): string[] {
  const unknown = listed.filter(isProcessFault).filter(({ process }) => !processes.includes(process))
  const useless = isAll || processes.length > 0 ? [] : kinds.filter((kind) => PROCESS_KINDS.includes(kind))
  return [
    ...unknown.map((fault) => `${nameOf(fault)} names ${fault.process}, but the program has run no such process`),
    ...useless.map((kind) => `the fault ${kind} needs a process: run a part of the program with runProcess`),
  ]
}

function missedListed({ listed }: FaultRequest, course: Course): string[] {
  return listed
    .filter((fault) => !isHarmless(fault.kind) && !meets(fault, course))
    .map((fault) => `${nameOf(fault)} has missed the program: change its \`atMs\`, or let the program sleep until then`)
}

function missedRandom(request: FaultRequest, plan: Plan, faults: readonly Fault[], course: Course): string[] {
  const lacksTarget = (kind: string): boolean => PROCESS_KINDS.includes(kind) && course.spells.length === 0
  if (request.kinds.every((kind) => isHarmless(kind) || lacksTarget(kind))) return []
  const isEffective = (fault: Fault): boolean => !isHarmless(fault.kind) && !isIdlePartition(fault, plan)
  if (faults.some((fault) => isEffective(fault) && meets(fault, course))) return []
  if (!request.isAimed)
    return ['no fault has met the program in this run: with `aimFaults: true`, faults strike during its calls']
  const hasCallInTime = faults.length > request.listed.length
  return hasCallInTime
    ? []
    : ['aimFaults has injected no fault, because the program makes no call within its `seconds`']
}

function meets(fault: Fault, { beganMs, returnedMs = Number.POSITIVE_INFINITY, spells }: Course): boolean {
  const { atMs, forMs } = fault
  const isStruck = ({ process, beganMs, endedMs = Number.POSITIVE_INFINITY }: Spell): boolean =>
    isProcessFault(fault) && process === fault.process && beganMs <= atMs && atMs <= endedMs
  if (isProcessFault(fault)) return spells.some(isStruck)
  return atMs <= returnedMs && atMs + forMs >= beganMs
}

function isHarmless(kind: string): boolean {
  return familyOf(kind).isOrder === true
}

function isIdlePartition(fault: Fault, { nodes, steps }: Plan): boolean {
  if (fault.kind !== 'partition' && fault.kind !== 'flapping') return false
  const joining = steps.flatMap((step) => (step.kind === 'join' ? step.name : []))
  return cutsNothing(fault, [...nodeNames(nodes), ...joining])
}

function nameOf({ kind, atMs }: Fault): string {
  return `the fault ${kind} at ${Math.round(atMs)} ms`
}
