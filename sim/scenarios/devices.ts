/**
 * Devices write offline, reload at any moment, lose or copy their disks, and reconnect with fewer rights, while other
 * clients write online. In some seeds the nodes have faults too, and in others a single server is wiped and restored.
 */

import { Devices, type Servers } from '../devices/devices.ts'
import { Violation } from '../history/violation.ts'
import { isClient } from '../network/place.ts'
import { isOperation, type Plan, type Step } from '../plan/plan.ts'
import { drawPlan } from '../plan/swarm.ts'
import type { Program } from '../program/program.ts'
import { DEVICES_KEEP_CHANGES } from '../run/simulation.ts'
import type { StoryFamily } from './scenario.ts'

const NODES = 3
const SECONDS = 30
const FAULTS: readonly string[] = ['partition', 'crash', 'reset', 'pause', 'hold', 'loss']
const CLOCK_FAULTS: readonly string[] = ['skew', 'clockJump', 'drift', 'frozenClock']

export const devices: StoryFamily = {
  name: 'devices',
  text: 'Devices write offline and reload at any moment. Each change either reaches the cluster or is reported to the application.',
  draw(seed) {
    const faults = serversOf(seed) === 'faulty' ? FAULTS : []
    const nodes = serversOf(seed) === 'lone' ? 1 : NODES
    const plan = forDevices(drawPlan({ seed, nodes, seconds: SECONDS, opsPerSecond: 1, faults }))
    const steps = plan.steps.filter((step) => !isOperation(step))
    const regions = plan.delayMs.regions.map((names) => names.filter((name) => !isClient(name)))
    return { ...plan, delayMs: { ...plan.delayMs, regions }, clients: 0, core: { nodes: [], links: [] }, steps }
  },
  program: (cluster) => runDevices(cluster as Program, serversOf(cluster.seed), SECONDS * 1_000),
}

/** Runs the devices, and throws the first violation of I31. */
export async function runDevices(program: Program, servers: Servers, forMs: number): Promise<void> {
  const [finding] = await new Devices(program, servers).run(forMs)
  if (finding !== undefined) throw new Violation(DEVICES_KEEP_CHANGES, finding)
}

/** Devices derive the age of other writes from the nodes' clocks, so those clocks are correct in runs with devices. */
export function forDevices({ clocksMs: _, ...plan }: Plan): Plan {
  const steps = plan.steps.filter(({ kind }) => !CLOCK_FAULTS.includes(kind))
  return { ...plan, steps: steps.map(withRightBootClock) }
}

function withRightBootClock(step: Step): Step {
  if (step.kind !== 'crash' && step.kind !== 'powerLoss') return step
  const { bootClock: _, ...rest } = step
  return rest
}

function serversOf(seed: number): Servers {
  return seed % 2 === 1 ? 'calm' : seed % 4 === 0 ? 'lone' : 'faulty'
}
