/** A watch of changes only reports every change after `ready`, or a `reset`, and never an existing entry. */

import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { seededRng } from '../../../sim/seeded-rng.ts'
import { connectOver } from '../../../src/client/client.ts'
import { json } from '../../../src/client/codecs/codec.ts'
import type { BoundaryEvent, Store, WatchEvent } from '../../../src/client/store/store.ts'
import type { Host } from '../../../src/host/host.ts'
import { embeddedStore } from '../../../src/node/embedded-store.ts'
import { FEED_ENTRIES_MAX } from '../../../src/server/feed-queue.ts'
import { DiskStage, put } from '../../host/disk-stage.ts'
import { startClient, startNode } from '../../support/nodes.ts'
import { startServer } from '../../support/session-server.ts'

const ADDRESS = 'ws://client-a:1'
const CHANGES = { prefix: 'k/', changesOnly: true } as const

function eventsOf(watch: AsyncIterable<WatchEvent | BoundaryEvent>): readonly string[] {
  const events: string[] = []
  void (async () => {
    for await (const event of watch) {
      if (event.type === 'put') events.push(`${event.key}=${JSON.stringify(event.value)}`)
      else events.push(event.type === 'delete' ? `${event.cause} ${event.key}` : event.type)
    }
  })()
  return events
}

/** Two nodes that have `k/old`, and a store at a. */
async function setUp(kind = 'client', behindMsOfB = 0) {
  const stage = new DiskStage()
  const { time, net } = stage
  const clock = { wallMs: () => time.wallMs() - behindMsOfB, monoMs: () => time.monoMs() }
  const a = stage.host('a', undefined, [], { faults: true }).host
  const b = stage.host('b', undefined, ['a'], { faults: true, clock }).host
  await time.advance(1_000)
  put(a, 'k/old', '1')
  startServer(net, time, ADDRESS, { host: a })
  const kv: Store =
    kind === 'client'
      ? connectOver({ transport: net, timers: time, clock: time, rng: seededRng(1) })([ADDRESS], { discover: false })
      : embeddedStore(a, json, async () => {}, { timers: time })
  onTestFinished(() => void kv.close())
  await time.advance(100)
  const moveTo = (host: Host): void => {
    net.kill(ADDRESS)
    startServer(net, time, ADDRESS, { host })
  }
  return { time, a, b, kv, moveTo }
}

describe.each(['embedded', 'client'])('%s', (kind) => {
  it('begins with ready without reading the range, and reports a write that directly follows the call', async () => {
    const { time, a, kv } = await setUp(kind)
    const page = vi.spyOn(a.reads, 'page')
    const events = eventsOf(kv.sub('k/').watch({ changesOnly: true, boundaries: true }))
    void kv.put('k/new', 2)
    await time.advance(100)
    expect(events).toEqual(['ready', 'boundary', 'new=2', 'boundary'])
    expect(page).not.toHaveBeenCalled()
  })

  it('reports the delete, the expiry and the increment of existing values', async () => {
    const { time, a, kv } = await setUp(kind)
    await time.result(kv.counter('k/n').add(5), 100)
    put(a, 'k/brief', '1', 500)
    const events = eventsOf(kv.watch(CHANGES))
    void kv.delete('k/old').then(() => kv.counter('k/n').add(1))
    await time.advance(1_000)
    expect(events).toEqual(['ready', 'delete k/old', 'k/n=6', 'expire k/brief'])
  })

  it('reports only the changed elements of a set, and the delete of a large one as a reset', async () => {
    const { time, kv } = await setUp(kind)
    await time.result(kv.set('s').add(...Array.from({ length: 300 }, (_, at) => `m${at}`)), 100)
    const events = eventsOf(kv.set('s').watch({ changesOnly: true }))
    await time.result(kv.set('s').delete('m1'), 100)
    void kv.delete('s')
    await time.advance(100)
    expect(events).toEqual(['ready', 'delete m1', 'reset', 'ready'])
  })

  it('resumes from the cursor that it had at ready', async () => {
    const { time, a, kv } = await setUp(kind)
    const first = kv.watch(CHANGES)
    void first.next().then(() => first.return())
    await time.advance(100)
    put(a, 'k/missed', '2')
    const events = eventsOf(kv.watch({ ...CHANGES, from: first.cursor }))
    await time.advance(100)
    expect(events).toEqual(['k/missed=2', 'ready'])
  })

  it('reports a reset only once the node follows the changes, after a large pull', async () => {
    const { time, a, kv } = await setUp(kind)
    const merging = vi.spyOn(a.reads, 'isInsideBatch', 'get').mockReturnValue(true)
    const events = eventsOf(kv.watch({ ...CHANGES, from: '' }))
    await time.advance(100)
    put(a, 'k/pulled', '2')
    await time.advance(100)
    expect(events).toEqual([])
    merging.mockRestore()
    a.reads.checkBatchEnd()
    await time.advance(100)
    expect(events).toEqual(['reset', 'ready'])
  })

  it('refuses an option that is no boolean', async () => {
    const { kv } = await setUp(kind)
    for (const changesOnly of ['false', 1, null])
      expect(() => kv.watch({ changesOnly } as never)).toThrow('changesOnly must be a boolean')
  })
})

describe('a client that fails over', () => {
  it('directly after ready gets the changes that only the new node has', async () => {
    const { time, a, b, kv, moveTo } = await setUp()
    a.refuse(['b'])
    put(b, 'k/ahead', '2')
    const watch = kv.watch(CHANGES)
    void watch.next().then(() => moveTo(b))
    const events = eventsOf(watch)
    await time.advance(1_000)
    expect(events).toEqual(['k/ahead=2'])
  })

  /** The client moves to b, and reads a value there that was replaced before its watch began. */
  async function readOlderValue() {
    const stage = await setUp()
    const { time, a, b, kv, moveTo } = stage
    a.refuse(['b'])
    put(a, 'k/old', '2')
    const events = eventsOf(kv.watch(CHANGES))
    await time.advance(100)
    moveTo(b)
    expect(await time.result(kv.get('k/old'), 500)).toBe(1)
    return { ...stage, events }
  }

  it('gets a reset from a node that stays behind', async () => {
    const { time, events } = await readOlderValue()
    await time.advance(3_000)
    expect(events).toEqual(['ready', 'reset', 'ready'])
  })

  it('gets a reset from a node that shows an older value, and then catches up', async () => {
    const { time, a, events } = await readOlderValue()
    a.refuse([])
    await time.advance(3_000)
    expect(events).toEqual(['ready', 'reset', 'ready'])
  })

  it('resets if it leaves such a node before the watch has resumed', async () => {
    const { time, a, moveTo, events } = await readOlderValue()
    moveTo(a)
    await time.advance(3_000)
    expect(events).toEqual(['ready', 'reset', 'ready'])
  })

  /** The watch waits at b for a write outside its range. `before` runs before it begins. */
  async function waitToResume(before?: (b: Host) => void) {
    const stage = await setUp()
    const { time, a, b, kv, moveTo } = stage
    a.refuse(['b'])
    before?.(b)
    await time.advance(10)
    put(a, 'elsewhere', '1')
    const events = eventsOf(kv.watch(CHANGES))
    await time.advance(100)
    moveTo(b)
    await time.advance(500)
    return { ...stage, events }
  }

  function putMany(host: Host, ttlMs?: number): void {
    for (let at = 0; at <= FEED_ENTRIES_MAX; at++) put(host, `k/${at}`, '1', ttlMs)
  }

  it('gets a reset at once if the node would have to remember many changes of older entries', async () => {
    const { time, events } = await waitToResume((b) => putMany(b, 800))
    await time.advance(700)
    expect(events).toEqual(['ready', 'reset', 'ready'])
  })

  it('resumes although many new writes arrive while it waits', async () => {
    const { time, a, b, events } = await waitToResume()
    putMany(b)
    a.refuse([])
    await time.advance(3_000)
    expect(events.filter((event) => event.startsWith('k/'))).toHaveLength(FEED_ENTRIES_MAX + 1)
  })

  it('reports an expiry again if the new node may still have shown the value', async () => {
    const { time, a, b, kv, moveTo } = await setUp('client', 900)
    put(a, 'k/brief', '1', 300)
    await time.advance(50)
    a.refuse(['b'])
    put(a, 'elsewhere', '1')
    const events = eventsOf(kv.watch(CHANGES))
    await time.advance(450)
    moveTo(b)
    expect(await time.result(kv.get('k/brief'), 500)).toBe(1)
    a.refuse([])
    await time.advance(3_000)
    expect(events).toEqual(['ready', 'expire k/brief', 'expire k/brief'])
  })
})

it('is called a watch when a token does not allow it', async () => {
  const node = await startNode({ secret: 'a7'.repeat(8) + '0123456789abcdef'.repeat(3) })
  const kv = startClient(node.url, { token: await node.token({ name: 'ada', read: ['a/'] }) })
  await expect(kv.watch({ prefix: 'b/', changesOnly: true }).next()).rejects.toThrow(/this request: watch$/)
})
