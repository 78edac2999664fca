/** The workloads of a healthy cluster. Each rejects if the store returns a wrong result. */

import assert from 'node:assert/strict'
import { inLanes } from '../../support/lanes.ts'
import { callsPerSecond } from '../rounds.ts'
import { checkReplicated, checkValue, containsAll, STOCK, stockSerials, valueFor } from './contents.ts'
import type { Entry, Token, Value } from './store.ts'
import { CALLERS, latency, type Reading, ROUND_TRIP_MS, type Trial, throughput } from './trial.ts'

const KEYS_PER_WRITER = 4
const CONNECT_LANES = 20
const WARM_UP_SWAPPERS = 8
/** A prime, so that successive reads are far apart. */
const READ_STRIDE = 4_999

let lastSerial = 0

export function gets(trial: Trial): Promise<Reading> {
  let position = 0
  return throughput(trial, async () => {
    position = (position + READ_STRIDE) % trial.options.keys
    const serial = position
    checkValue(await trial.kv.get(STOCK + serial), serial)
  })
}

export async function puts(trial: Trial): Promise<Reading> {
  const written = new Map<string, number>()
  const counts: number[] = []
  const reading = await throughput(trial, async (caller) => {
    const count = counts[caller] ?? 0
    const key = `put.${caller}.${count % KEYS_PER_WRITER}`
    await trial.kv.put(key, valueFor(count))
    counts[caller] = count + 1
    written.set(key, count)
  })
  await checkReplicated(trial, written)
  return reading
}

export async function lonePut(trial: Trial): Promise<Reading> {
  const key = newKey()
  const reading = await latency(trial, async (stopClock) => {
    await trial.kv.put(key, nextValue())
    stopClock()
  })
  await checkMajorityWrite(trial, key, reading)
  return reading
}

export async function loneSwap(trial: Trial): Promise<Reading> {
  const key = newKey()
  const firstToken = await trial.kv.swap(key, nextValue(), undefined)
  if (!trial.cluster.isDistant) await swapConcurrently(trial)
  let token = firstToken
  const reading = await latency(trial, async (stopClock) => {
    token = await trial.kv.swap(key, nextValue(), token)
    stopClock()
  })
  await assert.rejects(trial.kv.swap(key, valueFor(-1), firstToken), 'an outdated compare-and-swap succeeded')
  await checkMajorityWrite(trial, key, reading)
  return reading
}

/** Each caller has two accounts of its own. It reads both, and moves one unit on condition that neither has changed. */
export async function transfers(trial: Trial): Promise<Reading> {
  const { transactions } = trial.kv
  assert.ok(transactions)
  const accountsOf = (caller: number) => [`debit.${caller}`, `credit.${caller}`] as const
  const read = ([from, to]: readonly [string, string]) => Promise.all([transactions.read(from), transactions.read(to)])
  const plus = (entry: Entry, amount: number): Entry => ({ ...entry, value: valueFor(entry.value.serial + amount) })
  const balances = new Map<string, number>()
  await inLanes(CALLERS, CALLERS, async (caller) => {
    for (const key of accountsOf(caller)) await trial.kv.swap(key, valueFor(0), undefined)
  })
  const [, outdated] = await read(accountsOf(0))
  const reading = await throughput(trial, async (caller) => {
    const [from, to] = await read(accountsOf(caller))
    await transactions.swapBoth(plus(from, -1), plus(to, 1))
    balances.set(from.key, (balances.get(from.key) ?? 0) - 1).set(to.key, (balances.get(to.key) ?? 0) + 1)
  })
  const [current] = await read(accountsOf(0))
  await assert.rejects(transactions.swapBoth(plus(current, -1), outdated), 'an outdated transfer succeeded')
  await checkReplicated(trial, balances)
  return reading
}

/** Each lock has a new name, as with one lock per order, and is released at once. */
export async function locks(trial: Trial): Promise<Reading> {
  const { lock } = trial.kv
  assert.ok(lock)
  const reading = await throughput(trial, async () => {
    const release = await lock(newKey())
    await release()
  })
  const name = newKey()
  const release = await lock(name)
  await assert.rejects(lock(name), 'a lock was granted twice')
  await release()
  return reading
}

export function scan(trial: Trial): Promise<Reading> {
  const serials = stockSerials(trial)
  return latency(trial, async (stopClock) => {
    const values = await trial.kv.scan(STOCK)
    stopClock()
    assert.equal(values.length, serials.length)
    assert.ok(containsAll(values, serials), 'a scan has missed values')
  })
}

/** From the start of a put until the last watcher has the value. Each has its own connection to the remote member. */
export async function fanOut(trial: Trial, watchers: number): Promise<Reading> {
  const { driver, kv, remote, scope } = trial
  const key = newKey()
  let onValue: ((watcher: number, value: Value) => void) | undefined
  await inLanes(CONNECT_LANES, watchers, async (watcher) => {
    const connection = scope.keep(await driver.connect(remote))
    await connection.watch(key, (value) => onValue?.(watcher, value))
  })
  return latency(trial, async (stopClock) => {
    const sent = nextValue()
    const received = new Map<number, Value>()
    const delivery = new Promise<void>((resolve) => {
      onValue = (watcher, value) => {
        received.set(watcher, value)
        if (received.size === watchers) resolve()
      }
    })
    await Promise.all([delivery.then(stopClock), kv.putAndPublish?.(key, sent) ?? kv.put(key, sent)])
    for (const value of received.values()) checkValue(value, sent.serial)
  })
}

/** A lone caller mostly waits for disks, and so makes too few calls for V8 to compile their code. */
async function swapConcurrently({ kv, options }: Trial): Promise<void> {
  const tokens: Token[] = []
  await callsPerSecond(WARM_UP_SWAPPERS, options.warmUpMs, async (caller) => {
    tokens[caller] = await kv.swap(`warm.${caller}`, nextValue(), tokens[caller])
  })
}

async function checkMajorityWrite(trial: Trial, key: string, { figure }: Reading): Promise<void> {
  // The timer of each direction can fire a millisecond early.
  if (trial.cluster.isDistant) assert.ok(figure >= ROUND_TRIP_MS - 2, 'a write took less than a round trip')
  await checkReplicated(trial, new Map([[key, lastSerial]]))
}

function newKey(): string {
  return `lone.${++lastSerial}`
}

function nextValue(): Value {
  return valueFor(++lastSerial)
}
