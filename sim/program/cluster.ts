/** The types of the cluster that a user's program receives. `program.ts` implements them. */

import type { TemporalDuration } from '../../src/client/calls/durations.ts'
import type { Client, ConnectOptions } from '../../src/client/client.ts'
import type { Rng } from '../../src/core/model/rng.ts'
import type { SleepOptions, TestCluster } from '../../src/local/test-cluster.ts'

/**
 * A simulated cluster, as your program sees it. All times are simulated. Calls with an unknown node name throw
 * `ERR_INVALID_ARGUMENT`.
 *
 * Faults begin and end immediately. With `likeLocal`, you can also await their effect: `heal`, `start`, `resume` and
 * the function that ends a partition wait until the running nodes serve and have their links again, for at most 30
 * seconds, and then up to 10 seconds until the voters vote again. `crash` and `stop` wait until the node's clients have
 * seen their connections close, for at most 5 seconds.
 */
export interface Cluster extends Pick<TestCluster, 'stop' | 'converged'> {
  readonly seed: number
  /** The current nodes, oldest first. `addNode`, `stopNode` and `killNode` change them. */
  readonly nodes: readonly string[]
  /**
   * Connects a real client. It tries the given nodes in order, by default all of them. Unless `discover` is false, it
   * also fails over to the other members. `partition` only separates nodes from each other, so the client keeps its
   * connection, and can still reach all given nodes. It cannot reach a discovered node beyond the partition while it is
   * connected. It uses the cluster's `secret`, unless you give it a `token` or a `secret`.
   */
  connect<V = unknown>(nodes?: string | readonly string[], options?: ConnectOptions<V>): Client<V>
  /** Resolves after `ms` simulated milliseconds. Unlike a timer, it also ends in a process that has crashed or is paused. */
  sleep(ms: number | TemporalDuration, options?: SleepOptions): Promise<void>
  /** The true time, Unix ms. Inside the workload, `Date.now` returns the same. */
  now(): number
  /** Returns random numbers 0 ≤ x < 1 that depend only on the seed, however often a library calls `Math.random`. */
  readonly random: Rng
  /**
   * Partitions the cluster into these groups; a node in no group is isolated. Returns a function that ends this
   * partition.
   *
   * A connected client cannot dial a discovered node across the partition, although a real client might reach it. So
   * its agreed calls fail in a minority. It can still reach all nodes that were passed to `connect`.
   */
  partition(...parts: (readonly string[])[]): () => void
  /** Stalls all frames from one node to another. Returns a function that delivers them together and ends the stall. */
  hold(from: string, to: string): () => void
  /** Cuts a client off from all nodes, like a device that is offline. Returns a function that restores its network. */
  disconnect(client: Pick<Client, 'status'>): () => void
  /** Ends all partitions, holds and disconnections that the program made. */
  heal(): void
  /**
   * Kills the process of a node; its disk stays. The node is down until you call `start`, or until the program ends.
   *
   * This call, `start`, `pause` and `resume` also accept the name of a process of `runProcess`. That stays down or paused
   * until you call `start` or `resume`. They have no effect on a process that has ended.
   */
  crash(node: string): void
  /** Starts a node that is down. */
  start(node: string): void
  /** Pauses the process of a node until you call `resume`, or until the program ends. */
  pause(node: string): void
  /** Resumes a paused node; its process continues where it stopped. */
  resume(node: string): void
  /** Adds a line to the trace and the report, for example about an effect on the outside world. */
  say(text: string): void
}

/** Another name for `Cluster`. */
export type SimulatedCluster = Cluster

/** What `runProcess` passes to `main`. Its clients and sleeps belong to the process, as its timers do, and stop when it crashes or is paused. */
export interface SimulatedProcess extends Pick<Cluster, 'connect' | 'sleep' | 'now' | 'random'> {}
