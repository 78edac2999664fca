/**
 * Runs a user's program together with a plan, by interleaving simulated events with the program's promise callbacks.
 */

import { sleep } from '../../src/platform/real-timers.ts'
import type { SimLimits } from '../cluster/sim-limits.ts'
import { isProcessFault } from '../faults/index.ts'
import { PROGRAM_ENDS, Violation } from '../history/violation.ts'
import type { Plan } from '../plan/plan.ts'
import { asViolation, type RunResult, resultOf, wordsOf } from '../run/run.ts'
import { type RunWatch, Simulation } from '../run/simulation.ts'
import { outsideTurn } from '../time/event-loop-turn.ts'
import { inScope } from '../time/scope.ts'
import { setTripwire, wireDoors } from '../time/tripwire-error.ts'
import type { Course } from './course.ts'
import { Program } from './program.ts'
import { ProgramTime } from './program-time.ts'
import { RealPace } from './real-pace.ts'
import type { UserVerdicts } from './user-verdicts.ts'
import { windDown } from './wind-down.ts'

/** The program starts after this time, even if a fault still keeps some node from serving, simulated ms. */
const READY_MS_MAX = 10_000

/** How long a run with `realTime` waits when it has caught up with the real clock. */
const PACE_MS = 1

/** Each call returns a function that undoes it. */
interface Guard {
  install(): () => void
  arm(): () => void
}

const REAL_TIME_GUARD: Guard = { install: wireDoors, arm: setTripwire }
const NO_GUARD: Guard = { install: () => () => {}, arm: () => () => {} }

export type Workload = (cluster: Program) => Promise<void>

/** How the program of a user differs from that of a scenario. */
export interface UserRun {
  /** The run ends with the program, and has no final checks. */
  readonly isRehearsal: boolean
  /** Without them, every invariant counts, and the program's callbacks must not use the machine's clock. */
  readonly verdicts: UserVerdicts | undefined
  /** The kinds of random faults that its processes get. */
  readonly processKinds?: readonly string[]
  /** The program keeps the timers and clocks of the machine. */
  readonly isRealTime?: boolean
  /** The nodes refuse clients that have neither this secret nor a token. */
  readonly secret?: string | undefined
}

interface ProgramRun {
  readonly result: RunResult
  /** The error that the program threw, if any. */
  readonly error: unknown
  /** The clients that the program has connected. */
  readonly clients: readonly string[]
  /** Process → its clients. */
  readonly processes: ReadonlyMap<string, readonly string[]>
  readonly course: Course
  /** Set if the program has depended on real time. */
  readonly realTimeWarning: string | undefined
}

/** Runs the program once. A `Violation` that it throws is the result of the run. */
export async function runProgram(
  plan: Plan,
  workload: Workload,
  watch: RunWatch = {},
  limits?: SimLimits,
  user?: UserRun,
): Promise<ProgramRun> {
  const verdicts = user?.verdicts
  const judging = user && judgingOf(user)
  const steps = plan.steps.filter((step) => !isProcessFault(step))
  const simulation = new Simulation({ ...plan, steps }, { ...watch, ...judging }, limits)
  if (user?.secret !== undefined) simulation.access.require(user.secret)
  let error: unknown
  let isJudged = false
  const fail = (reason: unknown): void => {
    if (isJudged) return
    time?.noteActivity()
    error ??= reason ?? new Error('the program rejected without a reason')
  }
  const time = verdicts === undefined || user?.isRealTime ? undefined : new ProgramTime(simulation.world, fail)
  const program = new Program(simulation, watch.recorder, time)
  program.processes.plan({ listed: plan.steps.filter(isProcessFault), randomKinds: user?.processKinds ?? [] })
  let violation: Violation | undefined
  let done: Promise<void> = Promise.resolve()
  const begin = (): void => {
    done = inScope(program.scope, () => start(workload, program)).then(() => program.end(), fail)
  }
  const course = simulation.course(() => program.isBusy, user && windDown(simulation, program))
  const isOver = (): boolean => error !== undefined || (user?.isRehearsal === true && !program.isBusy)
  // The callbacks of a user's program run within simulated events, and may log or read the date.
  const guard = verdicts === undefined ? REAL_TIME_GUARD : NO_GUARD
  const turn = time === undefined ? outsideTurn : () => time.turn()
  const unwire = guard.install()
  const restoreGlobals = time?.begin()
  try {
    const driving = { begin, isOver, guard, turn, isPaced: user?.isRealTime === true, progress: watch.progress }
    await inScope(undefined, () => drive(simulation, program, course, driving)).finally(unwire)
    if (error === undefined) await done
    else throw error instanceof Violation ? error : new Violation(PROGRAM_ENDS, wordsOf(error))
  } catch (thrown) {
    violation = asViolation(thrown)
    if (violation.id === PROGRAM_ENDS.id && error === undefined)
      violation = new Violation(PROGRAM_ENDS, program.whyItRuns(plan.lengthMs / 1_000))
    // The run has ended here, so a program that is still at work has not reached its assertions.
    const hasPassed = error === undefined && !program.isBusy
    if (hasPassed && verdicts?.excuses(violation)) violation = undefined
  } finally {
    isJudged = true
    // The event that ended the run may also have woken the program, which must not set a real timer.
    if (restoreGlobals !== undefined) await inScope(undefined, outsideTurn).then(restoreGlobals)
  }
  // The latest sample can be a second old. After a violation in the middle of a step, the nodes cannot be read.
  if (violation?.id === PROGRAM_ENDS.id) watch.recorder?.state(simulation.nodes)
  const { clients, log } = program
  const result = resultOf(plan, simulation, violation)
  const realTimeWarning = time?.realTimeWarning(violation !== undefined)
  return { result, error, clients, processes: log.processes, course: program.course, realTimeWarning }
}

/** Counted findings fail only hearsay's own tests. */
function judgingOf({ verdicts }: UserRun): RunWatch {
  if (verdicts === undefined) return { counted: endStrictRun }
  return {
    checkers: verdicts.checkers,
    excuses: (violation) => verdicts.excuses(violation),
    counted: (violation) => verdicts.note(violation),
  }
}

/** I14 also counts the legitimate work of idle nodes, so only its rate says something. */
function endStrictRun(violation: Violation, check: string): void {
  if (check !== 'I14') throw violation
}

/** An error before the first `await` of the program counts as a rejection, too. */
async function start(workload: Workload, program: Program): Promise<void> {
  await workload(program)
}

interface Driving {
  begin(): void
  isOver(): boolean
  /** Lets the program run. */
  turn(): Promise<void>
  readonly guard: Guard
  readonly isPaced: boolean
  readonly progress: RunWatch['progress']
}

/** Starts the program once all nodes serve, or after `READY_MS_MAX`. Then alternates between simulation and program. */
async function drive(
  simulation: Simulation,
  program: Program,
  course: Iterable<number>,
  { begin, isOver, turn, guard, isPaced, progress }: Driving,
): Promise<void> {
  const { world, nodes } = simulation
  let hasBegun = false
  const mayBegin = (): boolean =>
    !hasBegun && (world.nowMs >= READY_MS_MAX || nodes.every(({ isServing }) => isServing))
  const pace = new RealPace(world, () => isPaced && hasBegun && program.isBusy && !program.isWaitingForCluster)
  /** Returns false if no event is left before that time. */
  const stepUntilTouched = (untilMs: number): boolean => {
    while (world.step(untilMs)) {
      program.isTouched ||= program.waits.resolveDue()
      if (program.isTouched || mayBegin()) return true
    }
    return false
  }
  await turn()
  for (const untilMs of course) {
    let isMore = true
    while (isMore) {
      const limitMs = Math.min(untilMs, pace.limitMs())
      const disarm = guard.arm()
      try {
        // Clients call listeners of the program within events.
        isMore = inScope(program.scope, () => stepUntilTouched(limitMs))
      } finally {
        disarm()
      }
      program.isTouched = false
      // Without running nodes there may be no events.
      program.waits.resolveDue()
      if (mayBegin()) {
        hasBegun = true
        begin()
      }
      const isAhead = !isMore && limitMs < untilMs
      if (isAhead) world.run(Math.max(limitMs, world.nowMs))
      await (isAhead ? sleep(PACE_MS) : turn())
      if (isOver()) return
      isMore ||= isAhead
    }
    inScope(program.scope, () => world.run(untilMs))
    progress?.(untilMs)
  }
}
