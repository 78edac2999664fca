/**
 * Plants a bug and runs the simulator until the expected checker finds it. Each bug has a stored plan in `plans/` that
 * exposes it within a fraction of a second; a search through the seeds of its scenario finds such a plan.
 */

import { once } from 'node:events'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Worker } from 'node:worker_threads'
import type { Plan } from '../plan/plan.ts'
import { parsePlan, planText } from '../plan/plan-text.ts'
import type { Mutant } from './bugs/mutant.ts'
import { violationInScenario } from './checked-plan.ts'
import { BUILT, withPatches } from './plant.ts'

/** A stored plan runs under at most this many seeds. */
export const TIMINGS_MAX = 60
/** A bug may hang the simulator, so its thread ends after this time for each run, ms. */
const RUN_MS_MAX = 5_000
/** Time to load the code and to shrink a plan on a busy machine, ms. */
const OVERHEAD_MS = 600_000

export const PLANS: string = join(BUILT, '..', 'sim', 'mutants', 'plans')

export interface HuntOrder {
  readonly mutant: Mutant
  readonly source: { readonly kind: 'stored'; readonly plan: Plan } | { readonly kind: 'seeds' }
  readonly runsMax: number
  /** The module `checked-plan` of the code without the bug. */
  readonly originalUrl: string
}

/** A run that fails with the bug and passes without it. */
export interface Exposure {
  readonly plan: Plan
  /** The number of runs until this one. */
  readonly runs: number
  /** What the checker reported. */
  readonly finding: string
}

/** `suspect`: the plan fails with the bug. The thread waits for the answer whether it passes without. */
export type HuntReport =
  | { readonly kind: 'suspect'; readonly plan: Plan }
  | { readonly kind: 'done'; readonly exposure: Exposure | undefined }

/** Runs the stored plan of the bug. Resolves with `undefined` if there is none, or if it no longer exposes the bug. */
export async function huntWithStoredPlan(mutant: Mutant): Promise<Exposure | undefined> {
  if (!existsSync(planFileOf(mutant))) return undefined
  const plan = parsePlan(readFileSync(planFileOf(mutant), 'utf8'))
  return hunt(mutant, { kind: 'stored', plan }, TIMINGS_MAX)
}

/** Runs the seeds of the bug's scenario from 1 on, and shrinks the first plan that exposes it. */
export function huntWithSeeds(mutant: Mutant, seedsMax: number): Promise<Exposure | undefined> {
  return hunt(mutant, { kind: 'seeds' }, seedsMax)
}

export function storePlan(mutant: Mutant, plan: Plan): void {
  writeFileSync(planFileOf(mutant), planText(plan))
}

function planFileOf({ id }: Mutant): string {
  return join(PLANS, `${id}.json`)
}

function hunt(mutant: Mutant, source: HuntOrder['source'], runsMax: number): Promise<Exposure | undefined> {
  const originalUrl = new URL('./checked-plan.js', import.meta.url).href
  const workerData: HuntOrder = { mutant, source, runsMax, originalUrl }
  return withPatches([mutant, ...(mutant.also ?? [])], async (folder) => {
    const resourceLimits = { maxYoungGenerationSizeMb: 48 }
    const worker = new Worker(join(folder, 'sim', 'mutants', 'hunt-thread.js'), { workerData, resourceLimits })
    try {
      const signal = AbortSignal.timeout(OVERHEAD_MS + runsMax * RUN_MS_MAX)
      for (;;) {
        const report: HuntReport = (await once(worker, 'message', { signal }))[0]
        if (report.kind === 'done') return report.exposure
        worker.postMessage(await passesWithoutBug(report.plan, mutant))
      }
    } catch (error) {
      throw new Error(`the simulator failed or hung with the planted bug ${mutant.id}`, { cause: error })
    } finally {
      await worker.terminate()
    }
  })
}

let latestRun: Promise<unknown> = Promise.resolve()

/** Runs the plan with the original code. Runs wait for each other, since a program needs the event loop for itself. */
async function passesWithoutBug(plan: Plan, mutant: Mutant): Promise<boolean> {
  const run = latestRun.then(() => violationInScenario(plan, mutant))
  // The caller gets the error of a run. The next run only waits for its end.
  latestRun = Promise.allSettled([run])
  return (await run) === undefined
}
