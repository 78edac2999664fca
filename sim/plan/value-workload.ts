/** Generates the operations on merged values: a few counters, maps, sets and rankings, which all clients change. */

import type { Rng } from '../../src/core/model/rng.ts'
import { anyOf, between, pauseMs } from '../faults/family/draw.ts'
import type { Operation, ValueOperation } from '../history/operation.ts'

const COUNTERS = ['n0', 'n1'] as const
const MAPS = ['h0', 'h1'] as const
const FIELDS = ['fa', 'fb', 'fc'] as const
/** The fraction of operations that reset a counter, remove a field or delete a value. */
const RESETS = 0.12
const NUMBER_MAX = 50

/** An operation without its time and client. If `number` is omitted, a random one is used. */
type Target = Pick<ValueOperation, 'how' | 'key' | 'element' | 'ttlMs'> & { readonly number?: number }

/** `everyMs`: the mean time between two operations. */
export function drawValueOperations(
  rng: Rng,
  clients: readonly string[],
  untilMs: number,
  everyMs: number,
  drawTarget: (rng: Rng) => Target = drawCounterOrMap,
): readonly ValueOperation[] {
  const operations: ValueOperation[] = []
  for (let atMs = pauseMs(rng, everyMs); atMs < untilMs; atMs += pauseMs(rng, everyMs)) {
    const at = { kind: 'change', atMs: Math.round(atMs), client: anyOf(rng, clients) } as const
    const number = 1 + Math.floor(rng() * NUMBER_MAX)
    operations.push({ ...at, number, ...drawTarget(rng) })
  }
  return operations
}

/** The maps that get an expiry. All entries of such a map must expire together. */
const ENDING = ['e0', 'e1'] as const
const ENDING_SHARE = 0.15

function drawCounterOrMap(rng: Rng): Target {
  if (rng() < ENDING_SHARE) {
    const how = anyOf(rng, ['put', 'expire'] as const)
    return { how, key: anyOf(rng, ENDING), element: how === 'put' ? anyOf(rng, FIELDS) : '' }
  }
  const isReset = rng() < RESETS
  if (rng() < 0.5)
    return { how: isReset ? anyOf(rng, ['set', 'delete']) : 'add', key: anyOf(rng, COUNTERS), element: '' }
  const how = isReset ? anyOf(rng, ['remove', 'remove', 'delete'] as const) : anyOf(rng, ['add', 'put'] as const)
  return { how, key: anyOf(rng, MAPS), element: how === 'delete' ? '' : anyOf(rng, FIELDS) }
}

const NAMES = ['a', 'b', 'c', 'd', 'e'] as const
/** The fractions of operations on the ranking and the set, and on the map that expires every few seconds. */
const COLLECTION_SHARE = 0.25
const BRIEF_SHARE = 0.15
const BRIEF_SECONDS_MAX = 4

/** Extends `drawCounterOrMap` with a ranking, a set, and a map that expires often. */
export function drawAnyTarget(rng: Rng): Target {
  const choice = rng()
  if (choice < COLLECTION_SHARE) {
    const [key, letter] = anyOf(rng, [RANKING, RANKING, SET])
    return drawChange(rng, key, letter + anyOf(rng, NAMES))
  }
  if (choice >= COLLECTION_SHARE + BRIEF_SHARE) return drawCounterOrMap(rng)
  if (rng() < 0.2) return { how: 'expire', key: 'e2', element: '', number: 1 + Math.floor(rng() * BRIEF_SECONDS_MAX) }
  return drawChange(rng, 'e2', `f${anyOf(rng, NAMES)}`, 0.02)
}

const RANKING = ['r0', 'z'] as const
const SET = ['s0', 'm'] as const

function drawChange(rng: Rng, key: string, element: string, deleteShare = 0.08): Target {
  if (rng() < deleteShare) return { how: 'delete', key, element: '' }
  if (rng() < RESETS) return { how: 'remove', key, element }
  return { how: element.startsWith('m') ? 'put' : anyOf(rng, ['add', 'put'] as const), key, element }
}

/** More than the 1,000 entries that one tick of the upkeep visits. */
const LARGE_ELEMENTS = 1_050
const LARGE_EVERY_MS = 1_500

/** One client fills a value, and all change some of its elements. Then a client deletes it or gives it an expiry. */
export function drawLargeValue(rng: Rng, clients: readonly string[], untilMs: number): readonly Operation[] {
  const [key, letter] = ['large', anyOf(rng, ['f', 'm', 'z'])]
  const atShare = (from: number, to: number) =>
    ({ kind: 'change', atMs: Math.round(untilMs * between(rng, from, to)), client: anyOf(rng, clients), key }) as const
  const drawTarget = (): Target => drawChange(rng, key, `${letter}${Math.floor(rng() * NAMES.length)}`, 0)
  const how = anyOf(rng, ['delete', 'expire'] as const)
  const end = (): Operation => ({ ...atShare(0.6, 0.8), how, element: '', number: Math.ceil(between(rng, 0, 10)) })
  return [
    { ...atShare(0.4, 0.55), how: 'fill', element: letter, number: LARGE_ELEMENTS },
    ...drawValueOperations(rng, clients, untilMs, LARGE_EVERY_MS, drawTarget),
    end(),
    end(),
  ]
}

/** The windows of two rate limits. The long one is usually still open when the nodes have converged. */
const WINDOWS_MS = [3_000, 25_000] as const
const LIMITED_EVERY_MS = 700

/** Clients count hits in fixed windows, as a rate limiter does. */
export function drawRateLimits(rng: Rng, clients: readonly string[], untilMs: number): readonly Operation[] {
  return drawValueOperations(rng, clients, untilMs, LIMITED_EVERY_MS, () => {
    const ttlMs = anyOf(rng, WINDOWS_MS)
    return { how: 'add', key: `limit/${ttlMs}`, element: '', ttlMs }
  })
}

const BLOCKED_EVERY_MS = 3_000
/** The calls of one burst are about as far apart as the delay of replication. */
const BURST_MS = 20
const BURST_CHANGES = 3
/** 0 is no expiry. Most requests are replaced before they pass. */
const BLOCK_SECONDS = [0, 15, 40, 900] as const

/** One client requests a new expiry while others change the value, as when a rate limiter blocks a busy caller. */
export function drawBlocks(rng: Rng, clients: readonly string[], untilMs: number): readonly Operation[] {
  return drawValueOperations(rng, clients, untilMs - BURST_MS, BLOCKED_EVERY_MS, drawRequest).flatMap((request) => {
    const changes = Array.from({ length: BURST_CHANGES }, (): Operation => {
      const atMs = request.atMs + Math.round(rng() * BURST_MS)
      const isCounter = request.key === 'blocked/counter'
      const target = isCounter
        ? ({ how: 'add', element: '', ttlMs: 25_000 } as const)
        : drawChange(rng, request.key, 'fa', 0)
      return { kind: 'change', atMs, client: anyOf(rng, clients), key: request.key, number: 1, ...target }
    })
    return [request, ...changes]
  })
}

function drawRequest(rng: Rng): Target {
  const seconds = anyOf(rng, BLOCK_SECONDS)
  const key = anyOf(rng, ['blocked/counter', 'blocked/counter', 'blocked/map'])
  if (key === 'blocked/map' || rng() < 0.5) return { how: 'expire', key, element: '', number: seconds }
  return { how: 'set', key, element: '', ...(seconds > 0 && { ttlMs: 1_000 * seconds }) }
}

/** Share of changes whose connection breaks, after which their client reconnects to the same node. */
const RECONNECTING_SHARE = 0.06

export function withReconnects(rng: Rng, operations: readonly Operation[]): readonly Operation[] {
  return operations.map((one) => {
    const reconnects = one.kind === 'change' && rng() < RECONNECTING_SHARE
    return reconnects ? { ...one, loses: anyOf(rng, ['request', 'answer'] as const) } : one
  })
}
