/** A workload uses one feature during a rolling upgrade, from clients of both versions at every node. */

import type { Client } from '../../../src/client/index.ts'
import { messageOf } from '../../support/part.ts'
import type { Build } from '../release.ts'

/** Whoever repeats the calls of a workload. */
export interface Actor {
  /** For reports, such as `current@n2`. */
  readonly name: string
  /** The longest pause between two steps, for a cluster that needs a lighter load than the default. */
  readonly pauseMsMax?: number
  /** While its machine is switched off, it makes no calls, and no check waits for it. */
  readonly isSwitchedOff?: () => boolean
}

export function switchedOn<A extends Actor>(actors: readonly A[]): readonly A[] {
  return actors.filter((actor) => !actor.isSwitchedOff?.())
}

/** A client that stays at one node. Callers of both versions at all nodes cover every pair of versions. */
export interface Caller extends Actor {
  readonly build: Build
  readonly client: Client
}

export interface Workload extends AsyncDisposable {
  readonly name: string
  /**
   * Resolves when the feature has worked for every caller, with the nodes that run now. Without this check, a cluster
   * that refused all calls would break no rule.
   */
  exercise(): Promise<void>
  /** Stops the calls, and returns a summary. Throws if a guarantee was broken. */
  judge(): Promise<string>
}

/** The longest wait for anything that must happen. A healthy cluster needs a few seconds at most. */
export const PATIENCE_MS = 30_000

/** Adds the workload and the stage of the proof to the error of a check. */
export async function labelled<T>({ name }: Workload, when: string, check: Promise<T>): Promise<T> {
  try {
    return await check
  } catch (error) {
    throw new Error(`${name}, ${when}: ${messageOf(error)}`, { cause: error })
  }
}
