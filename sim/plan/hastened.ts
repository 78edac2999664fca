/** Compresses a plan in time. The timeouts of the nodes, the errors of clocks and the delays of frames stay the same. */

import { isOperation, type Plan, type Step } from './plan.ts'

/** The fields of faults that contain durations. */
const DURATIONS: ReadonlySet<string> = new Set(['forMs', 'everyMs', 'downMs', 'upMs'])

/** The same steps, `pace` times as fast. */
export function hastened(plan: Plan, pace: number): Plan {
  return { ...plan, lengthMs: plan.lengthMs / pace, steps: plan.steps.map((step) => hastenedStep(step, pace)) }
}

function hastenedStep(step: Step, pace: number): Step {
  const earlier = { ...step, atMs: step.atMs / pace }
  return isOperation(earlier) ? earlier : shortened(earlier, pace)
}

function shortened<Fields extends object>(fields: Fields, pace: number): Fields {
  const entries = Object.entries(fields).map(([name, value]) => {
    if (DURATIONS.has(name)) return [name, value / pace]
    // A node that crashes again during its recovery has the durations of the second crash in this field.
    if (name === 'again' && value !== undefined) return [name, shortened(value, pace)]
    return [name, value]
  })
  return Object.fromEntries(entries)
}
