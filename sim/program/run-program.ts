/**
 * Runs a user's program together with a plan, by interleaving simulated events with the program's promise callbacks.
 */

import type { SimLimits } from '../cluster/sim-limits.ts'
import { PROGRAM_ENDS, Violation } from '../history/violation.ts'
import type { Plan } from '../plan/plan.ts'
import { asViolation, type RunResult, resultOf, wordsOf } from '../run/run.ts'
import { type RunWatch, Simulation } from '../run/simulation.ts'
import { outsideTurn } from '../time/event-loop-turn.ts'
import { setTripwire, wireDoors } from '../time/tripwire-error.ts'
import { Program } from './program.ts'

/** The program starts after this time, even if a fault still keeps some node from serving, simulated ms. */
const READY_MS_MAX = 10_000

export type Workload = (cluster: Program) => Promise<void>

interface ProgramRun {
  readonly result: RunResult
  /** The error that the program threw, if any. */
  readonly error: unknown
  /** The clients that the program has connected. */
  readonly clients: readonly string[]
}

/** Runs the program once. A `Violation` that it throws is the result of the run. */
export async function runProgram(
  plan: Plan,
  workload: Workload,
  watch: RunWatch = {},
  limits?: SimLimits,
  windDown?: (simulation: Simulation, program: Program) => Iterable<number>,
): Promise<ProgramRun> {
  const simulation = new Simulation(plan, watch, limits)
  const program = new Program(simulation)
  let violation: Violation | undefined
  let error: unknown
  let done: Promise<void> = Promise.resolve()
  const begin = (): void => {
    done = start(workload, program).then(
      () => program.end(),
      (reason: unknown) => {
        error = reason ?? new Error('the program rejected without a reason')
      },
    )
  }
  const course = simulation.course(() => program.isBusy, windDown?.(simulation, program))
  const unwire = wireDoors()
  try {
    await drive(simulation, program, course, begin, () => error !== undefined, watch.progress).finally(unwire)
    if (error === undefined) await done
    else throw error instanceof Violation ? error : new Violation(PROGRAM_ENDS, wordsOf(error))
  } catch (thrown) {
    violation = asViolation(thrown)
    if (violation.id === PROGRAM_ENDS.id && error === undefined)
      violation = new Violation(PROGRAM_ENDS, program.whyItRuns(plan.lengthMs / 1_000))
  }
  return { result: resultOf(plan, simulation, violation), error, clients: program.clients }
}

/** An error before the first `await` of the program counts as a rejection, too. */
async function start(workload: Workload, program: Program): Promise<void> {
  await workload(program)
}

/** Starts the program once all nodes serve, or after `READY_MS_MAX`. Then alternates between simulation and program. */
async function drive(
  simulation: Simulation,
  program: Program,
  course: Iterable<number>,
  begin: () => void,
  hasFailed: () => boolean,
  progress: RunWatch['progress'],
): Promise<void> {
  const { world, nodes } = simulation
  let hasBegun = false
  const mayBegin = (): boolean =>
    !hasBegun && (world.nowMs >= READY_MS_MAX || nodes.every(({ isServing }) => isServing))
  for (const untilMs of course) {
    let isMore = true
    while (isMore) {
      const disarm = setTripwire()
      try {
        isMore = false
        while (world.step(untilMs)) {
          program.isTouched ||= program.waits.resolveDue()
          if (!program.isTouched && !mayBegin()) continue
          isMore = true
          break
        }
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
      await outsideTurn()
      if (hasFailed()) return
    }
    world.run(untilMs)
    progress?.(untilMs)
  }
}
