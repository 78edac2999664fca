/**
 * What a local cluster and a simulated one share: their type, the checks of their arguments, and their errors. A story
 * that uses only this type runs unchanged on both.
 */

import { type TemporalDuration, wholeMs } from '../client/calls/durations.ts'
import type { Flexible } from '../client/calls/flexible.ts'
import { warnOnce } from '../client/calls/warnings.ts'
import type { Client, ConnectOptions } from '../client/client.ts'
import { HearsayError, invalidArgument } from '../core/errors.ts'
import { duration, listWords } from '../diagnosis/words.ts'

const CONVERGED_TIMEOUT_MS = 30_000
const TIMEOUT_MS_MAX = 2 ** 31 - 1

/** The options of `converged`. */
export interface ConvergedOptions {
  /** How long to wait, in ms. Default 30,000. */
  readonly timeout?: number | undefined
}

/**
 * The calls that `startCluster` of `hearsay/local` and the workloads of `hearsay/sim` have in common. Await every call
 * except `connect`: real processes need time where the simulator needs none. Calls with an unknown node name fail with
 * `ERR_INVALID_ARGUMENT`.
 */
export interface TestCluster {
  /** The names of the nodes: `n1`, `n2`, … */
  readonly nodes: readonly string[]
  /**
   * Connects a client to the first of the given nodes that answers, by default of all nodes. Unless `discover` is false,
   * it also fails over to the other members. A partition never separates it from the given nodes, but while it is
   * connected, it cannot reach a discovered node on another side. So its agreed calls fail in a minority.
   */
  connect<V = unknown>(nodes?: string | readonly string[], options?: Flexible<ConnectOptions<V>>): Client<V>
  /**
   * Cuts the links between these groups of nodes, in addition to earlier partitions. A node in no group is isolated.
   * The result is a function that ends only this partition.
   */
  partition(...groups: (readonly string[])[]): (() => void) | Promise<() => Promise<void>>
  /** Ends all partitions. */
  heal(): void | Promise<void>
  /** Kills the process of a node. Its disk stays, and it is down until you call `start`. */
  crash(node: string): void | Promise<void>
  /** Shuts a node down cleanly. Its disk stays, and it is down until you call `start`. */
  stop(node: string): Promise<void>
  /** Starts a node that is down. */
  start(node: string): void | Promise<void>
  /** Freezes the process of a node until you call `resume`. Its connections stay open. */
  pause(node: string): void | Promise<void>
  /** Lets a paused node continue. */
  resume(node: string): void | Promise<void>
  /** Resolves after `ms` milliseconds of the cluster's time. */
  sleep(ms: number | TemporalDuration, options?: SleepOptions): Promise<void>
  /**
   * Waits until all running nodes have the same data on disk. Nodes that are down or paused do not count, but
   * members that you have added to a local cluster do. Rejects with an `ERR_TIMEOUT` that says which nodes differ.
   */
  converged(options?: Flexible<ConvergedOptions>): Promise<void>
}

/** The data of a running node. `fingerprint` is `undefined` while the node does not serve. */
export interface NodeContents {
  readonly name: string
  readonly fingerprint: string | undefined
  /** Whether a crash could still lose a part of it. */
  readonly isSaving: boolean
}

export function unknownNode(name: unknown, names: readonly string[]): HearsayError {
  const quoted = JSON.stringify(name)
  if (typeof name !== 'string') return invalidArgument(`expected the name of one node, such as 'n1', not ${quoted}`)
  const isOneWord = /^\S+$/.test(name)
  return invalidArgument(`unknown node ${isOneWord ? name : quoted}; known nodes: ${names.join(', ')}`)
}

/** `crash('n1', 'n2')` or `pause('n1', 500)` would silently test another fault than the intended one. */
export function warnOfExtra(call: string, extra: unknown): void {
  if (extra !== undefined) warnOnce(`${call} takes only the name of one node, and ignores further arguments`)
}

/** `start` does not end a pause, and a node that is down has no process to pause or resume. */
export function warnOfNoEffect(call: string, name: string, state: 'paused' | 'down'): void {
  warnOnce(`${name} is ${state}, so ${call} has no effect: call ${state === 'paused' ? 'resume' : 'start'}`)
}

/**
 * `partition(['n3'])` reads as if the other nodes stayed together, as they do after `hearsay local partition n3`, and
 * `partition(['n1', 'n2', 'n3'])` as if it separated those nodes.
 */
export function warnOfSingleGroup(groups: readonly (readonly string[])[], names: readonly string[]): void {
  const others = names.filter((name) => !groups.flat().includes(name))
  const sideCount = groups.filter((group) => group.length > 0).length + others.length
  if (sideCount < 2)
    warnOnce("this partition cuts no link: pass a group for each side, as in partition(['n1', 'n2'], ['n3'])")
  const splitsOthers = groups.length === 1 && others.length > 1
  if (splitsOthers)
    warnOnce(`partition with one group also separates ${listWords(others)} from each other: pass a group for each side`)
}

/** The first node that the arguments of `partition` name twice. */
export function repeatedNode(groups: readonly (readonly string[])[]): string | undefined {
  return groups.flat().find((name, index, named) => named.indexOf(name) !== index)
}

/** Checks the arguments of `partition`. Throws `ERR_INVALID_ARGUMENT`. */
export function checkGroups(groups: readonly (readonly string[])[], names: readonly string[]): void {
  const isGroup = (group: unknown): boolean => Array.isArray(group) && !group.some(Array.isArray)
  if (!groups.every(isGroup))
    throw invalidArgument("partition takes one array of names for each side, as in partition(['n1', 'n2'], ['n3'])")
  for (const name of groups.flat()) if (!names.includes(name)) throw unknownNode(name, names)
}

/** Checks the argument of `converged`, and returns its timeout in ms. Throws `ERR_INVALID_ARGUMENT`. */
export function convergedTimeoutOf(options: Flexible<ConvergedOptions> = {}): number {
  const isObject = typeof options === 'object' && options !== null
  if (!isObject || Object.keys(options).some((name) => name !== 'timeout'))
    throw invalidArgument('converged has only the option timeout, as in converged({ timeout: 5_000 })')
  const { timeout = CONVERGED_TIMEOUT_MS } = options
  const timeoutMs = wholeMs(timeout)
  checkMs('timeout', timeoutMs)
  return timeoutMs
}

/** Throws `ERR_INVALID_ARGUMENT`. */
export function checkMs(name: string, ms: unknown): void {
  const isValid = typeof ms === 'number' && ms >= 0 && ms <= TIMEOUT_MS_MAX
  if (!isValid) throw invalidArgument(`${name} must be a number of ms from 0 to ${TIMEOUT_MS_MAX}, not ${String(ms)}`)
}

export function haveSameContents(nodes: readonly NodeContents[]): boolean {
  return nodes.every(({ fingerprint }) => fingerprint !== undefined && fingerprint === nodes[0]?.fingerprint)
}

export function haveConverged(nodes: readonly NodeContents[]): boolean {
  return haveSameContents(nodes) && !nodes.some(({ isSaving }) => isSaving)
}

/** The error of `converged`, for the running nodes. */
export function notConverged(nodes: readonly NodeContents[], timeoutMs: number, isPartitioned: boolean): HearsayError {
  const namesWith = (fingerprint: string | undefined): string[] =>
    nodes.filter((node) => node.fingerprint === fingerprint).map(({ name }) => name)
  const groups = [...new Set(nodes.flatMap(({ fingerprint }) => fingerprint ?? []))].map(namesWith)
  const silent = namesWith(undefined)
  const reasons: string[] = []
  if (groups.length > 1) reasons.push(`the data differs between ${groups.map((names) => names.join(',')).join(' | ')}`)
  if (silent.length > 0) reasons.push(`${listWords(silent)} did not answer`)
  const saving = nodes.filter(({ isSaving }) => isSaving).map(({ name }) => name)
  if (reasons.length === 0) reasons.push(`the data is equal, but not yet on the disk of ${listWords(saving)}`)
  else if (isPartitioned) reasons.push('a partition is still in effect, so heal it first')
  return new HearsayError('ERR_TIMEOUT', `the nodes did not converge in ${duration(timeoutMs)}: ${reasons.join('; ')}`)
}

/** Options of `sleep`. */
export interface SleepOptions {
  /** Ends the sleep early. It then rejects with the reason of the signal. */
  readonly signal?: AbortSignal | undefined
}

/** `setTimer` returns a function that cancels it. `proceed` may hold back the rejection, as in a paused process. */
export function sleepUnlessAborted(
  options: SleepOptions | undefined,
  setTimer: (wake: () => void) => () => void,
  proceed: (reject: () => void) => void = (reject) => reject(),
): Promise<void> {
  return new Promise((resolve, reject) => {
    const signal = options?.signal
    const isSignal = signal === undefined || typeof signal?.addEventListener === 'function'
    if (!isSignal) throw new HearsayError('ERR_INVALID_ARGUMENT', 'signal must be an AbortSignal')
    const fail = (): void => proceed(() => reject(signal?.reason))
    if (signal?.aborted) return fail()
    const abort = (): void => {
      cancel()
      fail()
    }
    const cancel = setTimer(() => {
      signal?.removeEventListener('abort', abort)
      resolve()
    })
    signal?.addEventListener('abort', abort, { once: true })
  })
}
