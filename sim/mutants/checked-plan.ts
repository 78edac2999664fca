/** Runs a plan with a single checker, so that no other one ends the run first. Its counted findings end it too. */

import { CHECKERS } from '../checkers/index.ts'
import { endRun, type Violation } from '../history/violation.ts'
import type { MakeChecker } from '../oracle/checker.ts'
import type { Plan } from '../plan/plan.ts'
import { runPlan } from '../run/run.ts'
import { runScenario } from '../scenarios/index.ts'
import type { Mutant } from './bugs/mutant.ts'

/** Runs the plan with the checker of this bug, and with the program of its scenario if that has one. */
export async function violationInScenario(plan: Plan, { checker, scenario }: Mutant): Promise<Violation | undefined> {
  return (await runScenario(scenario, plan, { checkers: only(checker), counted: endRun })).violation
}

/** Runs the plan with the checker of this bug, and without a program. */
export function violationInPlan(plan: Plan, { checker }: Mutant): Violation | undefined {
  return runPlan(plan, { checkers: only(checker), counted: endRun }).violation
}

function only(wanted: string): readonly MakeChecker[] {
  return CHECKERS.map((make) => (scene) => {
    const checker = make(scene)
    return checker.id === wanted ? checker : { id: checker.id, rule: checker.rule, handles: {} }
  })
}
