/**
 * Generates the workload for traced values, whose content reveals which changes it includes. Clients change, read, scan
 * and watch a counter, a map, a ranking and a set while they move between nodes. I38 checks what they see.
 */

import type { Rng } from '../../src/core/model/rng.ts'
import { anyOf, between, pauseMs } from '../faults/family/draw.ts'
import { type Operation, TRACED_PREFIX, type ValueOperation } from '../history/operation.ts'

const CHANGE_EVERY_MS = 350
const READ_EVERY_MS = 400
/** The mean time between two moves of any client, and the longest time until its next read, ms. */
const MOVE_EVERY_MS = 2_000
const READ_AFTER_MOVE_MS = 500
/** Late enough for the clients to have connected. */
const FIRST_WATCH_MS = 2_000
const REMOVAL_SHARE = 0.15
/** Each addition to an element uses a different bit of a safe integer. */
const ADDITIONS_MAX = 52
const SCAN_LIMIT = 10

const SET = `${TRACED_PREFIX}set`
/** The elements that clients add to. */
const COUNTS = [
  [`${TRACED_PREFIX}counter`, ''],
  [`${TRACED_PREFIX}map`, 'fa'],
  [`${TRACED_PREFIX}map`, 'fb'],
  [`${TRACED_PREFIX}ranking`, 'za'],
] as const
const KEYS = [SET, ...COUNTS.map(([key]) => key)]

type Target = Pick<ValueOperation, 'how' | 'key' | 'element' | 'number'>

export function drawTracedOperations(
  rng: Rng,
  clients: readonly string[],
  nodes: readonly string[],
  untilMs: number,
): readonly Operation[] {
  const timesOf = (everyMs: number): readonly number[] => drawTimes(rng, everyMs, untilMs - READ_AFTER_MOVE_MS)
  const drawTarget = targetsFrom(rng)
  const operations: Operation[] = []
  for (const client of clients) operations.push({ kind: 'watch', atMs: FIRST_WATCH_MS, client, prefix: TRACED_PREFIX })
  for (const atMs of timesOf(CHANGE_EVERY_MS))
    operations.push({ kind: 'change', atMs, client: anyOf(rng, clients), ...drawTarget() })
  for (const atMs of timesOf(READ_EVERY_MS))
    operations.push({ kind: 'get', atMs, client: anyOf(rng, clients), key: anyOf(rng, KEYS) })
  for (const atMs of timesOf(MOVE_EVERY_MS)) {
    const client = anyOf(rng, clients)
    const readMs = atMs + Math.round(between(rng, 0, READ_AFTER_MOVE_MS))
    operations.push({ kind: 'move', atMs, client, node: anyOf(rng, nodes) })
    operations.push({ kind: 'scan', atMs: readMs, client, prefix: TRACED_PREFIX, limit: SCAN_LIMIT })
  }
  return operations
}

function drawTimes(rng: Rng, everyMs: number, untilMs: number): readonly number[] {
  const times: number[] = []
  for (let atMs = pauseMs(rng, everyMs); atMs < untilMs; atMs += pauseMs(rng, everyMs)) times.push(Math.round(atMs))
  return times
}

/** Returns a generator of random changes, which never repeats an addition or a member. */
function targetsFrom(rng: Rng): () => Target {
  const additions = COUNTS.map(() => 0)
  let members = 0
  const drawSetChange = (isRemoval: boolean): Target => {
    const member = isRemoval ? Math.floor(rng() * members) : members++
    return { how: isRemoval ? 'remove' : 'put', key: SET, element: `m${member}`, number: 0 }
  }
  return () => {
    const isRemoval = rng() < REMOVAL_SHARE
    if (isRemoval && rng() < 0.3) return { how: 'delete', key: anyOf(rng, KEYS), element: '', number: 0 }
    const at = Math.floor(rng() * (COUNTS.length + 1))
    const [key, element] = COUNTS[at] ?? []
    const made = additions[at] ?? ADDITIONS_MAX
    if (key === undefined || made === ADDITIONS_MAX) return drawSetChange(isRemoval)
    if (isRemoval) return { how: element === '' ? 'delete' : 'remove', key, element, number: 0 }
    additions[at] = made + 1
    return { how: 'add', key, element, number: 2 ** made }
  }
}
