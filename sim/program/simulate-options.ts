/** The options of `simulate`: their checks, and the plan that they describe. */

import { readSecrets } from '../../src/access/secret.ts'
import { type TemporalDuration, wholeMs } from '../../src/client/calls/durations.ts'
import { HearsayError } from '../../src/core/errors.ts'
import type { FsyncMode } from '../../src/storage/log/log-options.ts'
import { type Fault, familyOf, isFaultKind, PROCESS_KINDS, SWARM_KINDS } from '../faults/index.ts'
import { NODES_MAX, OPS_MAX, SECONDS_MAX } from '../limits.ts'
import type { Site } from '../network/sites.ts'
import { isOperation, type Plan } from '../plan/plan.ts'
import { checkPlan } from '../plan/plan-text.ts'
import { drawPlan } from '../plan/swarm.ts'
import type { Cluster } from './cluster.ts'

/** The cluster, its faults, and your program. */
export interface SimulateOptions {
  /** An integer, 0 to 2^32 − 1, that decides everything the other options leave open. Default 1. */
  readonly seed?: number
  /** Number of nodes, 1 to 500. Their names are `n1`, `n2`, … Default 3. */
  readonly nodes?: number
  /**
   * Simulated seconds with faults, up to 259,200 (three days). Default 30. The run lasts until the program ends, but at most ten
   * simulated minutes longer. A program that sleeps for an hour needs `seconds: 3_600`.
   */
  readonly seconds?: number
  /**
   * The kinds of faults that the seed may enable, as `hearsay sim list` prints them; `'all'` for those of a default
   * run, and those of processes; or a list of faults with their times. Default: no faults.
   */
  readonly faults?: 'all' | readonly string[] | readonly Fault[]
  /**
   * Random faults begin during the calls of your program, so that they meet even a short one. Each seed has up to three
   * of the named kinds. Calls can then fail, so retry them as your application does. To find the calls, the
   * program first runs without these faults, so it must create its state inside `workload`. If false, faults are spread
   * over `seconds`, and many seeds have none. Default false.
   */
  readonly aimFaults?: boolean
  /** Operations per simulated second of additional clients, on the keys `k0` … `k59`. Default 0. */
  readonly background?: number
  /** When nodes sync their disks. Default `always`. */
  readonly fsync?: FsyncMode
  /** The nodes have no data folders, so each process starts empty. Default false. */
  readonly isDiskless?: boolean
  /**
   * Groups of nodes with a line of their own, which may be slow or behind NAT. `n1` must stay reachable, and the seeds are
   * those of the first three nodes that are. Default: all nodes reach each other.
   */
  readonly sites?: readonly Site[]
  /**
   * The cluster begins like one of `hearsay/local`: its clocks agree, and the program starts when the nodes are linked
   * and have automatic voters. If false, the program starts as soon as the nodes serve, there are no voters yet, and
   * clocks may be off by up to 3 seconds. Default false.
   */
  readonly likeLocal?: boolean
  /**
   * The secret of the cluster, which `hearsay secret` generates. Nodes then refuse clients that have neither the secret nor
   * a token. The clients of `connect` use it too. Default: none.
   */
  readonly secret?: string | undefined
  /** The key prefixes whose puts and deletes the nodes record in their history. Default: none. */
  readonly historyPrefixes?: readonly string[]
  /** How long the history keeps a change, in ms, at least 1,000. Default: seven days. */
  readonly historyKeepMs?: number | TemporalDuration
  /**
   * For a program that needs real I/O. Its timers, clocks and random numbers stay real, and the cluster runs no faster than
   * real time, except during `sleep` and the cluster's other waits. The runs of a seed then differ. Default false.
   */
  readonly realTime?: boolean
  /** Your program. If it rejects, or one of its timers throws, the run fails and ends. */
  workload(cluster: Cluster): Promise<void>
}

const HUB_SEEDS = 3
/** The range of `historyKeepMs` on real nodes. */
const KEEP_MS_MIN = 1_000
const KEEP_MS_MAX = 2 ** 40

const OPTIONS: ReadonlySet<string> = new Set([
  'seed',
  'nodes',
  'seconds',
  'faults',
  'aimFaults',
  'background',
  'fsync',
  'isDiskless',
  'sites',
  'likeLocal',
  'secret',
  'historyPrefixes',
  'historyKeepMs',
  'realTime',
  'workload',
] satisfies (keyof SimulateOptions)[])

/** The faults that the options ask for. */
export interface FaultRequest {
  /** The kinds of random faults. */
  readonly kinds: readonly string[]
  /** Whether the kinds are `'all'`, so that a program need not have a use for each. */
  readonly isAll: boolean
  readonly listed: readonly Fault[]
  readonly isAimed: boolean
}

/** The plan has no aimed faults yet. Throws `ERR_INVALID_ARGUMENT`. */
export function readOptions(options: SimulateOptions): { readonly plan: Plan; readonly request: FaultRequest } {
  if (typeof options !== 'object' || options === null) throw wrong('simulate needs an object with options')
  const unknown = Object.keys(options).filter((name) => !OPTIONS.has(name))
  if (unknown.length > 0) throw wrong(`unknown option ${unknown.join(', ')}; known options: ${[...OPTIONS].join(', ')}`)
  if (typeof options.workload !== 'function') throw wrong('workload must be a function')
  if (typeof (options.likeLocal ?? false) !== 'boolean') throw wrong('likeLocal must be true or false')
  if (typeof (options.realTime ?? false) !== 'boolean') throw wrong('realTime must be true or false')
  if (typeof (options.secret ?? '') !== 'string' || options.secret === null) throw wrong('secret must be a string')
  if (options.secret !== undefined) readSecrets(options.secret, 'secret')
  const request = requestOf(options)
  return { plan: planOf(options, request), request }
}

/** The call that repeats a run, wherever `workload` is the user's program. */
export function replayCall(seed: number, options: SimulateOptions): string {
  const values: Readonly<Record<string, unknown>> = { ...options, seed, workload: undefined }
  const given = [...OPTIONS].filter((name) => values[name] !== undefined)
  // Reports are passed around, so they must not contain the secret.
  const textOf = (name: string): string => (name === 'secret' ? name : `${name}: ${JSON.stringify(values[name])}`)
  return `simulate({ ${given.map(textOf).join(', ')}, workload })`
}

function requestOf({ faults = [], aimFaults, fsync }: SimulateOptions): FaultRequest {
  const isAimed = aimFaults ?? false
  if (typeof isAimed !== 'boolean') throw wrong('aimFaults must be true or false')
  // With `fsync: 'never'` no data is guaranteed to survive a power loss.
  const isTooHarsh = (kind: string): boolean => kind === 'powerLoss' && fsync === 'never'
  const isWorthAiming = (kind: string): boolean => familyOf(kind).isOrder !== true && !isTooHarsh(kind)
  const all = [...SWARM_KINDS, ...PROCESS_KINDS]
  if (faults === 'all') return { kinds: isAimed ? all.filter(isWorthAiming) : all, isAll: true, listed: [], isAimed }
  if (!Array.isArray(faults)) throw wrong("faults must be 'all' or an array")
  const given: readonly (string | Fault)[] = faults
  const kinds = given.filter((fault) => typeof fault === 'string')
  const strange = kinds.filter((kind) => !isFaultKind(kind))
  if (strange.length > 0) throw wrong(`unknown fault ${strange.join(', ')}; \`hearsay sim list\` prints all faults`)
  if (isAimed && kinds.length === 0)
    throw wrong("aimFaults needs kinds of faults, as in faults: ['partition', 'crash']")
  if (isAimed && kinds.some(isTooHarsh)) throw wrong("no data survives the fault powerLoss with fsync: 'never'")
  return { kinds, isAll: false, listed: given.filter((fault) => typeof fault !== 'string'), isAimed }
}

function planOf(options: SimulateOptions, { kinds, listed, isAimed }: FaultRequest): Plan {
  const { seed = 1, nodes = 3, seconds = 30, background = 0, fsync = 'always' } = options
  if (!Number.isInteger(nodes) || nodes < 1 || nodes > NODES_MAX) throw wrong(`nodes must be 1 to ${NODES_MAX}`)
  if (!(seconds >= 0 && seconds <= SECONDS_MAX)) throw wrong(`seconds must be 0 to ${SECONDS_MAX}`)
  if (!(background >= 0 && background <= OPS_MAX)) throw wrong(`background must be 0 to ${OPS_MAX} operations a second`)
  // The faults of a process are drawn when it starts.
  const faults = isAimed ? [] : kinds.filter((kind) => !PROCESS_KINDS.includes(kind))
  const drawn = drawPlan({ seed, nodes, seconds, opsPerSecond: Math.max(background, 1), faults })
  const disks = options.isDiskless === undefined ? { fsync } : { fsync, isDiskless: options.isDiskless }
  const places = options.sites === undefined ? {} : { sites: options.sites, seedCount: Math.min(nodes, HUB_SEEDS) }
  // A program may partition the cluster at any time, so no subset of the nodes can be required to converge early.
  const plan = checkPlan({ ...drawn, ...disks, ...places, core: { nodes: [], links: [] }, steps: listed }, 'faults')
  const steps = drawn.steps.filter((step) => background > 0 || !isOperation(step))
  const clocks = options.likeLocal ? { clocksMs: [] } : {}
  return {
    ...plan,
    ...clocks,
    ...historyOf(options),
    clients: background > 0 ? plan.clients : 0,
    steps: [...steps, ...plan.steps].sort((a, b) => a.atMs - b.atMs),
  }
}

function historyOf({ historyPrefixes: prefixes, historyKeepMs }: SimulateOptions): Pick<Plan, 'history'> {
  const keepMs = wholeMs(historyKeepMs)
  if (prefixes === undefined && keepMs === undefined) return {}
  const isList = Array.isArray(prefixes) && prefixes.every((prefix) => typeof prefix === 'string')
  if (!isList) throw wrong("a history needs historyPrefixes, as in historyPrefixes: ['orders/']")
  if (keepMs === undefined) return { history: { prefixes } }
  const isInRange = Number.isInteger(keepMs) && keepMs >= KEEP_MS_MIN && keepMs <= KEEP_MS_MAX
  if (!isInRange) throw wrong(`historyKeepMs must be an integer, ${KEEP_MS_MIN} to ${KEEP_MS_MAX}`)
  return { history: { prefixes, keepMs } }
}

function wrong(text: string): HearsayError {
  return new HearsayError('ERR_INVALID_ARGUMENT', text)
}
