/** A remote scan requests a page ahead for `toArray`, and borrows its values from the frame. */

import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { partsOf } from '../../../src/client/client-parts.ts'
import { type Codec, json } from '../../../src/client/codecs/codec.ts'
import { UnfinishedReads } from '../../../src/client/connection/unfinished-reads.ts'
import { LASTING_SLAB_BYTES } from '../../../src/core/store/table/value-slab.ts'
import { A, B, connected, errorOf } from '../../support/virtual-client.ts'

const KEYS = [...'abcdef']
/** Two of these fill a page. */
const LONG_JSON = JSON.stringify('x'.repeat(132_000))

async function withValues(value: string) {
  const parts = await connected()
  parts.host.put(KEYS, value)
  await parts.time.settle()
  return parts
}

/** Reads one entry, and prefetches the second. */
async function prefetching() {
  const parts = await withValues('x')
  const pages = partsOf(parts.kv).bytes.scan({}, { reverse: false, wantValues: true })
  await parts.time.result(pages.next(1), 1)
  pages.prefetch?.(1)
  return { ...parts, pages }
}

describe('a prefetched page', () => {
  it('is not consumed by a renewal', async () => {
    const { time, pages } = await prefetching()
    await time.result(pages.next(0), 1)
    expect((await time.result(pages.next(5), 1)).entries).toMatchObject([{ key: 'b' }])
    expect((await time.result(pages.next(1), 1)).entries).toMatchObject([{ key: 'c' }])
  })

  it('does not keep a closed scan open', async () => {
    const { time, host, pages } = await prefetching()
    const continued = vi.spyOn(UnfinishedReads.prototype, 'continued')
    onTestFinished(() => continued.mockRestore())
    pages.close()
    await time.settle()
    expect(host.scans).toEqual([])
    expect(continued).not.toHaveBeenCalled()
  })

  it('reports a lost snapshot when it is read', async () => {
    const { time, net, serve, host, pages } = await prefetching()
    serve(B, { host })
    net.kill(A)
    await time.advance(1_000)
    expect(await time.result(errorOf(pages.next(1)))).toMatchObject({ code: 'ERR_VIEW_LOST' })
  })

  it('is followed by further pages if skipped values leave room within the limit', async () => {
    const { time, host, kv } = await withValues('1')
    host.put(['a'], LONG_JSON.slice(1))
    host.put(['b'], LONG_JSON)
    const scan = kv.sub('', json).scan({ limit: 4, onError: () => {} })
    const entries = await time.result(scan.toArray(), 1)
    expect(entries.map(({ key }) => key)).toEqual([...'bcde'])
  })
})

it('does not let a codec that returns views retain the frame of a page', async () => {
  const { time, kv } = await withValues('x'.repeat(LASTING_SLAB_BYTES / 4))
  const views: Codec<Uint8Array> = { name: 'views', encode: (value) => value, decode: (stored) => stored }
  const [entry] = await time.result(kv.sub('', views).scan().toArray(), 1)
  expect(entry?.value.buffer.byteLength).toBeLessThanOrEqual(LASTING_SLAB_BYTES)
})
