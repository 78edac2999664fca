/**
 * Shops catch up over slow lines that keep breaking. Each story gives the lines enough time to carry the backlog once,
 * but far too little between two breaks. The faults last until the end.
 */

import type { Rng } from '../../src/core/model/rng.ts'
import { anyOf, between } from '../faults/family/draw.ts'
import type { Fault } from '../faults/index.ts'
import type { PartitionFault } from '../faults/network/partitions.ts'
import type { Operation } from '../history/operation.ts'
import type { Site } from '../network/sites.ts'
import type { MemoryPlan, Plan, ProgressPlan, Step } from '../plan/plan.ts'
import { nodeNames } from '../plan/swarm.ts'
import { World } from '../time/world.ts'
import { planWith, type StoryFamily } from './scenario.ts'

const LINE_BYTES_PER_SECOND = 4_000
const VALUE_BYTES = 400
/** The line needs about twelve seconds for these values. */
const BACKLOG_VALUES = 90
const WRITE_EVERY_MS = 20

/** By now even a shop without the option `dialOnly` is ready, and its client can move there. */
const READY_MS = 8_000
const CUT_MS = 10_000
const WRITE_MS = 11_000
const RETURN_MS = 18_000
/** The time to redial, to fetch the other side's news and to ask again. */
const CONNECT_MS = 4_000
/** The time in which a line carries the backlog once. Heartbeats and the headers of tiny pieces take half of it. */
const COPY_MS = (2 * 1_000 * BACKLOG_VALUES * VALUE_BYTES) / LINE_BYTES_PER_SECOND
const COPIES_MAX = 1.4

/** The shop `slow` is always on a slow line, and `other` in some stories. */
interface Chain {
  readonly rng: Rng
  readonly hubs: readonly string[]
  readonly slow: string
  readonly other: string
}

interface Story extends Pick<ProgressPlan, 'deadlines'> {
  readonly steps: readonly Step[]
  readonly slowNodes?: readonly string[]
  readonly copiesMax?: number
  readonly memory?: MemoryPlan
}

/** A line that fails again and again from the shop's return. */
interface UnsteadyLine {
  readonly faults: readonly Fault[]
  /** When it has been up long enough for one copy. */
  readonly copiedMs: number
}

const STORIES = [upload, download, firstCopy, reconciliation, bigImport, twoUploads, tightMemory, lostHub] as const

export const slowLines: StoryFamily = {
  name: 'slow-lines',
  text: 'Shops upload and download backlogs over slow lines that are reset or fail every few seconds. The data crosses each line about once, and the small backlogs of other shops get through meanwhile.',
  draw: drawSlowLines,
}

function drawSlowLines(seed: number): Plan {
  const rng = new World(seed).rng('story')
  const tell = STORIES[seed % STORIES.length] ?? upload
  const hubs = nodeNames(tell === lostHub || tell === bigImport ? 3 : anyOf(rng, [1, 3]))
  const nodes = hubs.length + 2
  const [slow, other] = [`n${nodes - 1}`, `n${nodes}`]
  const { steps, deadlines, slowNodes = [slow], copiesMax = COPIES_MAX, memory } = tell({ rng, hubs, slow, other })
  const dialOnly = rng() < 0.6
  const sites = [...new Set([slow, other, ...slowNodes])].map((name): Site => {
    const line = slowNodes.includes(name) ? { bytesPerSecond: LINE_BYTES_PER_SECOND } : {}
    return { nodes: [name], isUnreachable: true, dialOnly, delayMs: Math.round(between(rng, 5, 40)), ...line }
  })
  const lengthMs = Math.max(...deadlines.map(({ atMs }) => atMs)) + 3_000
  const moves = nodeNames(nodes).map((node): Step => ({ kind: 'move', atMs: READY_MS, client: clientOf(node), node }))
  const inTime = steps
    .filter(({ atMs }) => atMs < lengthMs)
    .map((step) => ('forMs' in step ? { ...step, forMs: Math.min(step.forMs, lengthMs - step.atMs) } : step))
  const place = { nodes, sites, seedCount: hubs.length }
  return planWith({
    seed,
    ...place,
    lengthMs,
    ...(memory && { memory }),
    progress: { copiesMax, deadlines },
    steps: [...moves, ...inTime],
  })
}

/** A shop returns with its sales. While they are on their way, another one returns with a few. */
function upload(chain: Chain): Story {
  const { rng, hubs, slow, other } = chain
  const line = unsteadyLine(chain, slow)
  const otherMs = RETURN_MS + CONNECT_MS + Math.round(between(rng, 0, 2_000))
  return {
    steps: [
      cut(chain, slow, CUT_MS, RETURN_MS),
      cut(chain, other, CUT_MS, otherMs),
      ...puts(slow, 'sales/', BACKLOG_VALUES),
      ...puts(other, 'few/', anyOf(rng, [1, 4, 12])),
      ...line.faults,
    ],
    deadlines: [
      { prefix: 'few/', nodes: hubs, atMs: otherMs + CONNECT_MS + 1_000 },
      { prefix: 'sales/', nodes: [...hubs, other], atMs: line.copiedMs + CONNECT_MS },
    ],
  }
}

/** The head office has changed all prices while a shop was cut off. */
function download(chain: Chain): Story {
  const line = unsteadyLine(chain, chain.slow)
  return {
    steps: [cut(chain, chain.slow, CUT_MS, RETURN_MS), ...puts('n1', 'prices/', BACKLOG_VALUES), ...line.faults],
    deadlines: [{ prefix: 'prices/', nodes: [chain.slow], atMs: line.copiedMs }],
  }
}

function firstCopy(chain: Chain): Story {
  const line = unsteadyLine(chain, 'j1')
  return {
    slowNodes: ['j1'],
    steps: [
      ...puts('n1', 'prices/', BACKLOG_VALUES),
      { kind: 'join', atMs: RETURN_MS, forMs: 0, name: 'j1' },
      ...line.faults,
    ],
    deadlines: [{ prefix: 'prices/', nodes: ['j1'], atMs: line.copiedMs }],
  }
}

/** As `download`, but the hubs have collected deletes that the shop has missed. Other writes arrive meanwhile. */
function reconciliation(chain: Chain): Story {
  const line = unsteadyLine(chain, chain.slow, 1.5)
  const old = puts('n1', 'old/', 4, READY_MS + 200)
  const deletes = old.map(
    ({ client, key }, at): Operation => ({ kind: 'delete', atMs: CUT_MS + 500 + at, client, key }),
  )
  return {
    memory: { limitsBytes: [], backlogBytesMax: 1, backlogKeepMs: 1_000, evictPrefixes: [] },
    steps: [
      ...old,
      cut(chain, chain.slow, CUT_MS, RETURN_MS),
      ...deletes,
      ...puts('n1', 'prices/', BACKLOG_VALUES),
      ...line.faults,
    ],
    deadlines: [{ prefix: 'prices/', nodes: [chain.slow], atMs: line.copiedMs }],
  }
}

/** No link breaks. The pushes of each batch need more than a second, while the other hubs have them at once. */
function bigImport({ rng, slow }: Chain): Story {
  const everyMs = Math.round(between(rng, 1_800, 3_000))
  const startsMs = Array.from({ length: 12 }, (_, at) => WRITE_MS + at * everyMs)
  return {
    steps: startsMs.flatMap((atMs) => puts('n1', `items/${atMs}/`, 8, atMs, 1)),
    deadlines: [{ prefix: 'items/', nodes: [slow], atMs: WRITE_MS + 12 * everyMs + 2_000 }],
  }
}

/** Two unsteady lines with large backlogs. The first hub restarts afterwards, from a log in which they are interleaved. */
function twoUploads(chain: Chain): Story {
  const shops = [chain.slow, chain.other]
  const lines = shops.map((shop) => unsteadyLine(chain, shop))
  const atMs = Math.max(...lines.map(({ copiedMs }) => copiedMs)) + CONNECT_MS
  return {
    slowNodes: shops,
    steps: [
      ...shops.flatMap((shop) => [
        cut(chain, shop, CUT_MS, RETURN_MS),
        ...puts(shop, `sales/${shop}/`, BACKLOG_VALUES),
      ]),
      ...lines.flatMap(({ faults }) => faults),
      { kind: 'crash', atMs: atMs + 1_500, forMs: 500, node: 'n1', isSilent: false },
    ],
    deadlines: [{ prefix: 'sales/', nodes: chain.hubs, atMs }],
  }
}

/** Two shops have each replaced half of a store that leaves room for one of these transfers. */
function tightMemory(chain: Chain): Story {
  const shops = [chain.slow, chain.other]
  const cutMs = WRITE_MS + 2 * COPY_MS
  const returnMs = cutMs + 8_000
  const ofShop = (shop: string): Step[] => [
    ...puts('n1', `stock/${shop}/`, BACKLOG_VALUES, WRITE_MS, (2 * COPY_MS - 4_000) / BACKLOG_VALUES),
    cut(chain, shop, cutMs, returnMs),
    ...puts(shop, `stock/${shop}/`, BACKLOG_VALUES, cutMs + 1_000),
  ]
  const limitBytes = 3.6 * BACKLOG_VALUES * VALUE_BYTES
  return {
    slowNodes: shops,
    memory: { limitsBytes: chain.hubs.map(() => limitBytes), backlogKeepMs: 30_000, evictPrefixes: [] },
    steps: shops.flatMap(ofShop),
    deadlines: [{ prefix: 'stock/', nodes: chain.hubs, atMs: returnMs + 2 * (CONNECT_MS + COPY_MS) }],
  }
}

/** The hub that is sending loses power. The shop turns to another hub without waiting a minute. */
function lostHub(chain: Chain): Story {
  const { slow } = chain
  const lostMs = RETURN_MS + CONNECT_MS + 1_000
  const atMs = lostMs + 20_000 + COPY_MS
  return {
    copiesMax: 2,
    steps: [
      cut(chain, slow, CUT_MS, RETURN_MS),
      { ...cut(chain, slow, RETURN_MS, lostMs), bridge: 'n2' },
      ...puts('n1', 'prices/', BACKLOG_VALUES),
      { kind: 'crash', atMs: lostMs, forMs: atMs, node: 'n2', isSilent: true },
    ],
    deadlines: [{ prefix: 'prices/', nodes: [slow], atMs }],
  }
}

/** Either the connections are reset, or the line falls silent for longer than a link's timeout. */
function unsteadyLine(chain: Chain, shop: string, copies = 1): UnsteadyLine {
  const { rng, hubs } = chain
  const upMs = Math.round(between(rng, 7_000, 10_000))
  const downMs = anyOf(rng, [0, 0, 7_000, 20_000])
  // A reset costs only the time to redial. After an outage, a dial must time out first.
  const usefulMs = upMs - (downMs === 0 ? 2_000 : CONNECT_MS)
  const rounds = Math.ceil((copies * COPY_MS) / usefulMs) + 1
  const faults = Array.from({ length: rounds + 2 }, (_, round): Fault => {
    const atMs = RETURN_MS + upMs + round * (upMs + downMs)
    if (downMs > 0) return cut(chain, shop, atMs, atMs + downMs)
    return { kind: 'reset', atMs, forMs: 0, pairs: hubs.map((hub) => [shop, hub]), everyMs: 1 }
  })
  return { faults, copiedMs: RETURN_MS + rounds * (upMs + downMs) - downMs }
}

function cut({ hubs, slow, other }: Chain, shop: string, atMs: number, untilMs: number): PartitionFault {
  const rest = [...hubs, slow, other].filter((name) => name !== shop)
  return { kind: 'partition', atMs, forMs: untilMs - atMs, parts: [[shop], rest] }
}

type Put = Extract<Operation, { readonly kind: 'put' }>

function puts(node: string, prefix: string, count: number, fromMs = WRITE_MS, everyMs = WRITE_EVERY_MS): Put[] {
  return Array.from({ length: count }, (_, at) => {
    const atMs = Math.round(fromMs + at * everyMs)
    const value = `${node} ${prefix} ${atMs}`.padEnd(VALUE_BYTES, '.')
    return { kind: 'put', atMs, client: clientOf(node), key: `${prefix}${at}`, value }
  })
}

function clientOf(node: string): string {
  return node.replace('n', 'c')
}
