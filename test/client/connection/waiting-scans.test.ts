/** A scan that the node refuses a snapshot waits for its turn. */

import { expect, it } from 'vitest'
import { COMPLETION_MS_MAX } from '../../../src/client/store/running-calls.ts'
import { SNAPSHOT_IDLE_MS } from '../../../src/core/store/scan-snapshots.ts'
import { PAGE_ENTRIES_MAX, SESSION_SCANS_MAX } from '../../../src/server/session-scans.ts'
import { connected, errorOf } from '../../support/virtual-client.ts'

const KEYS = PAGE_ENTRIES_MAX + 2

async function filled(): ReturnType<typeof connected> {
  const bench = await connected()
  void bench.kv.batch(Array.from({ length: KEYS }, (_, at) => ({ type: 'put', key: `k${at}`, value: 'v' })))
  await bench.time.settle()
  return bench
}

/** The client has opened as many scans as the node allows, and does not continue them. */
async function withoutSnapshots() {
  const bench = await filled()
  const open = Array.from({ length: SESSION_SCANS_MAX }, () => bench.kv.keys())
  for (const scan of open) void scan.next()
  await bench.time.settle()
  return { ...bench, open }
}

it('a scan beyond the limit begins when another one ends', async () => {
  const { kv, time, open } = await withoutSnapshots()
  const keys = kv.keys().toArray()
  await time.settle()
  await open[0]?.return()
  await time.settle()
  expect(await keys).toHaveLength(KEYS)
})

it('it begins when the node has dropped the snapshots of abandoned scans', async () => {
  const { kv, time } = await withoutSnapshots()
  const keys = kv.keys({ timeout: 2 * SNAPSHOT_IDLE_MS }).toArray()
  await time.advance(SNAPSHOT_IDLE_MS + 2_000)
  expect(await keys).toHaveLength(KEYS)
})

it('it fails with the refusal at its timeout', async () => {
  const { kv, time } = await withoutSnapshots()
  const error = errorOf(kv.keys({ timeout: 1_200 }).toArray())
  await time.advance(1_200)
  expect(await error).toMatchObject({ code: 'ERR_OVERLOADED' })
})

it('its signal ends the wait', async () => {
  const { kv, time } = await withoutSnapshots()
  const controller = new AbortController()
  const error = errorOf(kv.keys({ signal: controller.signal }).toArray())
  await time.settle()
  controller.abort()
  expect(await error).toMatchObject({ code: 'ERR_ABORTED' })
})

it('closing the client ends the wait', async () => {
  const { kv, time } = await withoutSnapshots()
  const error = errorOf(kv.keys().toArray())
  await time.settle()
  await time.result(kv.close(), COMPLETION_MS_MAX)
  expect(await error).toMatchObject({ code: 'ERR_CLOSED' })
})
