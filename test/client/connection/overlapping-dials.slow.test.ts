/** A client finds a working node quickly: it learns of new members at once, and no hanging address delays it. */

import { describe, expect, it } from 'vitest'
import { seededRng } from '../../../sim/seeded-rng.ts'
import { type ConnectOptions, connectOver } from '../../../src/client/client.ts'
import { DIALS_MAX, HEAD_START_MS } from '../../../src/client/connection/node-search.ts'
import { HearsayError } from '../../../src/core/errors.ts'
import type { Transport } from '../../../src/core/ports.ts'
import { decodeClientFrame } from '../../../src/wire/client/codec.ts'
import type { MemoryEnd } from '../../support/memory-net.ts'
import { A, B, connected, errorOf, virtual } from '../../support/virtual-client.ts'

const C = 'ws://c:1'
const NEVER_MS = 1_000_000
/** The longest pause after a connection has ended. */
const PAUSE_MS = 200
const CONNECT_TIMEOUT_MS = 5_000
const MANY = Array.from({ length: 20 }, (_, at) => `ws://member${at}:1`)

function failDisk(): never {
  throw new HearsayError('ERR_DISK_FAILED', 'the disk has failed')
}

/** Nodes at A, B and C. `delays` says how long a dial of each address takes until its link opens. */
function withDelays(delays: Record<string, number>, urls = [A, B], options: ConnectOptions = {}) {
  const { time, net, serve } = virtual()
  const hosts = { a: serve(A).host, b: serve(B).host, c: serve(C).host }
  const links: MemoryEnd[] = []
  const transport: Transport = {
    dial(address, events) {
      let cancel = (): void => {}
      const link = net.dial(address, {
        ...events,
        opened() {
          cancel = time.after(delays[address] ?? 0, events.opened)
        },
        closed(reason) {
          cancel()
          events.closed(reason)
        },
      })
      links.push(link)
      return link
    },
  }
  const kv = connectOver({ transport, timers: time, clock: time, rng: seededRng(1) })(urls, options)
  const openAt = (): string[] => links.filter(({ over }) => !over).map(({ remote }) => remote)
  return { time, net, serve, ...hosts, links, kv, openAt }
}

describe('a client whose process is busy while it connects', () => {
  it.each([HEAD_START_MS + 100, CONNECT_TIMEOUT_MS + 100])('keeps its first address after %i ms', async (busyMs) => {
    const { time, kv, openAt } = withDelays({ [A]: busyMs + 20 })
    await time.settle()
    time.jump(busyMs)
    await time.result(kv.get('a'), HEAD_START_MS)
    expect(openAt()).toEqual([A])
  })
})

describe('a client whose first address hangs', () => {
  it.each<ConnectOptions>([{}, { failFast: true }, { token: async () => 'token' }])(
    'connects to the next one after the head start, with %o',
    async (options) => {
      const { time, kv, openAt } = withDelays({ [A]: NEVER_MS }, [A, B], options)
      await time.settle()
      await time.result(kv.get('a'), HEAD_START_MS)
      expect(openAt()).toEqual([B])
    },
  )

  it('gives each further address its own head start', async () => {
    const { time, kv, openAt } = withDelays({ [A]: NEVER_MS, [B]: NEVER_MS }, [A, B, C])
    await time.result(kv.get('a'), 2 * HEAD_START_MS)
    expect(openAt()).toEqual([C])
  })

  it('returns to an address that has refused the connection as soon as the first dial times out', async () => {
    const { time, net, serve, kv } = withDelays({ [A]: NEVER_MS })
    net.kill(B)
    await time.advance(600)
    serve(B)
    await time.advance(CONNECT_TIMEOUT_MS)
    expect(kv.status).toBe('open')
  })

  it('passes hanging given and discovered addresses when it reconnects', async () => {
    const delays = { [A]: 0, [B]: NEVER_MS }
    const { time, net, a, kv, openAt } = withDelays(delays, [A])
    a.announce(B, C)
    await time.result(kv.get('a'))
    delays[A] = NEVER_MS
    net.ends[0]?.other?.close('connection reset')
    await time.advance(PAUSE_MS + 2 * HEAD_START_MS)
    expect(openAt()).toEqual([C])
  })

  it('passes a hanging address after it has left a node that cannot write', async () => {
    const { time, a, c, kv } = withDelays({ [B]: NEVER_MS }, [A, B, C])
    a.write = failDisk
    await time.result(kv.put('a', 'x'), PAUSE_MS + HEAD_START_MS)
    expect(c.reads.get('a')).toBeDefined()
  })

  it('leaves no link or timer behind when it is closed while it dials', async () => {
    const { time, kv, openAt } = withDelays({ [A]: NEVER_MS, [B]: NEVER_MS }, [A, B, C])
    await time.advance(HEAD_START_MS)
    await time.result(kv.close())
    expect(openAt()).toEqual([])
    expect(time.armed).toBe(0)
  })
})

describe('a lease candidate whose node is not ready', () => {
  it('stays off the main connection to a discovered node, which could then never return', async () => {
    const { time, a, kv, links } = withDelays({}, [A])
    a.announce(B)
    await time.result(kv.get('a'))
    a.notReady = new HearsayError('ERR_NOT_READY', 'it reads its log')
    void errorOf(kv.acquire('lock'))
    await time.advance(PAUSE_MS)
    await time.result(kv.get('a'), PAUSE_MS)
    const main = links.find(({ remote }) => remote === B) ?? expect.unreachable()
    expect(main.sent.flatMap(decodeClientFrame).map(({ kind }) => kind)).not.toContain('compete')
  })
})

describe('a slow address', () => {
  it('wins if it answers first, and the other link carries no call', async () => {
    const { time, kv, links, openAt } = withDelays({ [A]: 1_000, [B]: 1_000 })
    await time.result(kv.put('a', 'x'), 1_000)
    const writes = links.flatMap(({ sent }) => sent.flatMap(decodeClientFrame)).filter(({ kind }) => kind === 'write')
    expect(writes).toHaveLength(1)
    expect(openAt()).toEqual([A])
  })

  it('is awaited with failFast, although the next address has refused', async () => {
    const { time, net, kv } = withDelays({ [A]: 3_000 }, [A, B], { failFast: true })
    net.kill(B)
    expect(await time.result(kv.get('a'), 3_000)).toBeUndefined()
  })

  it('is not the first to be dialled when its connection breaks', async () => {
    const { time, net, kv } = withDelays({ [A]: 400, [B]: 400 })
    await time.result(kv.get('a'), 400)
    net.kill(A)
    await time.advance(PAUSE_MS)
    expect(net.dialled).toEqual([A, B, B])
  })

  it('wins against a quick node that is not ready', async () => {
    const { time, a, kv, openAt } = withDelays({ [B]: 1_500 })
    a.notReady = new HearsayError('ERR_NOT_READY', 'it reads its log')
    await time.result(kv.get('a'), 9_000)
    expect(openAt()).toEqual([B])
  })

  it('wins against a quick node that cannot write', async () => {
    const { time, a, b, kv } = withDelays({ [B]: 1_500 })
    a.write = failDisk
    await time.result(kv.put('a', 'x'), 2_000)
    expect(b.reads.get('a')).toBeDefined()
  })

  it('wins against two quick nodes that cannot write', async () => {
    const { time, a, b, c, kv } = withDelays({ [B]: 1_500 }, [A, B, C])
    a.write = failDisk
    c.write = failDisk
    await time.result(kv.put('a', 'x'), 3_000)
    expect(b.reads.get('a')).toBeDefined()
  })

  it('wins against a quick node that drops every connection', async () => {
    const { time, links, openAt } = withDelays({ [B]: 1_500 })
    for (let step = 0; step < 40; step++) {
      await time.advance(100)
      for (const link of links) if (link.remote === A) link.other?.close('connection reset')
    }
    expect(links.filter(({ remote }) => remote === A)).toHaveLength(2)
    expect(openAt()).toEqual([B])
  })

  it('is reached even if its handshake outlasts the usual timeout and the other address hangs', async () => {
    const { time, kv } = withDelays({ [A]: 7_000, [B]: NEVER_MS })
    await time.advance(40_000)
    expect(kv.status).toBe('open')
  })

  it('fails calls with failFast once all dials have timed out', async () => {
    const { time, kv } = withDelays({ [A]: NEVER_MS, [B]: NEVER_MS }, [A, B], { failFast: true })
    expect(await time.result(errorOf(kv.get('a')), 5_000 + HEAD_START_MS)).toMatchObject({ code: 'ERR_UNREACHABLE' })
  })
})

describe('a client during an outage', () => {
  /** The client has discovered 20 members that hang, and has just lost its connection to A. */
  async function withHangingMembers() {
    const parts = withDelays(Object.fromEntries(MANY.map((url) => [url, NEVER_MS])), [A])
    for (const url of MANY) parts.net.listen(url, () => ({ opened() {}, frame() {}, drained() {}, closed() {} }))
    parts.a.announce(...MANY)
    await parts.time.result(parts.kv.get('a'))
    parts.net.kill(A)
    return parts
  }

  it('limits the dials in progress', async () => {
    const { time, openAt } = await withHangingMembers()
    let most = 0
    for (let ms = 0; ms < 60_000; ms += HEAD_START_MS) {
      await time.advance(HEAD_START_MS)
      most = Math.max(most, openAt().length)
    }
    expect(most).toBe(DIALS_MAX)
  })

  it('returns to its given address after one timeout, however many discovered ones hang', async () => {
    const { time, serve, openAt } = await withHangingMembers()
    await time.advance(1_000)
    serve(A)
    await time.advance(CONNECT_TIMEOUT_MS)
    expect(openAt()).toEqual([A])
  })

  it('keeps its backoff if the nodes are slow to refuse', async () => {
    const { time, links } = withDelays({ [A]: 800, [B]: 800, [C]: 800 }, [A, B, C], { cluster: 'another' })
    await time.advance(120_000)
    expect(links.length).toBeLessThan(35)
  })

  it('gives the longer timeout to only one of its dials', async () => {
    const delays = { [A]: 1_500, [B]: NEVER_MS, [C]: NEVER_MS }
    const { time, net, links, openAt } = withDelays(delays, [A, B, C])
    await time.advance(1_400)
    // A slow handshake earns the longer timeout.
    const [link] = links
    if (link !== undefined) link.stalled = true
    await time.advance(1_500)
    link?.resume()
    await time.settle()
    net.kill(A)
    await time.advance(2 * CONNECT_TIMEOUT_MS)
    expect(openAt()).toEqual([B])
  })

  it('calls the token function once for each address with failFast', async () => {
    let calls = 0
    const token = async (): Promise<string> => `token ${++calls}`
    const { time, net, kv } = withDelays({ [A]: NEVER_MS }, [A, B], { failFast: true, token })
    net.kill(B)
    await time.settle()
    await time.result(errorOf(kv.get('a')), CONNECT_TIMEOUT_MS)
    expect(calls).toBe(2)
  })
})

describe('a change of the members', () => {
  it('reaches a connected client immediately', async () => {
    const { time, net, serve, host, kv } = await connected({ urls: [A] })
    serve(B)
    host.announce(B)
    await time.settle()
    net.kill(A)
    await time.advance(1_000)
    expect(kv.status).toBe('open')
  })

  it('costs one hello for each turn with news, and none otherwise', async () => {
    const { time, host, ends } = await connected({ urls: [A] })
    const before = ends[0]?.sent.length ?? 0
    host.announce(B)
    host.announce(B, C)
    await time.settle()
    host.announce(B, C)
    await time.settle()
    expect(ends[0]?.sent).toHaveLength(before + 1)
  })
})
