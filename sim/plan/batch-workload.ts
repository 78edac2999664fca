/**
 * Generates agreed batches and single-key agreed calls at all nodes. They work on one *bank* after the other: a few
 * accounts, a setting that only plain writes change, and receipts. Every write has a value of its own, so a read shows
 * exactly which batch it has found.
 */

import type { Rng } from '../../src/core/model/rng.ts'
import { anyOf, between, pauseMs, shuffled } from '../faults/family/draw.ts'
import type { Cast } from '../faults/family/fault-family.ts'
import { AGREED_PREFIX, agreedCall, type KeyCall } from '../faults/node/agreed-calls.ts'
import type { Step } from './plan.ts'
import { clientNames } from './swarm.ts'

export interface BatchWorkloadShape {
  readonly fromMs: number
  readonly untilMs: number
  /** The mean time between two calls. */
  readonly everyMs: number
  /** How long the calls use each bank. Short histories keep the search for an order fast. */
  readonly bankMs: number
  readonly accounts: number
  /** The fraction of puts with a `ttl`. */
  readonly expiringShare: number
}

/** The numbers of a bank's keys, relative to its first account. */
const KEYS_PER_BANK = 100
const SETTING = 9
const FIRST_RECEIPT = 10
const TTL_MS_MAX = 1_500
/** Some calls return to the previous bank, so that they also meet batches that were interrupted long ago. */
const RETURNING_SHARE = 0.15
const SINGLES = ['read', 'read', 'read', 'read', 'swap', 'swap', 'put', 'delete', 'create'] as const
const BATCHES = ['transfer', 'transfer', 'receipt', 'guarded', 'guarded', 'audit', 'mixed', 'mixed'] as const
const CHANGES = ['swap', 'put', 'put', 'delete', 'erase', 'create', 'check'] as const

export function drawAgreedBatches(rng: Rng, cast: Cast, shape: BatchWorkloadShape): readonly Step[] {
  const steps: Step[] = []
  const receiptCounts: number[] = []
  for (let atMs = shape.fromMs; atMs < shape.untilMs; atMs += Math.ceil(pauseMs(rng, shape.everyMs))) {
    const latestBank = Math.floor((atMs - shape.fromMs) / shape.bankMs)
    const bank = Math.max(0, latestBank - Number(rng() < RETURNING_SHARE))
    const firstKey = bank * KEYS_PER_BANK
    const { node, value } = agreedCall.draw(rng, cast)
    const call = { kind: 'agreedCall', atMs, forMs: 0, node, value } as const
    const receiptCount = receiptCounts[bank] ?? 0
    const newReceipt = FIRST_RECEIPT + (receiptCount % (KEYS_PER_BANK - FIRST_RECEIPT))
    const placed = <How>({ how, key }: KeyCall<How>): KeyCall<How> => {
      const expiry = rng() < shape.expiringShare ? { ttlMs: Math.ceil(between(rng, 1, TTL_MS_MAX)) } : {}
      return { how, key: firstKey + key, ...expiry }
    }
    const turn = rng()
    if (turn < 0.04) {
      const changes = [{ key: AGREED_PREFIX + (firstKey + SETTING), value: `plain ${steps.length}` }]
      steps.push({ kind: 'batch', atMs, client: anyOf(rng, clientNames(cast.names.length)), changes })
    } else if (turn < 0.12) {
      const key = anyOf(rng, [SETTING, Math.max(FIRST_RECEIPT, newReceipt - 1)])
      steps.push({ ...call, how: 'read', key: firstKey + key })
    } else if (turn < 0.5) {
      steps.push({ ...call, ...placed({ how: anyOf(rng, SINGLES), key: Math.floor(rng() * shape.accounts) }) })
    } else {
      const parts = drawBatch(rng, shape.accounts, newReceipt)
      if (parts.some(({ key }) => key === newReceipt)) receiptCounts[bank] = receiptCount + 1
      const [first, ...also] = shuffled(rng, parts).map(placed) as [KeyCall, ...KeyCall[]]
      steps.push({ ...call, ...first, also })
    }
  }
  return steps
}

function drawBatch(rng: Rng, accountCount: number, newReceipt: number): readonly KeyCall[] {
  const accounts = shuffled(rng, [...Array(accountCount).keys()])
  const [from = 0, to = 0] = accounts
  const some = accounts.slice(0, anyOf(rng, [2, 2, 3, accountCount]))
  const transfer: readonly KeyCall[] = [from, to].map((key) => ({ how: 'swap', key }))
  switch (anyOf(rng, BATCHES)) {
    case 'transfer':
      return transfer
    case 'receipt':
      return [...transfer, { how: 'create', key: newReceipt }]
    case 'guarded':
      return [
        { how: 'check', key: anyOf(rng, [from, from, SETTING]) },
        { how: anyOf(rng, ['swap', 'put', 'erase'] as const), key: to },
      ]
    case 'audit':
      return some.map((key) => ({ how: 'check', key }))
    case 'mixed':
      return some.map((key) => ({ how: anyOf(rng, CHANGES), key }))
  }
}
