/**
 * Checks the calls that every pod makes on its embedded node: a mirror, a subscription, agreed writes, reads with
 * `maxStaleness`, the orders, and a job that only one pod may run at a time.
 */

import { readFileSync, statSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Client } from '../../../../src/client/index.ts'
import { until } from '../../../support/until.ts'
import { PATIENCE_MS, type Workload } from '../../upgrade/workload.ts'
import { untilEqual } from '../waits.ts'
import type { Fleet } from './fleet.ts'

/** The manual advises this bound for a fleet. */
export const STALENESS_MS_MAX = 10_000
const KEY = 'settings/round'
/** Messages can be lost, so the check publishes another one after this time. */
const DELIVERY_MS = 500

interface Job {
  readonly atMs: number
  readonly token: number
  readonly pod: string
}

export class EmbeddedWorkload implements Workload {
  readonly name = 'embedded calls'
  readonly #fleet: Fleet
  readonly #client: Client
  #round = 0

  constructor(fleet: Fleet, client: Client) {
    this.#fleet = fleet
    this.#client = client
  }

  async exercise(): Promise<void> {
    const fleet = this.#fleet
    const round = ++this.#round
    await this.#client.put(KEY, round)
    await fleet.untilEach('mirrors a setting', round, ({ name, program }) => program.ask('mirrored', name, KEY))
    await fleet.untilEach('makes an agreed write', round, ({ name, program }) =>
      program.ask('writeAgreed', name, `agreed/${name}`, round),
    )
    await this.#untilAllReceive(round)
    await this.#checkOrders()
    const { size } = statSync(fleet.jobFile)
    await until('a leader runs the job', PATIENCE_MS, () => statSync(fleet.jobFile).size > size)
    this.#checkLeaders()
    // Everything above must also work while a killed pod is still a member.
    await fleet.untilForgotten()
    await fleet.untilEach('reads with maxStaleness', round, ({ name, program }) =>
      program.ask('readFresh', name, KEY, STALENESS_MS_MAX),
    )
  }

  async judge(): Promise<string> {
    await this.#checkOrders()
    const { length } = this.#fleet.orders
    await this.#fleet.untilEach('counts all orders', { keys: length, counter: length }, ({ name, program }) =>
      program.ask('orderCounts', name),
    )
    return `every pod counts exactly ${length} orders; ${this.#checkLeaders()} leaders, never two at a time`
  }

  async [Symbol.asyncDispose](): Promise<void> {}

  #untilAllReceive(round: number): Promise<void> {
    return this.#fleet.untilEach('receives a message', round, async ({ name, program }) => {
      const received = await program.ask('received', name)
      if (received === round) return received
      await this.#client.publish(KEY, round)
      await sleep(DELIVERY_MS)
      return received
    })
  }

  async #checkOrders(): Promise<void> {
    const acknowledged = [...this.#fleet.orders]
    await untilEqual('no acknowledged order is missing', [], async () => {
      const found = new Set(await this.#client.keys('orders/').toArray())
      return acknowledged.filter((key) => !found.has(key))
    })
    const counted = await this.#client.counter('ordered').get()
    const { ordersSent } = this.#fleet
    if (counted > ordersSent) throw new Error(`the counter is ${counted} after only ${ordersSent} orders`)
  }

  /** Returns the number of grants. */
  #checkLeaders(): number {
    const lines = readFileSync(this.#fleet.jobFile, 'utf8').split('\n').slice(0, -1)
    const jobs = lines.map((line): Job => JSON.parse(line)).sort((a, b) => a.atMs - b.atMs)
    for (const [at, job] of jobs.entries()) {
      const previous = jobs[at - 1] ?? job
      const isSameGrant = job.token === previous.token && job.pod === previous.pod
      const isLaterGrant = job.token > previous.token
      if (!isSameGrant && !isLaterGrant) throw new Error(`two leaders: ${JSON.stringify([previous, job])}`)
    }
    return new Set(jobs.map(({ token }) => token)).size
  }
}
