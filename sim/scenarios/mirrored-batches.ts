/**
 * Each node has a writer that replaces a whole set of keys with every batch or transaction. Mirrors, watches and
 * devices follow these sets over slow, unreliable connections, and must never show a mix of batches (I44).
 */

import type { Client } from '../../src/client/client.ts'
import { string } from '../../src/client/codecs/codec.ts'
import type { HearsayError } from '../../src/core/errors.ts'
import type { Rng } from '../../src/core/model/rng.ts'
import { RESUME_MS } from '../../src/server/watch-feed.ts'
import { VIEWS_SHOW_BATCHES } from '../checkers/clients/batch-views.ts'
import { Device, PREFIX } from '../devices/device.ts'
import { DeviceDisk } from '../devices/device-disk.ts'
import { anyOf, between, shuffled } from '../faults/family/draw.ts'
import { Violation } from '../history/violation.ts'
import type { Program } from '../program/program.ts'
import { disturbLine } from '../program/unsteady-line.ts'
import { type KeySet, mixedSet, plainSet, roundsIn } from './key-sets.ts'
import { planWith, type StoryFamily } from './scenario.ts'

const LENGTH_MS = 16_000
/** The cluster has formed by this time. */
const FORMED_MS = 2_000
/**
 * With the longest values a batch spans two frames. They would overflow simulated peer links, so they use a single
 * node.
 */
const VALUE_LENGTHS = { cluster: [10, 100], lone: [10, 1_000, 3_000, 15_000] } as const
/** A feed delays the events of a map with more than 256 fields. */
const MAP_FIELDS = { cluster: [2, 5], lone: [5, 260] } as const
const NEW_STORE_SHARE = 0.4
const LINE_BYTES_PER_SECOND = [100_000, 1_000_000, 10_000_000] as const

export const mirroredBatches: StoryFamily = {
  name: 'mirrored-batches',
  text: 'Mirrors, watches and devices follow batches through partitions, slow connections and reloads. None shows a part of a batch.',
  draw: (seed) => planWith({ seed, nodes: 3, clients: 0, lengthMs: LENGTH_MS, steps: [] }),
  program: (cluster) => new MirroredBatches(cluster as Program, 'batches').run(),
}

export const mirroredTransactions: StoryFamily = {
  name: 'mirrored-transactions',
  text: 'Mirrors, watches and devices follow transactions that change plain keys, a counter and a map. None shows a part of one.',
  draw: mirroredBatches.draw,
  program: (cluster) => new MirroredBatches(cluster as Program, 'transactions').run(),
}

type Writes = 'batches' | 'transactions'

class MirroredBatches {
  readonly #program: Program
  readonly #untilMs: number
  readonly #servers: keyof typeof VALUE_LENGTHS
  readonly #nodes: readonly string[]
  readonly #writes: Writes
  /** By the node of their writer. */
  readonly #sets = new Map<string, KeySet>()
  #finding: string | undefined

  constructor(program: Program, writes: Writes) {
    this.#writes = writes
    this.#program = program
    this.#untilMs = program.now() + LENGTH_MS
    this.#servers = program.seed % 3 === 0 ? 'lone' : 'cluster'
    this.#nodes = this.#servers === 'lone' ? [program.addLoneNode('x1').name] : program.nodes
  }

  async run(): Promise<void> {
    const program = this.#program
    await program.sleep(FORMED_MS)
    await Promise.all([
      ...this.#nodes.map((node) => this.#write(node, program.rng(`writer ${node}`))),
      this.#partition(program.rng('partitions')),
      this.#mirror(program.rng('mirror')),
      this.#watch(program.rng('watch')),
      this.#useDevice(program.rng('device')),
    ])
    if (this.#finding !== undefined) throw new Violation(VIEWS_SHOW_BATCHES, this.#finding)
  }

  get #isRunning(): boolean {
    return this.#program.now() < this.#untilMs && this.#finding === undefined
  }

  async #write(node: string, rng: Rng): Promise<void> {
    const program = this.#program
    const set =
      this.#writes === 'batches'
        ? plainSet(program, node)
        : mixedSet(program, node, anyOf(rng, MAP_FIELDS[this.#servers]))
    this.#sets.set(node, set)
    for (let round = 0; this.#isRunning; round++) {
      await set.write(round, anyOf(rng, VALUE_LENGTHS[this.#servers])).catch((error: HearsayError) => {
        if (error.code !== 'ERR_OVERLOADED') throw error
      })
      await this.#program.sleep(between(rng, 0, 1_500))
    }
  }

  async #partition(rng: Rng): Promise<void> {
    const program = this.#program
    while (this.#isRunning) {
      await program.sleep(between(rng, 1_000, 3_000))
      const heal = program.partition(shuffled(rng, program.nodes).slice(1))
      await program.sleep(between(rng, 2_000, 9_000))
      void heal()
    }
  }

  #connectReader(rng: Rng): Client<string> {
    const client = this.#program.connect<string>(shuffled(rng, this.#nodes), { codec: string, discover: false })
    this.#program.slowDown(client, anyOf(rng, LINE_BYTES_PER_SECOND), 5)
    return client
  }

  async #mirror(rng: Rng): Promise<void> {
    await this.#program.sleep(between(rng, 0, 3_000))
    const client = this.#connectReader(rng)
    const mirror = client.mirror({ prefix: PREFIX, onReset: () => this.#program.count('mirrorResets') })
    mirror.subscribe(() => this.#check('a mirror', mirror))
    await disturbLine(this.#program, rng, client, this.#untilMs)
  }

  async #watch(rng: Rng): Promise<void> {
    const client = this.#connectReader(rng)
    const watch = client.watch({ prefix: PREFIX, boundaries: true })
    void disturbLine(this.#program, rng, client, this.#untilMs).then(() => watch.return())
    const copy = new Map<string, string>()
    for await (const event of watch) {
      if (event.type === 'put') copy.set(event.key, event.value)
      if (event.type === 'delete') copy.delete(event.key)
      if (event.type === 'reset') copy.clear()
      if (event.type === 'boundary') this.#check('a watch at a boundary', copy)
    }
  }

  /** Repeatedly kills the page at a random moment. The next page may connect to a lagging node. */
  async #useDevice(rng: Rng): Promise<void> {
    const program = this.#program
    const device = new Device('d1', program, { told() {}, heard() {}, sent() {}, arrived() {} })
    while (this.#isRunning) {
      const tab = device.open(anyOf(rng, this.#nodes))
      program.slowDown(tab.client, anyOf(rng, LINE_BYTES_PER_SECOND), 5)
      tab.mirror.subscribe(() => this.#check('a device', tab.mirror))
      // A node that is behind sends its state only after `RESUME_MS`.
      const patienceMs = this.#servers === 'cluster' ? RESUME_MS : 0
      await program.sleep(patienceMs + between(rng, 100, 1_500))
      device.kill(tab)
      // A new store gets no tombstones with its first download.
      if (rng() < NEW_STORE_SHARE) device.disk = new DeviceDisk()
    }
  }

  #check(reader: string, shown: ReadonlyMap<string, string>): void {
    this.#program.count('mirrorChanges')
    for (const [node, { size }] of this.#sets) {
      const rounds = roundsIn(shown, node)
      const isWhole = rounds.length === size && new Set(rounds).size === 1
      if (rounds.length > 0 && !isWhole) this.#finding ??= `${reader} shows the set of ${node} from batches ${rounds}`
    }
  }
}
