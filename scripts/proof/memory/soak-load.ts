/**
 * The clients of the soak, one for each node, so that both sides of a partition get writes. Sessions make the garbage,
 * and never stop. Records and counters are checked, and stop for each check.
 */

import { setTimeout as sleep } from 'node:timers/promises'
import { seededRng } from '../../../sim/seeded-rng.ts'
import { type Client, connect, string } from '../../../src/client/index.ts'
import type { Rng } from '../../../src/core/model/rng.ts'
import { Counts } from '../../chaos/counts.ts'
import { storeErrorOf } from '../../chaos/ledger.ts'
import { startLanes } from '../../support/lanes.ts'
import { machineMs } from '../../support/machine-clock.ts'
import type { Scope } from '../../support/scope.ts'
import { contentsOf } from '../../support/served-node.ts'
import { until } from '../../support/until.ts'
import { Tally } from '../upgrade/tally.ts'
import { RECORD_PREFIX, RecordLedger } from './record-ledger.ts'

export const SESSION_BYTES = 4_000
const SESSION_VALUE = 's'.repeat(SESSION_BYTES)
const SESSION_TTL_MS = 5_000
const SESSIONS_PER_BATCH = 75
const SESSION_LANES = 8
/** Values that never change, 32 MB. Checkpoints, first syncs and reconciliations must handle them. */
const PAGES = 16_000
const PAGE_VALUE = 'p'.repeat(2_000)
const PAGES_PER_BATCH = 250
const COUNTERS = 10
/** Each lane writes one record and adds to one counter, and then rests. */
const CHECKED_LANES = 4
const CHECKED_REST_MS = 160
const CALL_MS = 10_000
const BARRIER_MS = 30_000
const DRAINED_MS_MAX = 120_000
/** A slow repair fails the soak at its end, and a stuck one after this time. */
const REPAIR_STUCK_MS = 600_000

export class SoakLoad {
  /** The nodes that get new calls. */
  readonly serving: Set<number>
  readonly outcomes: Counts = new Counts()
  readonly records: RecordLedger
  sessions = 0
  increments = 0
  /** How long the checks waited that found deleted values on some nodes only. */
  readonly repairsMs: number[] = []
  readonly #clients: readonly Client<string>[]
  /** The checks have their own connections, so that they do not queue behind the batches of the load. */
  readonly #readers: readonly Client<string>[]
  readonly #rng: Rng
  readonly #tallies = Array.from({ length: COUNTERS }, () => new Tally())
  #stopSessions = async (): Promise<void> => {}
  #stopChecked = async (): Promise<void> => {}

  constructor(scope: Scope, urls: readonly string[], seed: number) {
    const clientOf = (url: string): Client<string> =>
      scope.keep(connect(url, { codec: string, discover: false, timeout: CALL_MS }))
    this.#clients = urls.map(clientOf)
    this.#readers = urls.map(clientOf)
    this.serving = new Set(urls.keys())
    this.#rng = seededRng(seed + 1)
    this.records = new RecordLedger(this.#rng, CALL_MS)
    scope.defer(() => Promise.all([this.#stopSessions(), this.#stopChecked()]))
  }

  async start(sessionsPerSecond: number): Promise<void> {
    for (let from = 0; from < PAGES; from += PAGES_PER_BATCH)
      await this.anyNode()[0].batch(putsOf('page/', from, PAGES_PER_BATCH, PAGE_VALUE), {
        ack: 'all',
        timeout: 60_000,
      })
    this.#startSessions(sessionsPerSecond)
    this.resumeChecked()
  }

  resumeChecked(): void {
    this.#stopChecked = startLanes(CHECKED_LANES, async () => {
      this.outcomes.add(await this.records.write(...this.anyNode()))
      await this.#increment()
      await sleep(CHECKED_REST_MS)
    })
  }

  /** Resolves when no write of a record or a counter is under way. */
  async stopChecked(): Promise<void> {
    await this.#stopChecked()
    // A write that has timed out may still wait in its connection. A later write on that connection is applied after it.
    const drain = (client: Client<string>, node: number): Promise<unknown> =>
      until(`n${node + 1} has served the earlier writes`, DRAINED_MS_MAX, () =>
        this.succeeds(client.put(`barrier/${node}`, '', { timeout: BARRIER_MS })),
      )
    await Promise.all(this.#clients.map(drain))
  }

  /** Throws if a node has lost or revived anything. Each node must have all writes of records and counters. */
  async check(): Promise<void> {
    const views = await this.#repairedViews()
    await this.records.check(views, this.#readers[this.anyNode()[1]] as Client<string>)
    for (const [node, client] of this.#readers.entries()) {
      for (const [at, tally] of this.#tallies.entries())
        tally.check(`counter ${at} of n${node + 1}`, await client.counter(`counter/${at}`).get())
      let pages = 0
      for await (const entries of client.admin.scanEntries({ prefix: 'page/' })) pages += entries.length
      if (pages !== PAGES) throw new Error(`n${node + 1} has ${pages} of ${PAGES} pages`)
    }
  }

  /** The records of each node, once no deleted value is left that has come back on some nodes only. */
  async #repairedViews(): Promise<ReadonlyMap<string, string>[]> {
    const readViews = (): Promise<ReadonlyMap<string, string>[]> => Promise.all(this.#readers.map(recordsOf))
    const startMs = machineMs()
    let views = await readViews()
    if (!this.records.isBeingRepaired(views)) return views
    await until('the nodes agree about the deleted values that came back', REPAIR_STUCK_MS, async () => {
      await sleep(1_000)
      views = await readViews()
      return !this.records.isBeingRepaired(views)
    })
    this.repairsMs.push(machineMs() - startMs)
    return views
  }

  /** Whether a new write of each node, and therefore all its earlier ones, reaches the disks of all nodes in time. */
  async reachesAllDisks(): Promise<boolean> {
    const options = { ack: this.#clients.length, timeout: BARRIER_MS }
    const writes = this.#clients.map((client, node) => this.succeeds(client.put(`barrier/${node}`, '', options)))
    return (await Promise.all(writes)).every(Boolean)
  }

  #startSessions(perSecond: number): void {
    let dueMs = machineMs()
    let next = 0
    this.#stopSessions = startLanes(SESSION_LANES, async () => {
      // Sessions that could not be written in time are dropped, since a burst would measure something else.
      dueMs = Math.max(dueMs + (1_000 * SESSIONS_PER_BATCH) / perSecond, machineMs())
      const puts = putsOf('session/', next, SESSIONS_PER_BATCH, SESSION_VALUE, SESSION_TTL_MS)
      next += SESSIONS_PER_BATCH
      await sleep(Math.max(0, dueMs - machineMs()))
      if (await this.succeeds(this.anyNode()[0].batch(puts))) this.sessions += puts.length
    })
  }

  async #increment(): Promise<void> {
    const at = Math.floor(this.#rng() * COUNTERS)
    const call = this.anyNode()[0].counter(`counter/${at}`).add(1)
    if (await this.succeeds(this.#tallies[at]?.record(call) ?? call)) this.increments++
  }

  /** Counts the outcome of a call. */
  async succeeds(call: Promise<unknown>): Promise<boolean> {
    const outcome = await call.then(
      () => 'ok',
      (error) => storeErrorOf(error).code,
    )
    this.outcomes.add(outcome)
    return outcome === 'ok'
  }

  anyNode(): readonly [client: Client<string>, node: number] {
    const node = [...this.serving][Math.floor(this.#rng() * this.serving.size)] ?? 0
    return [this.#clients[node] as Client<string>, node]
  }
}

function putsOf(prefix: string, from: number, count: number, value: string, ttl?: number) {
  return Array.from({ length: count }, (_, at) => ({ type: 'put' as const, key: `${prefix}${from + at}`, value, ttl }))
}

async function recordsOf(client: Client<string>): Promise<ReadonlyMap<string, string>> {
  const found = await contentsOf(client.sub(RECORD_PREFIX))
  return new Map([...found].map(([key, value]) => [`${RECORD_PREFIX}${key}`, value]))
}
