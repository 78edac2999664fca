/** What the history costs a node and its commands, and how many lost updates `conflicts` finds. */

import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { createNode, type HearsayNode } from '../../../src/index.ts'
import { type Bench, duel, figuresOf, type Row } from '../rounds.ts'
import { detectionIn, SHOP_SITUATIONS, SITUATIONS } from './detection.ts'

const COMMAND = join(import.meta.dirname, '../../../src/program/main.js')
const PREFIX = 'shop/'
const IN_FLIGHT = 500
const SEEDS_PER_ROUND = 4

export const conflicts: Bench = {
  name: 'conflicts',
  about: 'the lost updates that simulated nodes report, against the true ones',
  async run({ rounds }, _, say) {
    for (const [name, planOf] of Object.entries({ ...SITUATIONS, ...SHOP_SITUATIONS })) {
      const plans = Array.from({ length: SEEDS_PER_ROUND * rounds }, (_, at) => planOf(at + 1))
      const { lost, found, superseded, falseProbable, falseCertain } = detectionIn(plans)
      say(
        `${name}: found ${found} of ${lost}, and ${superseded} superseded; false: ${falseProbable} probable, ${falseCertain} certain`,
      )
    }
    return []
  },
}

export const history: Bench = {
  name: 'history',
  about: 'overwrites of 100 bytes at a node with a history, against one without; a tenth of --keys',
  async run({ rounds, budgetMs, keys: storeKeys }) {
    const keys = storeKeys / 10
    const costs = await duel({
      rounds,
      budgetMs,
      warmUp: true,
      ours: () => withNode([PREFIX], (node) => overwriteCost(node, keys)),
      bare: () => withNode([], (node) => overwriteCost(node, keys)),
    })
    return [
      { what: 'CPU of an overwrite', unit: 'µs', ...figuresOf(costs, ({ cpuUs }) => cpuUs) },
      { what: 'memory that it adds', unit: 'B', ours: costs.ours.map(({ bytes }) => bytes), bare: [] },
      ...(await withNode([PREFIX], (node) => commandRows(node, keys))),
    ]
  },
}

async function withNode<T>(historyPrefixes: readonly string[], use: (node: HearsayNode) => Promise<T>): Promise<T> {
  const node = await createNode({ listen: '127.0.0.1:0', logLevel: 'error', historyPrefixes })
  return use(node).finally(() => node.close())
}

async function putAll(node: HearsayNode, keys: number, letter: string): Promise<void> {
  const value = letter.repeat(98)
  for (let from = 0; from < keys; from += IN_FLIGHT) {
    const length = Math.min(IN_FLIGHT, keys - from)
    await Promise.all(Array.from({ length }, (_, at) => node.put(PREFIX + (from + at), value)))
  }
}

async function overwriteCost(node: HearsayNode, keys: number): Promise<{ cpuUs: number; bytes: number }> {
  const usedBytes = (): number => node.status().memory?.usedBytes ?? 0
  await putAll(node, keys, 'a')
  const bytesBefore = usedBytes()
  const cpuBefore = process.cpuUsage()
  await putAll(node, keys, 'b')
  const { user, system } = process.cpuUsage(cpuBefore)
  return { cpuUs: (user + system) / keys, bytes: (usedBytes() - bytesBefore) / keys }
}

/** Each key has a put and a delete in the history, and the revert undoes the delete. */
async function commandRows(node: HearsayNode, keys: number): Promise<readonly Row[]> {
  const timed = async (what: string, ...words: string[]): Promise<Row> => {
    const startMs = performance.now()
    await promisify(execFile)(process.execPath, [COMMAND, ...words, '--url', node.url], { maxBuffer: 2 ** 30 })
    return { what, unit: 's', ours: [(performance.now() - startMs) / 1_000], bare: [] }
  }
  await putAll(node, keys, 'a')
  const listing = await timed('list one revision of each key', 'history', PREFIX)
  const since = new Date().toISOString()
  await node.deletePrefix(PREFIX)
  const reverting = await timed('revert the delete of all keys', 'revert', PREFIX, '--since', since, '--yes')
  const restored = await node.count(PREFIX)
  if (restored !== keys) throw new Error(`the revert has restored ${restored} of ${keys} keys`)
  return [listing, reverting]
}
