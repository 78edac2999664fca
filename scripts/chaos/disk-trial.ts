/** A data folder that the faults of a disk hit: starts nodes in it, writes to them, and counts what they lose. */

import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Rng } from '../../src/core/model/rng.ts'
import { startLanes } from '../support/lanes.ts'
import { say } from '../support/part.ts'
import type { Scope } from '../support/scope.ts'
import { contentsOf, ServedNode } from '../support/served-node.ts'
import { Counts } from './counts.ts'
import { Ledger } from './ledger.ts'

/** Pause of a lane after a refused write. */
const REFUSED_WAIT_MS = 20
/** Wrong keys that one check prints. */
const PRINTED_MAX = 5

interface LoadOptions {
  readonly lanes: number
  /** Number of keys of each lane. */
  readonly keys: number
  readonly valueBytes: number
  /** Share of deletes, 0 to 1. */
  readonly deletes: number
  readonly rng: Rng
}

export class DiskTrial {
  readonly ledger: Ledger
  faults = 0
  readonly #flags: readonly string[]

  /** The data folder lies in `disk`. `timeoutMs`: of each call. */
  constructor(disk: string, segmentBytesMax: number, timeoutMs: number) {
    this.ledger = new Ledger(timeoutMs)
    const place = ['--name', 'n1', '--cluster', 'chaos', '--listen', '127.0.0.1:0', '--data-dir', join(disk, 'node')]
    this.#flags = [...place, '--segment-bytes-max', String(segmentBytesMax)]
  }

  /** `threads`: size of libuv's thread pool. With 1 the file-system calls have a fixed order, so strace can count them. */
  start(scope: Scope, threads = 4): Promise<ServedNode> {
    const env = { UV_THREADPOOL_SIZE: String(threads), UV_USE_IO_URING: '0' }
    return ServedNode.start(scope, { flags: this.#flags, env })
  }

  /** Writes with several lanes until `stop`. Each lane has its own keys. */
  load({ client }: ServedNode, options: LoadOptions): { readonly outcomes: Counts; stop(): Promise<void> } {
    const { lanes, keys, valueBytes, deletes, rng } = options
    const outcomes = new Counts()
    const stop = startLanes(lanes, async (_, lane) => {
      const key = `lane${lane}/${Math.floor(rng() * keys)}`
      const outcome = await this.ledger.write(client, key, rng() < deletes ? undefined : valueBytes)
      outcomes.add(outcome)
      if (outcome !== 'ok') await sleep(REFUSED_WAIT_MS)
    })
    return { outcomes, stop }
  }

  /** Checks everything that the node shows, as `Ledger.judge` does. Returns a summary. */
  async judge({ client }: ServedNode, when: string, settle = true): Promise<string> {
    const found = await contentsOf(client)
    const faults = this.ledger.judge(found, settle)
    for (const fault of faults.slice(0, PRINTED_MAX)) say(`  FAILED ${when}: ${fault}`)
    this.faults += faults.length
    return `${when}: ${found.size} keys, ${this.ledger.acknowledged} acknowledged, ${faults.length} lost or wrong`
  }

  fail(why: string): void {
    this.faults++
    say(`  FAILED: ${why}`)
  }
}
