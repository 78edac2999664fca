/** A client whose new node lacks its writes tells the program, even if nothing was reading during the failover. */

import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { asInternalRead } from '../../../src/client/calls/internal-read.ts'
import type { Client } from '../../../src/client/client.ts'
import { COVER_MS } from '../../../src/client/store/watch-resume.ts'
import { take } from '../../support/store-suite.ts'
import { A, B, errorOf, withTwoNodes } from '../../support/virtual-client.ts'

const BEHIND = expect.objectContaining({ code: 'ERR_BEHIND' })

/** Only A gets "paid", and then dies. `open` runs before that. */
async function afterLoss<T>(open?: (kv: Client<string>) => T) {
  const setup = withTwoNodes()
  const { time, net, a, b, kv } = setup
  await time.result(kv.put('order', 'open'))
  b.copy('order', a)
  const opened = open?.(kv) as T
  await time.result(kv.put('order', 'paid'))
  net.kill(A)
  await time.advance(10 * COVER_MS)
  return { ...setup, opened }
}

describe('a read after an idle failover', () => {
  it.each(
    Object.entries<(kv: Client<string>) => Promise<unknown>>({
      get: (kv) => kv.get('order'),
      has: (kv) => kv.has('order'),
      getMany: (kv) => kv.getMany(['order', 'other']),
      scan: (kv) => kv.scan().toArray(),
      count: (kv) => kv.count(),
      counter: (kv) => kv.counter('visits').get(),
      update: (kv) => kv.update('order', () => 'shipped'),
    }),
  )('fails once: %s', async (_name, read) => {
    const { time, kv } = await afterLoss()
    expect(await time.result(errorOf(read(kv)))).toEqual(BEHIND)
    expect(await time.result(kv.get('order'))).toBe('open')
  })

  it('fails together with the reads that are concurrent with it', async () => {
    const { time, kv } = await afterLoss()
    expect(await time.result(Promise.all([kv.get('other'), kv.get('order')].map(errorOf)))).toEqual([BEHIND, BEHIND])
  })

  it('succeeds if the node has caught up since', async () => {
    const { time, a, b, kv } = await afterLoss()
    b.copy('order', a)
    expect(await time.result(kv.get('order'))).toBe('paid')
  })

  it('is not overtaken by a later write', async () => {
    const { time, a, b, kv } = await afterLoss()
    b.copy('order', a)
    const [read] = await time.result(Promise.all([kv.get('order'), kv.delete('order')]))
    expect(read).toBe('paid')
  })

  it('fails after a further failover', async () => {
    const { time, net, kv, serve } = await afterLoss()
    net.kill(B)
    serve(B)
    await time.advance(10 * COVER_MS)
    expect(await time.result(errorOf(kv.get('order')))).toEqual(BEHIND)
  })

  it.each(
    Object.entries<(kv: Client<string>) => Promise<unknown>>({
      'a write': (kv) => kv.put('other', 'x'),
      'a mirror': (kv) => kv.mirror({ onReset: () => {} }).ready,
      'the probe of an adapter': (kv) => kv.has('order', asInternalRead()),
      'an aborted read': (kv) => {
        const caller = new AbortController()
        const read = errorOf(kv.get('order', { signal: caller.signal }))
        caller.abort()
        return read
      },
    }),
  )('still fails after %s', async (_name, call) => {
    const { time, kv } = await afterLoss()
    await time.result(call(kv))
    await time.settle()
    expect(await time.result(errorOf(kv.get('order')))).toEqual(BEHIND)
  })
})

describe('a watch that opens after an idle failover', () => {
  it('begins with a reset', async () => {
    const { time, kv } = await afterLoss()
    expect(await time.result(take(kv.watch(), 2))).toMatchObject([{ type: 'reset' }, { value: 'open' }])
  })

  it('begins as usual if the node has caught up since', async () => {
    const { time, a, b, kv } = await afterLoss()
    b.copy('order', a)
    expect(await time.result(take(kv.watch(), 1))).toMatchObject([{ value: 'paid' }])
  })
})

describe('a mirror', () => {
  it('reports that it went back, and continues', async () => {
    const onReset = vi.fn()
    const { opened: mirror } = await afterLoss((kv) => kv.mirror({ onReset }))
    expect(onReset.mock.calls).toEqual([[BEHIND]])
    expect(mirror.get('order')).toBe('open')
  })

  it('reports the loss before it is ready, if it opens later', async () => {
    const { time, kv } = await afterLoss()
    const onReset = vi.fn()
    expect(await time.result(kv.mirror({ onReset }).ready.then(() => [...onReset.mock.calls]))).toEqual([[BEHIND]])
  })

  it('warns on the console by default, and keeps onError for undecodable values', async () => {
    const warn = vi.spyOn(console, 'warn').mockImplementation(() => {})
    onTestFinished(() => warn.mockRestore())
    const onError = vi.fn()
    await afterLoss((kv) => kv.mirror({ onError }))
    expect(warn).toHaveBeenCalledWith(expect.stringContaining('ERR_BEHIND'))
    expect(onError).not.toHaveBeenCalled()
  })
})
