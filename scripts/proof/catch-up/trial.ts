/** One node catches up with another over a narrow link while writes continue. Afterwards both must hold the same data. */

import { setTimeout as sleep } from 'node:timers/promises'
import { NarrowLink } from '../../support/narrow-link.ts'
import { Scope } from '../../support/scope.ts'
import { until } from '../../support/until.ts'
import type { Build } from '../release.ts'
import { LinkedNode, type PeakMemory } from './linked-node.ts'
import { CLOCK_KEY, PAGE_BYTES, SteadyLoad } from './steady-load.ts'

export const LINK_BYTES_PER_SECOND = 2_000_000
/** A ready node has caught up when it shows a write that is at most this old. */
const LAG_MS_MAX = 1_000
const SAMPLE_MS = 500
/** A node gets the time of three copies, as in the simulator, and this time to start and connect. */
const COPIES_MAX = 3
const START_MS = 20_000
const SETTLE_MS = 30_000

export interface Trial {
  readonly sender: Build
  readonly receiver: Build
  /** For both nodes. */
  readonly flags: readonly string[]
  /**
   * All pages are replaced while a `returning` or a `forgotten` receiver is down. For the latter, the sender also
   * collects its tombstones, which makes a reconciliation necessary in every version.
   */
  readonly arrival: 'new' | 'returning' | 'forgotten'
  /** A cache gets new keys all the time. Otherwise the pages are overwritten. */
  readonly isCache: boolean
  readonly dataBytes: number
  /** The share of the link that the written values take. */
  readonly writeShare: number
}

export interface Outcome {
  /** From the start of the receiver's process. */
  readonly tookMs: number
  /** The share that the load has really reached. */
  readonly writeShare: number
  readonly sender: PeakMemory
  readonly receiver: PeakMemory
  readonly receiverCounters: Readonly<Record<string, number>>
}

interface Pair {
  readonly sender: LinkedNode
  readonly receiver: LinkedNode
}

/** The time of one copy over the part of the link that the writes leave free. */
export function copyMsOf({ dataBytes, writeShare }: Trial): number {
  return (1_000 * dataBytes) / (LINK_BYTES_PER_SECOND * (1 - writeShare))
}

/** Throws if the receiver does not catch up in time, if a write fails, or if the nodes end with wrong data. */
export async function runTrial(trial: Trial): Promise<Outcome> {
  await using scope = new Scope()
  const link = new NarrowLink()
  const sender = await LinkedNode.at(scope, link, 0)
  const receiver = await LinkedNode.at(scope, link, 1)
  const pair = { sender, receiver }
  const startReceiver = (): Promise<void> => receiver.start(trial.receiver, [...trial.flags, '--seeds', sender.address])
  await sender.start(trial.sender, trial.flags)
  const pageKeys = trial.isCache ? Number.POSITIVE_INFINITY : Math.ceil(trial.dataBytes / PAGE_BYTES)
  const load = scope.keep(new SteadyLoad(sender.client, pageKeys))
  await load.fill(trial.dataBytes)
  if (trial.arrival !== 'new') {
    await startReceiver()
    await untilEqual(pair)
    await receiver.stop()
    await load.fill(trial.dataBytes)
  }
  if (trial.arrival === 'forgotten') await forgetReceiver(pair)

  link.bytesPerSecond = LINK_BYTES_PER_SECOND
  const pagesBefore = load.pagesWritten
  load.start(trial.writeShare * LINK_BYTES_PER_SECOND)
  const [tookMs] = await Promise.all([untilCaughtUp(pair, START_MS + COPIES_MAX * copyMsOf(trial)), startReceiver()])
  const writeShare = (1_000 * (load.pagesWritten - pagesBefore) * PAGE_BYTES) / tookMs / LINK_BYTES_PER_SECOND
  const receiverCounters = (await receiver.client.admin.status()).counters
  const outcome = { tookMs, writeShare, sender: sender.peakMemory, receiver: receiver.peakMemory, receiverCounters }

  await load.stop()
  await untilEqual(pair)
  for (const node of [sender, receiver]) await checkEntries(node, load)
  return outcome
}

async function forgetReceiver({ sender, receiver }: Pair): Promise<void> {
  await until(
    'the receiver counts as down',
    SETTLE_MS,
    async () => (await sender.client.admin.status()).members.alive === 1,
  )
  await sender.client.admin.forget(receiver.name)
  await until(
    'the tombstones are collected',
    SETTLE_MS,
    async () => (await sender.client.admin.status()).tombstones === 0,
  )
}

function untilCaughtUp({ sender, receiver }: Pair, limitMs: number): Promise<number> {
  return until('the receiver is ready and has caught up', Math.round(limitMs), async () => {
    await Promise.all([sender.status(), receiver.status(), sleep(SAMPLE_MS)])
    const writtenMs = await receiver.getIfReady(CLOCK_KEY)
    return writtenMs !== undefined && performance.now() - Number(writtenMs) <= LAG_MS_MAX
  })
}

function untilEqual({ sender, receiver }: Pair): Promise<number> {
  return until('both nodes have the same fingerprint', SETTLE_MS, async () => {
    const [one, other] = await Promise.all([sender.status(), receiver.status(), sleep(SAMPLE_MS)])
    return one?.fingerprint !== undefined && one.fingerprint === other?.fingerprint
  })
}

async function checkEntries(node: LinkedNode, load: SteadyLoad): Promise<void> {
  await load.check(node.client)
  // A repair would hide a transfer that has left something out.
  const { fingerprintDiffers = 0 } = (await node.client.admin.status()).counters
  if (fingerprintDiffers > 0) throw new Error(`${node.name} has repaired differences that no write explains`)
}
