/** Nodes before 0.5.0 do not know the request that renews a scan. Their refusal must not disturb the reader. */

import { setTimeout as sleep } from 'node:timers/promises'
import { describe, expect, it } from 'vitest'
import { RELEASES } from '../../scripts/proof/release.ts'
import { typedScan } from '../../src/cli/records/typed-scan.ts'
import { bytes, connect } from '../../src/client/index.ts'
import { RENEW_MS, SCAN_PAGE_ENTRIES } from '../../src/client/store/scan-pages.ts'
import { createNode } from '../../src/index.ts'
import { QUIET } from '../support/nodes.ts'
import { useRelease } from './unpacked-release.ts'

const KEYS = Array.from({ length: SCAN_PAGE_ENTRIES + 10 }, (_, at) => `k${String(at).padStart(4, '0')}`)

describe.concurrent.each(RELEASES)('a node of $commit', (release) => {
  const released = useRelease(release)

  it('serves the whole snapshot to a reader that renews it', async () => {
    await using old = await released().createNode({ ...QUIET, name: 'old' })
    await Promise.all(KEYS.map((key) => old.put(key, 1)))
    await using client = await connect(old.url)
    const found: string[] = []
    for await (const key of client.keys()) {
      if (found.push(key) > 1) continue
      await old.put('later', 1)
      await sleep(RENEW_MS + 100)
    }
    expect(found).toEqual(KEYS)
  })

  it('completes an export whose first node has stopped in the middle of a page', async () => {
    await using old = await released().createNode({ ...QUIET, name: 'old' })
    await Promise.all(KEYS.map((key) => old.put(key, 1)))
    await using first = await createNode({ ...QUIET, seeds: [old.url] })
    await using client = await connect(first.url, { codec: bytes })
    const found: string[] = []
    for await (const { key } of typedScan(client, {})) {
      if (found.push(key) > 1) continue
      await first.close()
      await sleep(RENEW_MS + 100)
      await client.has(key)
    }
    expect(found).toEqual(KEYS)
  })
})
