/** What the quick and the slow tests of `operator-commands` share. */

import type { CommandRecord } from '../../../sim/history/command-record.ts'
import type { Plan, Step } from '../../../sim/plan/plan.ts'
import { Simulation } from '../../../sim/run/simulation.ts'

const DAY_MS = 86_400_000

export function planOf(...steps: Step[]): Plan {
  return {
    seed: 5,
    nodes: 3,
    clients: 1,
    fsync: 'always',
    lengthMs: 12_000,
    delayMs: { near: [1, 1], far: [1, 1], regions: [] },
    core: { nodes: [], links: [] },
    // The client moves to n1 only after the nodes had time to start.
    steps: [{ kind: 'move', atMs: 800, client: 'c1', node: 'n1' }, ...steps],
  }
}

/** Runs the plan. Returns the answers to commands and the events of watches, each in their order. */
export function heardIn(plan: Plan): { readonly answers: readonly CommandRecord[]; readonly told: readonly string[] } {
  const simulation = new Simulation(plan)
  const answers: CommandRecord[] = []
  const told: string[] = []
  simulation.history.listen({
    commandAnswered: (command) => answers.push(command),
    watched: ({ entries }) => told.push(...entries.map(({ kind, key }) => `${kind} ${key}`)),
  })
  for (const untilMs of simulation.course()) simulation.world.run(untilMs)
  return { answers, told }
}

export const put = (atMs: number, key: string): Step => ({
  kind: 'put',
  atMs,
  client: 'c1',
  key,
  value: `${key} at ${atMs}`,
})
export const ahead: Step = {
  kind: 'clockJump',
  isBelieved: true,
  atMs: 2_000,
  forMs: 1_000,
  node: 'n1',
  offMs: 3 * DAY_MS,
}
export const reset: Step = { kind: 'resetClock', atMs: 4_000, forMs: 0, node: 'n1' }
