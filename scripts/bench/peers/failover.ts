/**
 * Kills the leader, or the node of a hearsay client, and measures the longest time between two confirmed puts. Puts
 * start at a fixed rate without waiting for each other, so the request timeout of a client does not lengthen the gap.
 */

import assert from 'node:assert/strict'
import { setTimeout as sleep } from 'node:timers/promises'
import { checkReplicated, valueFor } from './contents.ts'
import { WAIT_MS } from './store.ts'
import type { Reading, Trial } from './trial.ts'

const INTERVAL_MS = 10
/** The confirmed puts before the kill, and again after it. */
const PUTS = 30

export async function gapAfterKill(trial: Trial): Promise<Reading> {
  const { cluster, driver, local, remote, scope, serverPids } = trial
  const victim = serverPids[cluster.members.indexOf(local)]
  assert.ok(victim !== undefined)
  const kv = scope.keep(await (driver.connectWithFailover?.() ?? driver.connect(remote)))
  const confirmed = new Map<string, number>()
  let nextSerial = 0
  let confirmedAtMs = performance.now()
  let gapMs = 0
  let lastError: unknown

  const put = async (serial: number): Promise<void> => {
    const key = `gap.${serial}`
    try {
      await kv.put(key, valueFor(serial))
    } catch (error) {
      lastError = error
      return
    }
    confirmed.set(key, serial)
    gapMs = Math.max(gapMs, performance.now() - confirmedAtMs)
    confirmedAtMs = performance.now()
  }
  const writeUntil = async (count: number): Promise<void> => {
    while (confirmed.size < count) {
      assert.ok(performance.now() - confirmedAtMs < WAIT_MS, `no put succeeds; the last error was ${lastError}`)
      void put(nextSerial++)
      await sleep(INTERVAL_MS)
    }
  }

  await writeUntil(PUTS)
  gapMs = 0
  process.kill(victim, 'SIGKILL')
  await writeUntil(nextSerial + PUTS)
  const reading = { figure: gapMs }
  await checkReplicated(trial, confirmed)
  return reading
}
