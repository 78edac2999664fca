/** The call with which a program runs a part of itself as a simulated process. */

import type { Cluster, SimulatedProcess } from './cluster.ts'
import { programOf } from './program.ts'

/**
 * Runs `main` as a process that can crash and be paused: by the faults `processCrash` and `processPause`, and by the
 * cluster's `crash` and `pause`. Settles as the first run of `main` that ends by itself does. The process then closes its
 * clients, and the calls, timers and iterators that it has not awaited never continue.
 *
 * A crash cuts the connections of the process without a goodbye. None of its calls, timers, iterators or callbacks
 * continues, so no `finally` runs. When the fault ends, or at `cluster.start(name)`, `main` starts again from the
 * beginning. Variables outside `main` survive, and stand for the outside world.
 *
 * A pause holds the timers and connections of the process, so its leases are not renewed. Its clocks keep running.
 *
 * `main` must connect through its argument. Nothing stops it from continuing after a promise from outside, such as that of `cluster.sleep`.
 *
 * Rejects with `ERR_INVALID_ARGUMENT` if a node, or a process that has not ended, has this name.
 *
 * @param name - 1 to 64 characters.
 */
export async function runProcess<Result>(
  cluster: Cluster,
  name: string,
  main: (process: SimulatedProcess) => Result | PromiseLike<Result>,
): Promise<Result> {
  return await programOf(cluster).processes.run(name, main)
}
