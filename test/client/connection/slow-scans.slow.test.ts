/** A scan keeps its snapshot while its reader makes progress, and only then. */

import { describe, expect, it } from 'vitest'
import { typedScan } from '../../../src/cli/records/typed-scan.ts'
import type { Client } from '../../../src/client/client.ts'
import { SCAN_PAGE_ENTRIES } from '../../../src/client/store/scan-pages.ts'
import { invalidArgument } from '../../../src/core/errors.ts'
import { SNAPSHOT_IDLE_MS } from '../../../src/core/store/scan-snapshots.ts'
import { A, B, connected, errorOf } from '../../support/virtual-client.ts'

const KEYS = Array.from({ length: SCAN_PAGE_ENTRIES + 10 }, (_, at) => `k${String(at).padStart(4, '0')}`)
/** The reader pauses twice for this long, which together outlasts an unused snapshot. */
const PAUSE_MS = 0.6 * SNAPSHOT_IDLE_MS

type Item = string | { readonly key: string }

async function withKeys() {
  const parts = await connected()
  parts.host.put(KEYS, 'x')
  await parts.time.settle()
  const keys: string[] = []
  /** Reads `count` further keys into `keys`, by default all. */
  const read = (scan: AsyncIterator<Item>, count = Number.POSITIVE_INFINITY): Promise<void> => {
    const reading = async (): Promise<void> => {
      for (let left = count; left > 0; left--) {
        const { done, value } = await scan.next()
        if (done) return
        keys.push(typeof value === 'string' ? value : value.key)
      }
    }
    return parts.time.result(reading(), 1)
  }
  return { ...parts, keys, read }
}

describe('a slow reader', () => {
  it.each<[string, (kv: Client<string>) => AsyncIterator<Item>, readonly string[]]>([
    ['scan', (kv) => kv.scan(), KEYS],
    ['keys in reverse', (kv) => kv.keys({ reverse: true }), [...KEYS].reverse()],
    ['a limit', (kv) => kv.keys({ limit: SCAN_PAGE_ENTRIES + 1 }), KEYS.slice(0, SCAN_PAGE_ENTRIES + 1)],
    ['an export', (kv) => typedScan(kv as Client<never>, {}), KEYS],
  ])('reads one whole snapshot with %s', async (_, open, expected) => {
    const { time, host, kv, keys, read } = await withKeys()
    const scan = open(kv)
    for (let pauses = 0; pauses < 2; pauses++) {
      await read(scan, 1)
      await time.advance(PAUSE_MS)
    }
    host.put(['a', 'z'], 'later')
    await read(scan)
    expect(keys).toEqual(expected)
  })

  it.each<[string, (kv: Client<string>) => AsyncIterator<Item>]>([
    ['scan', (kv) => kv.scan({ timeout: 1_000 })],
    ['an export', (kv) => typedScan(kv as Client<never>, {})],
  ])('is neither delayed nor stopped by a node that pauses in the middle of a page, with %s', async (_, open) => {
    const { time, net, kv, keys, read } = await withKeys()
    const scan = open(kv)
    await read(scan, 1)
    await time.advance(2_000)
    for (const end of net.ends) end.stalled = true
    await read(scan, 1)
    await time.advance(2_500)
    await read(scan, 1)
    for (const end of net.ends) end.resume()
    await read(scan)
    expect(keys).toEqual(KEYS)
  })

  it('receives no entry beyond its page while it keeps the snapshot', async () => {
    const { time, net, host, kv, keys, read } = await withKeys()
    const largeBytes = 50_000
    host.put(KEYS.slice(SCAN_PAGE_ENTRIES), 'x'.repeat(largeBytes))
    const scan = kv.scan()
    await read(scan, 1)
    const receivedBytes = (): number => net.ends[0]?.receivedBytes ?? Number.NaN
    const bytesBefore = receivedBytes()
    for (let pauses = 0; pauses < 5; pauses++) {
      await time.advance(PAUSE_MS)
      await read(scan, 1)
    }
    expect(receivedBytes() - bytesBefore).toBeLessThan(largeBytes)
    await read(scan)
    expect(keys).toEqual(KEYS)
  })

  it('completes its scan at a node that refuses renewals, as older ones do', async () => {
    const { time, host, kv, keys, read } = await withKeys()
    const scan = kv.keys()
    await read(scan, 1)
    for (const open of host.scans) {
      open.renew = () => {
        throw invalidArgument('the limit of a page must be at least 1')
      }
    }
    await time.advance(PAUSE_MS)
    await read(scan)
    expect(keys).toEqual(KEYS)
  })

  it('loses the snapshot once it stops reading', async () => {
    const { time, host, kv, read } = await withKeys()
    await read(kv.keys(), 1)
    await time.advance(SNAPSHOT_IDLE_MS + 1_000)
    expect(host.scans).toEqual([])
  })

  it('receives the rest of its page before it learns that the snapshot is gone', async () => {
    const { time, net, serve, host, kv, keys, read } = await withKeys()
    const scan = kv.keys()
    await read(scan, 1)
    serve(B, { host })
    net.kill(A)
    await time.advance(5_000)
    await read(scan, SCAN_PAGE_ENTRIES - 1)
    expect(keys).toHaveLength(SCAN_PAGE_ENTRIES)
    expect(await time.result(errorOf(scan.next()))).toMatchObject({ code: 'ERR_VIEW_LOST' })
  })
})
