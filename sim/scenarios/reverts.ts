/**
 * Operators undo the mistakes of one node with the shipped revert, while others keep writing and a fault strikes. They
 * repeat it afterwards. Each key must then hold what `incidents.ts` expects (I50).
 */

import type { Client } from '../../src/client/client.ts'
import { bytes } from '../../src/client/codecs/codec.ts'
import { mergedTypeAt } from '../../src/client/merged-type.ts'
import { listRevisions, readGapReport } from '../../src/client/revision-list.ts'
import type { Rng } from '../../src/core/model/rng.ts'
import { Reverter } from '../../src/undo/reverter.ts'
import type { Selection } from '../../src/undo/selection.ts'
import { type Undo, undosOf } from '../../src/undo/undo.ts'
import { checkReverted } from '../checkers/values/harmless-reverts.ts'
import { anyOf, between, shuffled } from '../faults/family/draw.ts'
import type { Program } from '../program/program.ts'
import { drawIncidents, type Incident, outcomeOf } from './incidents.ts'
import { planWith, type StoryFamily } from './scenario.ts'

const PREFIX = 'shop/'
const CULPRIT = 'n2'
const SECOND_CULPRIT = 'n3'
const LENGTH_MS = 4_000
/** The cluster has formed by this time. */
const FORMED_MS = 2_000
/** About as long as the writes of a revert take. */
const REVERT_MS = 20
const TRAFFIC_ROUNDS = 6
const SECOND_OPERATOR_SHARE = 0.4

export const reverts: StoryFamily = {
  name: 'reverts',
  text: 'Operators revert mistakes while counters are incremented and others write. A partition, a crash or a broken link interrupts them, and they run the revert again.',
  draw: (seed) =>
    planWith({
      seed,
      nodes: 3,
      clients: 0,
      lengthMs: LENGTH_MS,
      voters: ['n2'],
      history: { prefixes: [PREFIX] },
      steps: [],
    }),
  program: (cluster) => new Reverts(cluster as Program).run(),
}

interface PlannedRevert {
  readonly client: Client<Uint8Array>
  apply(): Promise<void>
}

class Reverts {
  readonly #program: Program
  readonly #rng: Rng
  readonly #incidents: readonly Incident[]
  readonly #clients = new Map<string, Client>()

  constructor(program: Program) {
    this.#program = program
    this.#rng = program.rng('reverts')
    this.#incidents = drawIncidents(PREFIX, program.rng('incidents'))
  }

  async run(): Promise<void> {
    const program = this.#program
    const rng = this.#rng
    await program.sleep(FORMED_MS)
    await this.#act('prepare', 'n1')
    const selection = { fromMs: program.now(), toMs: Number.POSITIVE_INFINITY, by: CULPRIT, isSliding: rng() < 0.5 }
    await this.#makeMistakes()
    await this.#act('laterMistake', SECOND_CULPRIT)
    const earlier = await this.#plan('n1', { ...selection, by: SECOND_CULPRIT, isSliding: true })
    await earlier.apply()
    await this.#replicate()

    const [node = '', other = ''] = shuffled(rng, ['n1', 'n3'])
    const worksDuringQuestion = rng() < 0.5
    if (!worksDuringQuestion) await this.#act('newerWork', other)
    const first = await this.#plan(node, selection)
    const second = rng() < SECOND_OPERATOR_SHARE ? await this.#plan(other, selection) : undefined
    if (worksDuringQuestion) await this.#act('newerWork', other)

    await Promise.all([
      ...program.nodes.map((name) => this.#keepWriting(name)),
      outcomeOf(first.apply()),
      // A put loses to a concurrent revert at another node, as to any other write.
      second === undefined ? this.#race(node) : outcomeOf(second.apply()),
      this.#injectFault(node, first.client),
    ])
    for (const name of shuffled(rng, [node, other])) {
      await this.#replicate()
      const again = await this.#plan(name, selection)
      await again.apply()
    }
    await this.#replicate()
    for (const name of program.nodes) await this.#check(name)
  }

  #clientAt(node: string): Client {
    return this.#clients.getOrInsertComputed(node, () =>
      this.#program.connect(node, { discover: false, timeout: 30_000 }),
    )
  }

  async #act(step: 'prepare' | 'laterMistake' | 'newerWork', node: string): Promise<void> {
    for (const incident of this.#incidents) await incident[step]?.(this.#clientAt(node))
    await this.#replicate()
  }

  async #makeMistakes(): Promise<void> {
    this.#program.partition(['n1', CULPRIT], [SECOND_CULPRIT])
    for (const { unseenWork } of this.#incidents) await unseenWork?.(this.#clientAt(SECOND_CULPRIT))
    for (const { mistake } of this.#incidents) await mistake(this.#clientAt(CULPRIT))
    void this.#program.heal()
    await this.#replicate()
  }

  /** Waits until all nodes have all writes, including those from before a restart. */
  async #replicate(): Promise<void> {
    for (const node of this.#program.nodes) await this.#clientAt(node).put('barrier', node, { ack: 'all' })
  }

  /** Does what the command does before it asks for confirmation. */
  async #plan(node: string, selection: Selection): Promise<PlannedRevert> {
    const program = this.#program
    const client = program.connect<Uint8Array>(node, { codec: bytes, discover: false })
    const report = await readGapReport(client, PREFIX)
    const reverter = new Reverter(client, {
      prefix: PREFIX,
      selection,
      report,
      clock: () => program.now(),
      agree: false,
    })
    const undos: Undo[] = []
    for await (const undo of undosOf(listRevisions(client, PREFIX), selection, report)) undos.push(undo)
    const verdicts = await reverter.preview(undos)
    const planned = undos.filter((_, at) => verdicts[at]?.kind === 'restored')
    return { client, apply: () => reverter.apply(planned, async ({ kind }) => program.count(`${kind}ByRevert`)) }
  }

  async #keepWriting(node: string): Promise<void> {
    for (let round = 0; round < TRAFFIC_ROUNDS; round++)
      await Promise.all(this.#incidents.map(({ traffic }) => traffic?.(this.#clientAt(node))))
  }

  async #race(node: string): Promise<void> {
    await this.#program.sleep(between(this.#rng, 0, REVERT_MS))
    await Promise.all(this.#incidents.map(({ race }) => race?.(this.#clientAt(node))))
  }

  async #injectFault(node: string, operator: Client<Uint8Array>): Promise<void> {
    const program = this.#program
    const faults = [
      () => program.partition(program.nodes.filter((name) => name !== node)),
      () => program.hold(CULPRIT, node),
      () => program.crash(node),
      () => program.breakLink(operator),
    ]
    const inject = anyOf(this.#rng, faults)
    await program.sleep(between(this.#rng, 0, REVERT_MS))
    inject()
    await program.sleep(between(this.#rng, 0, anyOf(this.#rng, [REVERT_MS, 1_000])))
    void program.heal()
    void program.start(node)
  }

  async #check(node: string): Promise<void> {
    const client = this.#clientAt(node)
    for (const { key, expected } of this.#incidents) {
      const [entry, type] = await Promise.all([client.getEntry(key), mergedTypeAt(client.admin, key)])
      checkReverted(`${key} at ${node}`, expected(), entry, type === 'counter')
    }
  }
}
