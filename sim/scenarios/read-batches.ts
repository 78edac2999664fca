/**
 * Batches replace sets of keys while a real client reads all of them, with many concurrent `getMany` calls and a scan.
 * Its connection is slow and breaks in the middle of replies, so it fails over to nodes with different states. I43
 * checks the results.
 */

import type { Client } from '../../src/client/client.ts'
import { string } from '../../src/client/codecs/codec.ts'
import type { Rng } from '../../src/core/model/rng.ts'
import { anyOf, between, shuffled } from '../faults/family/draw.ts'
import type { Program } from '../program/program.ts'
import { ignoreUnavailable } from '../program/unsteady-line.ts'
import { planWith, type StoryFamily } from './scenario.ts'

const LENGTH_MS = 8_000
/** The cluster has formed by this time. */
const FORMED_MS = 2_000
/** Enough keys that the reply to one call spans two frames. */
const KEYS = Array.from({ length: 75 }, (_, at) => `set/${at}`)
/** Together, these callers read more keys than the client's limit on calls in flight. */
const CALLERS = 14
const LINE_BYTES_PER_SECOND = [100_000, 300_000] as const

export const readBatches: StoryFamily = {
  name: 'read-batches',
  text: 'Concurrent getMany calls and scans read batches through a partition and failovers. None shows a part of a batch.',
  draw: (seed) => planWith({ seed, nodes: 3, clients: 0, lengthMs: LENGTH_MS, steps: [] }),
  async program(cluster) {
    const program = cluster as Program
    const untilMs = program.now() + LENGTH_MS
    await program.sleep(FORMED_MS)
    await Promise.all([
      ...program.nodes.map((node) => write(program, node, untilMs)),
      partition(program, program.rng('partition')),
      read(program, program.rng('reader'), untilMs),
    ])
  },
}

/** The keys of each node's writer are spread over the whole list. */
async function write(program: Program, node: string, untilMs: number): Promise<void> {
  const rng = program.rng(`writer ${node}`)
  const client = program.connect<string>(node, { codec: string, discover: false })
  const keys = KEYS.filter((_, at) => program.nodes[at % program.nodes.length] === node)
  for (let round = 0; program.now() < untilMs; round++) {
    await client.batch(keys.map((key) => ({ type: 'put', key, value: `${key} ${round}` })))
    await program.sleep(between(rng, 0, 600))
  }
}

async function partition(program: Program, rng: Rng): Promise<void> {
  await program.sleep(between(rng, 0, 2_000))
  const heal = program.partition(shuffled(rng, program.nodes).slice(1))
  await program.sleep(between(rng, 500, 3_000))
  void heal()
}

async function read(program: Program, rng: Rng, untilMs: number): Promise<void> {
  const client = program.connect<string>(shuffled(rng, program.nodes), { codec: string, discover: false })
  program.slowDown(client, anyOf(rng, LINE_BYTES_PER_SECOND), 5)
  const report = async (kind: string, reading: Promise<readonly (string | undefined)[]>): Promise<void> => {
    const values = await reading.catch(ignoreUnavailable)
    if (values === undefined) return
    program.count('batchReads')
    program.tell((listener) => listener.keysRead?.(kind, new Map(KEYS.map((key, at) => [key, values[at]]))))
  }
  const disturb = async (): Promise<void> => {
    await program.sleep(between(rng, 0, 500))
    if (rng() < 0.5) program.breakLink(client)
  }
  while (program.now() < untilMs) {
    const calls = Array.from({ length: CALLERS }, () => report('a getMany', client.getMany(KEYS)))
    await Promise.all([...calls, report('a scan', scan(client)), disturb()])
  }
}

async function scan(client: Client<string>): Promise<readonly (string | undefined)[]> {
  const found = new Map<string, string>()
  for await (const { key, value } of client.scan({ prefix: 'set/' })) found.set(key, value)
  return KEYS.map((key) => found.get(key))
}
