/**
 * One node of a local cluster: its process, and a client that talks only to it. It knows the state of the node and why
 * it is down. Changes of that state run in the order of their calls, and resolve when they have taken effect. A node that
 * ends by itself stays down until it is started again.
 */

import type { ChildProcess } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import type { Client } from '../client/client.ts'
import { closeAtOnce } from '../client/client-parts.ts'
import { bytes } from '../client/codecs/codec.ts'
import { HearsayError } from '../core/errors.ts'
import type { MemberReport, StatusReport } from '../core/protocol/report.ts'
import { duration } from '../diagnosis/words.ts'
import { removeFile } from '../platform/busy-files.ts'
import { afterRealTime } from '../platform/real-timers.ts'
import { connectToNode } from './cluster-client.ts'
import type { LaunchSettings, NodeOrder } from './launch-settings.ts'
import { failureIn, logBytesOf } from './node-log.ts'
import type { Place } from './place.ts'
import { askToStop, spawnNode, whenEnded } from './spawn-node.ts'

/** A node that has not started or stopped by then is killed. */
const START_WAIT_MS = 120_000
const STOP_WAIT_MS = 30_000
/** The same when its cluster closes, where a hand-over to other nodes is pointless. */
const CLOSE_WAIT_MS = 5_000
const CLEAN_EXIT = 'exit code 0'
/** Why a node is down that has exited cleanly without a call of its cluster, as after `leave`. */
export const ENDED_NORMALLY = 'ended normally'

type NodeState =
  | { readonly kind: 'starting' | 'up' | 'paused'; readonly pid: number }
  /** `failure` is set if the node has ended without a request. */
  | { readonly kind: 'down'; readonly why: string; readonly failure?: HearsayError }

interface Run {
  readonly child: ChildProcess
  /** Resolves with a description of the exit, when the node counts as down. */
  readonly ended: Promise<string>
  /** The size of the log file before this run. */
  readonly logOffset: number
  phase: 'starting' | 'up' | 'paused'
  /** Opened at its first use. */
  client?: Client<Uint8Array>
  /** Set before a signal is sent. An exit without it is unexpected. */
  ending?: 'killed' | 'stopped'
  /** The names that this process refuses. */
  refused: readonly string[]
  cancelResume?: () => void
}

export interface NodeOwner {
  /** The settings for a process that starts now. */
  launchSettings(): LaunchSettings & { readonly refused: readonly string[] }
  /** The node has ended without a request. */
  onDeath(why: string): void
}

export class LocalNode {
  readonly place: Place
  readonly #owner: NodeOwner
  #run: Run | undefined
  #down: NodeState & { readonly kind: 'down' } = { kind: 'down', why: 'not started' }
  #changes: Promise<unknown> = Promise.resolve()
  #isClosed = false

  constructor(place: Place, owner: NodeOwner) {
    this.place = place
    this.#owner = owner
  }

  get name(): string {
    return this.place.name
  }

  get state(): NodeState {
    const run = this.#run
    return run?.child.pid === undefined ? this.#down : { kind: run.phase, pid: run.child.pid }
  }

  /** Resolves when all changes so far have ended. */
  get changes(): Promise<unknown> {
    return this.#changes
  }

  /** A client for this node only. `undefined` while the node is down. */
  get client(): Client<Uint8Array> | undefined {
    const run = this.#run
    if (run === undefined) return undefined
    run.client ??= connectToNode(this.place, { codec: bytes })
    return run.client
  }

  /** `undefined` if the node is not up, or too slow to answer. */
  report(timeout: number): Promise<StatusReport | undefined> {
    return this.#ask(({ admin }) => admin.status({ timeout }))
  }

  members(timeout: number): Promise<readonly MemberReport[] | undefined> {
    return this.#ask(({ admin }) => admin.members({ timeout }))
  }

  /** Resolves when the node serves on all its ports. Rejects with the node's own error if it cannot start. */
  start(): Promise<void> {
    return this.#change(async () => {
      if (this.#run !== undefined) return
      const run = this.#launch()
      const outcome = await outcomeOfStart(run)
      if (outcome === 'serving') {
        run.phase = 'up'
        return
      }
      await this.#kill()
      const { code, reason } = failureIn(this.place.logFile, run.logOffset)
      const how = outcome === 'late' ? `within ${duration(START_WAIT_MS)}` : `(${await run.ended})`
      throw new HearsayError(code, `${this.name} did not start ${how}: ${reason || 'its log is empty'}`)
    })
  }

  crash(): Promise<void> {
    return this.#change(() => this.#kill())
  }

  /** Resolves with whether the shutdown was clean. The node is down in any case. */
  stop(): Promise<boolean> {
    return this.#change(() => this.#stop(STOP_WAIT_MS))
  }

  /** Pauses the process until `resume`, or for `ms`. Resolves with false if the node is down. */
  pause(ms?: number): Promise<boolean> {
    return this.#change(async () => {
      const run = this.#run
      if (run === undefined) return false
      run.cancelResume?.()
      // If the node is too slow to learn of a partition now, the next change of partitions repeats the request.
      if (ms !== undefined) run.cancelResume = afterRealTime(ms, () => void this.resume().catch(() => undefined))
      if (run.phase === 'paused') return true
      writeFileSync(this.#pauseFile, '')
      run.phase = 'paused'
      run.child.send({ kind: 'pause', file: this.#pauseFile } satisfies NodeOrder)
      await Promise.race([new Promise((resolve) => run.child.once('message', resolve)), run.ended])
      return true
    })
  }

  resume(): Promise<void> {
    return this.#change(async () => {
      if (this.#run?.phase !== 'paused') return
      this.#endPause(this.#run)
      await this.#sendRefusals()
      await this.report(STOP_WAIT_MS)
    })
  }

  /** Tells the node of the current partition. One that is down or paused learns it when it returns. */
  applyPartition(): Promise<void> {
    return this.#change(() => this.#sendRefusals())
  }

  /** Ends the process without waiting for other changes, and refuses further ones. */
  async close(how: 'kill' | 'stop'): Promise<void> {
    this.#isClosed = true
    await (how === 'kill' ? this.#kill() : this.#stop(CLOSE_WAIT_MS))
    await this.#changes
  }

  get #pauseFile(): string {
    return `${this.place.dataDir}.paused`
  }

  #change<T>(apply: () => Promise<T>): Promise<T> {
    const result = this.#changes.then(() => (this.#isClosed ? Promise.reject(clusterClosed()) : apply()))
    this.#changes = Promise.allSettled([result])
    return result
  }

  async #ask<T>(request: (client: Client<Uint8Array>) => Promise<T>): Promise<T | undefined> {
    const client = this.state.kind === 'up' ? this.client : undefined
    // Callers report the node as silent, and its log has the reason.
    return client && request(client).catch(() => undefined)
  }

  #launch(): Run {
    const settings = this.#owner.launchSettings()
    const logOffset = logBytesOf(this.place.logFile)
    const child = spawnNode(this.place, settings)
    const ended = whenEnded(child).then((how) => {
      this.#noteEnd(run, how)
      return how
    })
    const run: Run = { child, ended, logOffset, phase: 'starting', refused: settings.refused }
    this.#run = run
    return run
  }

  async #sendRefusals(): Promise<void> {
    const run = this.#run
    const { refused } = this.#owner.launchSettings()
    if (run?.phase !== 'up' || refused.join() === run.refused.join()) return
    await this.client?.admin.fault(refused)
    run.refused = refused
  }

  async #kill(): Promise<void> {
    const run = this.#run
    if (run === undefined) return
    run.ending ??= 'killed'
    run.child.kill('SIGKILL')
    await run.ended
  }

  async #stop(waitMs: number): Promise<boolean> {
    const run = this.#run
    if (run === undefined) return true
    // A second signal would cut the shutdown short.
    if (run.ending === undefined) askToStop(run.child)
    run.ending ??= 'stopped'
    this.#endPause(run)
    const cancelKill = afterRealTime(waitMs, () => run.child.kill('SIGKILL'))
    const how = await run.ended
    cancelKill()
    return how === CLEAN_EXIT
  }

  #endPause(run: Run): void {
    run.cancelResume?.()
    if (run.phase !== 'paused') return
    removeFile(this.#pauseFile)
    run.phase = 'up'
  }

  #noteEnd(run: Run, how: string): void {
    this.#run = undefined
    this.#endPause(run)
    if (run.client !== undefined) void closeAtOnce(run.client)
    if (run.ending !== undefined) this.#down = { kind: 'down', why: `${run.ending} (${how})` }
    // The node ended by request, as after `leave`.
    else if (how === CLEAN_EXIT) this.#down = { kind: 'down', why: ENDED_NORMALLY }
    else {
      // A killed node logs no reason.
      const reason = how === 'SIGKILL' ? '' : failureIn(this.place.logFile, run.logOffset).reason
      const why = `ended unexpectedly (${how})${reason === '' ? '' : `: ${reason}`}`
      this.#down = { kind: 'down', why, failure: new HearsayError('ERR_UNREACHABLE', `${this.name} ${why}`) }
    }
    if (run.ending === undefined) this.#owner.onDeath(this.#down.why)
  }
}

export function clusterClosed(): HearsayError {
  return new HearsayError('ERR_CLOSED', 'the cluster is closed')
}

/** `hearsay serve` prints its address when it serves. Modules in `NODE_OPTIONS` may print other lines before. */
function outcomeOfStart({ child, ended }: Run): Promise<'serving' | 'ended' | 'late'> {
  return new Promise((resolve) => {
    const cancelTimeout = afterRealTime(START_WAIT_MS, () => resolve('late'))
    const finish = (outcome: 'serving' | 'ended'): void => {
      cancelTimeout()
      resolve(outcome)
    }
    child.stdout?.on('data', (text) => {
      if (/^node .* at ws:/m.test(String(text))) finish('serving')
    })
    void ended.then(() => finish('ended'))
  })
}
