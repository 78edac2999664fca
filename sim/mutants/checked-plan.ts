/** Runs a plan with a single checker, so that no other one ends the run first. */

import { CHECKERS } from '../checkers/index.ts'
import type { Violation } from '../history/violation.ts'
import type { MakeChecker } from '../oracle/checker.ts'
import type { Plan } from '../plan/plan.ts'
import { runPlan } from '../run/run.ts'
import type { RunWatch } from '../run/simulation.ts'
import { runScenario } from '../scenarios/index.ts'
import type { Mutant } from './bugs/mutant.ts'

/** Runs the plan with the checker of this bug, and with the program of its scenario if that has one. */
export async function violationInScenario(plan: Plan, mutant: Mutant): Promise<Violation | undefined> {
  return (await runScenario(mutant.scenario, plan, watchOf(mutant))).violation
}

/** Runs the plan with the checker of this bug, and without a program. */
export function violationInPlan(plan: Plan, mutant: Mutant): Violation | undefined {
  return runPlan(plan, watchOf(mutant)).violation
}

/** Correct runs have counted findings too, so only the check that is meant to find the bug ends the run. */
function watchOf({ checker, countedBy }: Mutant): RunWatch {
  return {
    checkers: only(checker),
    counted(violation, check): void {
      if (check === (countedBy ?? checker)) throw violation
    },
  }
}

function only(wanted: string): readonly MakeChecker[] {
  return CHECKERS.map((make) => (scene) => {
    const checker = make(scene)
    return checker.id === wanted ? checker : { id: checker.id, rule: checker.rule, handles: {} }
  })
}
