/** Agreed batches move money among three real nodes through kills, partitions and a rolling restart, and none tears. */

import { expect, it } from 'vitest'
import { anyOf, shuffled } from '../../sim/faults/family/draw.ts'
import { seededRng } from '../../sim/seeded-rng.ts'
import type { Store } from '../../src/client/store/store.ts'
import { HearsayError } from '../../src/core/errors.ts'
import type { LocalCluster } from '../../src/local/index.ts'
import { depth } from '../support/depth.ts'
import { startProcesses } from '../support/nodes.ts'
import { PATIENCE_MS } from '../support/patience.ts'

const ACCOUNTS = ['a', 'b', 'c', 'd', 'e', 'f'].map((name) => `accounts/${name}`)
const OPENING_BALANCE = 100
const TOTAL = ACCOUNTS.length * OPENING_BALANCE
const TELLERS_PER_NODE = 2
/** The transfers that must succeed before, during and after each fault. */
const TRANSFERS_PER_PHASE = 8
const BRIEFLY = { agree: true, timeout: 3_000 } as const
const PATIENTLY = { agree: true, timeout: PATIENCE_MS } as const

interface Transfer {
  readonly from: string
  readonly to: string
  readonly amount: number
  outcome: 'committed' | 'refused' | 'unknown'
}

class Bank {
  /** By the key of the receipt, whose value is the amount. */
  readonly transfers = new Map<string, Transfer>()
  /** The totals of the reads that a batch of checks has validated. */
  readonly auditedTotals: number[] = []
  committedCount = 0
  isOpen = true
  readonly #rng = seededRng(1)

  async work(cluster: LocalCluster, node: string): Promise<void> {
    const kv = cluster.connect<number>(node, { discover: false })
    while (this.isOpen) {
      try {
        await (this.#rng() < 0.2 ? this.#audit(kv) : this.#transfer(kv))
      } catch (error) {
        if (!isExpected(error)) throw error
        await cluster.sleep(this.#rng() * 20)
      }
    }
  }

  async #transfer(kv: Store<number>): Promise<void> {
    const [debit, credit] = await readAccounts(kv, shuffled(this.#rng, ACCOUNTS).slice(0, 2), this.#rng() < 0.5)
    if (debit === undefined || credit === undefined) throw new Error('an account is missing')
    const receipt = `receipts/${this.transfers.size}`
    // The amounts differ, so that two torn transfers do not cancel each other.
    const amount = this.transfers.size + 1
    const transfer: Transfer = { from: debit.key, to: credit.key, amount, outcome: 'unknown' }
    this.transfers.set(receipt, transfer)
    try {
      await kv.batch(
        [
          { type: 'put', key: debit.key, value: debit.value - amount, ifVersion: debit.version },
          { type: 'put', key: credit.key, value: credit.value + amount, ifVersion: credit.version },
          { type: 'put', key: receipt, value: amount, ifVersion: null },
        ],
        BRIEFLY,
      )
      transfer.outcome = 'committed'
      this.committedCount++
    } catch (error) {
      if (isExpected(error) && error.maybeApplied !== true) transfer.outcome = 'refused'
      throw error
    }
  }

  async #audit(kv: Store<number>): Promise<void> {
    const entries = await readAccounts(kv, ACCOUNTS, false)
    await kv.batch(
      entries.map(({ key, version }) => ({ type: 'check', key, ifVersion: version })),
      BRIEFLY,
    )
    this.auditedTotals.push(entries.reduce((sum, { value }) => sum + value, 0))
  }
}

async function readAccounts(kv: Store<number>, keys: readonly string[], agree: boolean) {
  const entries = await Promise.all(keys.map((key) => kv.getEntry(key, { ...BRIEFLY, agree })))
  return entries.filter((entry) => entry !== undefined)
}

function isExpected(error: unknown): error is HearsayError {
  return (
    error instanceof HearsayError && (error.retryable || error.maybeApplied || error.code === 'ERR_VERSION_CHANGED')
  )
}

/** Each fault strikes one node, and resolves with the function that ends it. */
function faultsOf(cluster: LocalCluster, node: string): readonly (() => Promise<() => Promise<void>>)[] {
  const others = cluster.nodes.filter((name) => name !== node)
  return [
    () => cluster.crash(node).then(() => () => cluster.start(node)),
    () => cluster.partition([node], others),
    () => cluster.pause(node).then(() => () => cluster.resume(node)),
  ]
}

it('keeps the total, and applies exactly the transfers that have a receipt', async () => {
  const cluster = await startProcesses()
  const clerk = cluster.connect<number>()
  await clerk.batch(
    ACCOUNTS.map((key) => ({ type: 'put', key, value: OPENING_BALANCE, ifVersion: null })),
    PATIENTLY,
  )
  await cluster.converged()
  const bank = new Bank()
  const tellers = cluster.nodes.flatMap((node) => Array.from({ length: TELLERS_PER_NODE }, () => node))
  const work = Promise.all(tellers.map((node) => bank.work(cluster, node)))
  const progress = async (): Promise<void> => {
    const wanted = bank.committedCount + TRANSFERS_PER_PHASE
    await Promise.race([work, expect.poll(() => bank.committedCount).toBeGreaterThanOrEqual(wanted)])
  }
  const rng = seededRng(2)
  const rounds = Array.from({ length: depth(2, 12) }, () => faultsOf(cluster, anyOf(rng, cluster.nodes)))
  const rollingRestart = cluster.nodes.map((node) => () => cluster.stop(node).then(() => () => cluster.start(node)))
  try {
    for (const strike of [...rounds.flat(), ...rollingRestart]) {
      await progress()
      const end = await strike()
      await progress()
      await end()
    }
    await progress()
  } finally {
    bank.isOpen = false
  }
  await work

  const balances = new Map(ACCOUNTS.map((key) => [key, OPENING_BALANCE]))
  for (const [receipt, { from, to, amount, outcome }] of bank.transfers) {
    const found = await clerk.get(receipt, PATIENTLY)
    const isApplied = outcome === 'unknown' ? found !== undefined : outcome === 'committed'
    expect(found, `${receipt}, which is ${outcome}`).toBe(isApplied ? amount : undefined)
    if (isApplied) balances.set(from, (balances.get(from) ?? 0) - amount).set(to, (balances.get(to) ?? 0) + amount)
  }
  for (const [key, balance] of balances) expect(await clerk.get(key, PATIENTLY), key).toBe(balance)
  expect(new Set(bank.auditedTotals)).toEqual(new Set([TOTAL]))
  await cluster.converged()
  for (const node of cluster.nodes)
    expect(await cluster.connect(node, { discover: false }).getMany(ACCOUNTS), node).toEqual([...balances.values()])
})
