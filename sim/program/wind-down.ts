/**
 * The time between a user's program and the final checks, whose deadlines assume a cluster at rest. A program may leave
 * behind nodes that are just starting, minutes of data for a slow line, and clients that still hold leases or write.
 */

import { agree, type Simulation } from '../run/simulation.ts'
import type { Program } from './program.ts'
import { areLinked } from './readiness.ts'

const POLL_MS = 100
/** Work that the program has not awaited may never end. */
const BACKGROUND_MS_MAX = 30_000
const SETTLE_MS_MAX = 30_000
/** A line that is still saturated after this time fails the final checks. */
const DRAIN_MS_MAX = 3_600_000
/** Nodes notice within this time that a line is free again. */
const AFTER_SATURATION_MS = 30_000

/** Yields the time up to which the world may run next. */
export function* windDown(simulation: Simulation, program: Program): Generator<number, void> {
  const { world, network, nodes } = simulation
  const abandonMs = world.nowMs + BACKGROUND_MS_MAX
  while (program.hasBackgroundWork && world.nowMs < abandonMs) yield world.nowMs + POLL_MS

  const beganMs = world.nowMs
  let busyUntilMs = beganMs
  function* waitWhile(isPending: () => boolean, withinMs: number): Generator<number, void> {
    const untilMs = world.nowMs + withinMs
    while (isPending() && world.nowMs < untilMs) {
      if (network.isSaturated) busyUntilMs = world.nowMs + AFTER_SATURATION_MS
      if (!agree(nodes)) simulation.agreedAfterMs = world.nowMs + POLL_MS - beganMs
      yield world.nowMs + POLL_MS
    }
  }

  // Watches and mirrors still receive the last writes.
  yield* waitWhile(() => !agree(nodes) || !areLinked(simulation), SETTLE_MS_MAX)
  yield world.nowMs + POLL_MS
  program.exit()
  yield* waitWhile(() => network.isSaturated || world.nowMs < busyUntilMs, DRAIN_MS_MAX)
  // These states excuse the cluster from checks, so they must be more than the effect of a recent start.
  yield* waitWhile(() => simulation.hasProgramWipedQuorum || simulation.hasProgramStrandedNode, SETTLE_MS_MAX)
}
