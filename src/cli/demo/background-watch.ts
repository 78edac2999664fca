/**
 * Runs the verb `watch` beside the other commands of the tour, as a second terminal would. Its lines are collected, so
 * that they never interrupt the output of another verb.
 */

import { Writable } from 'node:stream'
import type { NodeGroup } from '../../local/node-group.ts'
import { until } from '../../platform/poll.ts'
import { runCommand } from '../command/run-command.ts'
import type { Verb } from '../command/verb.ts'
import type { StopSignal } from '../io/exit-codes.ts'
import type { Io } from '../io/io.ts'
import { Output } from '../io/output.ts'
import { toLine } from '../terminal/value-form.ts'
import { untilSpread } from './patience.ts'

/** The longest wait for a write to spread, and for the watch to report it. */
const CHANGE_WAIT_MS = 5_000

export interface WatchTarget {
  readonly key: string
  /** The name of the node on which the watch runs. */
  readonly node: string
}

export class BackgroundWatch {
  readonly target: WatchTarget
  /** The line that a user would type. */
  readonly command: string
  readonly #cluster: NodeGroup
  readonly #stopListeners = new Set<(signal: StopSignal) => void>()
  /** The output of the verb that `newLines` has not returned yet. */
  #unread = ''
  /** All output of the verb. */
  #printed = ''
  #isOver = false

  constructor(target: WatchTarget, cluster: NodeGroup, verbs: readonly Verb[], io: Io) {
    const words = ['watch', target.key, target.node]
    this.target = target
    this.command = words.join(' ')
    this.#cluster = cluster
    const stream = new Writable({
      write: (chunk: Buffer, _, done) => {
        this.#unread += chunk.toString()
        this.#printed += chunk.toString()
        done()
      },
    })
    const output = new Output(stream, false)
    const onStop: Io['onStop'] = (listener) => {
      // The tour may end while the verb is still connecting.
      if (this.#isOver) listener('SIGINT')
      this.#stopListeners.add(listener)
      return () => this.#stopListeners.delete(listener)
    }
    void runCommand(verbs, words, { ...io, stdout: output, stderr: output, onStop }).then(() => this.stop())
  }

  /** Waits until the watch has caught up with its side of the cluster, and returns what it has printed since last time. */
  async newLines(): Promise<readonly string[]> {
    const { key, node } = this.target
    await untilSpread(this.#cluster, CHANGE_WAIT_MS)
    const reading = this.#cluster.find(node)?.client?.get(key, { timeout: CHANGE_WAIT_MS })
    // If the node is unreachable, there is nothing to wait for.
    const value = await reading?.catch(() => undefined)
    if (value !== undefined) await until(CHANGE_WAIT_MS, async () => this.#isOver || this.#hasReported(value))
    const lines = this.#unread.split('\n')
    this.#unread = lines.pop() ?? ''
    return lines.map((line) => `[watch on ${node}] ${line.replaceAll('\t', ' ')}`)
  }

  stop(): void {
    this.#isOver = true
    for (const listener of this.#stopListeners) listener('SIGINT')
  }

  /** The tour never writes the same value twice, so an earlier line cannot match. */
  #hasReported(value: Uint8Array): boolean {
    return this.#printed.includes('ready') && this.#printed.includes(toLine('json', value))
  }
}
