/**
 * A worker thread that runs in a copy of the code with a planted bug, and looks for a run that exposes it. A run counts
 * only if the expected checker fails with the bug, and the same run passes with the original code.
 */

import { once } from 'node:events'
import { parentPort, workerData } from 'node:worker_threads'
import { invariant } from '../../src/core/errors.ts'
import type { Plan } from '../plan/plan.ts'
import { isValidPlan } from '../plan/plan-text.ts'
import { drawPlan, SWARM_DEFAULTS } from '../plan/swarm.ts'
import { programOf, scenarioPlan } from '../scenarios/index.ts'
import { shrinkSteps } from '../shrink/shrink-plan.ts'
import * as planted from './checked-plan.ts'
import type { Exposure, HuntOrder, HuntReport } from './hunt.ts'

/** The seed also selects the length of the idle phase and the servers of devices. Multiples of this keep both. */
const TIMING_STRIDE = 12
/** Shrinking stops after this many runs. A few needless steps cost less than finding them. */
const SHRINK_RUNS_MAX = 150

const { mutant, source, runsMax, originalUrl } = workerData as HuntOrder

report({ kind: 'done', exposure: await hunt() })

async function hunt(): Promise<Exposure | undefined> {
  for (let runs = 1; runs <= runsMax; runs++) {
    const plan = planOfRun(runs)
    const violation = await planted.violationInScenario(plan, mutant)
    if (violation?.id !== mutant.checker) continue
    if (!(await passesWithoutBug(plan))) continue
    const canShrink = source.kind === 'seeds' && programOf(mutant.scenario) === undefined
    return { plan: canShrink ? await shrink(plan) : plan, runs, finding: violation.finding }
  }
  return undefined
}

function planOfRun(run: number): Plan {
  // Any change to the protocol shifts the timing of a stored plan. The same steps under another seed soon hit again.
  if (source.kind === 'stored') return { ...source.plan, seed: source.plan.seed + (run - 1) * TIMING_STRIDE }
  if (mutant.scenario === undefined) return drawPlan({ ...SWARM_DEFAULTS, seed: run })
  return scenarioPlan(mutant.scenario, run)
}

/** Asks the parent thread, which has loaded and optimized the original code once for all bugs. */
async function passesWithoutBug(plan: Plan): Promise<boolean> {
  invariant(parentPort !== null, 'a hunt runs in a worker thread')
  report({ kind: 'suspect', plan })
  const [passes] = await once(parentPort, 'message')
  return passes
}

async function shrink(plan: Plan): Promise<Plan> {
  const original: typeof planted = await import(originalUrl)
  const exposes = (smaller: Plan): boolean =>
    isValidPlan(smaller) &&
    planted.violationInPlan(smaller, mutant)?.id === mutant.checker &&
    original.violationInPlan(smaller, mutant) === undefined
  return shrinkSteps(plan, exposes, SHRINK_RUNS_MAX)
}

function report(message: HuntReport): void {
  parentPort?.postMessage(message)
}
