/** What do clients see when their node loses its disk, or when an operator resets its clock? */

import { describe, expect, it, onTestFinished } from 'vitest'
import { seededRng } from '../../sim/seeded-rng.ts'
import { type Client, connectOver } from '../../src/client/client.ts'
import { string } from '../../src/client/codecs/codec.ts'
import { embeddedStore } from '../../src/node/embedded-store.ts'
import { startServer } from '../support/session-server.ts'
import { errorOf } from '../support/virtual-client.ts'
import { DiskStage, GIVEN_UP_MS, killDisk, put, type Started, twoNodes } from './disk-stage.ts'

function clientOf({ net, time }: DiskStage, nodes: readonly Started[]): Client<string> {
  const connect = connectOver({ transport: net, timers: time, clock: time, rng: seededRng(1) })
  const urls = nodes.map(({ host }) => {
    startServer(net, time, `ws://${host.name}:1`, { host })
    return `ws://${host.name}:1`
  })
  const kv = connect(urls, { codec: string })
  onTestFinished(() => void kv.close())
  return kv
}

/** All events from now on, as `put k v`, followed by the code of the error that ended the watch. */
function eventsOf(kv: Pick<Client<string>, 'watch'>): readonly string[] {
  const events: string[] = []
  void (async () => {
    for await (const event of kv.watch()) {
      events.push([event.type, 'key' in event ? event.key : '', 'value' in event ? event.value : ''].join(' ').trim())
    }
  })().catch(({ code }) => events.push(code))
  return events
}

async function loseDisk() {
  const { stage, disk, a, b } = await twoNodes()
  const lose = async (): Promise<void> => {
    killDisk(disk)
    put(a.host, 'lost', 'x')
    await stage.time.advance(GIVEN_UP_MS)
  }
  return { stage, a, b, lose }
}

describe('a node that loses its disk', () => {
  it('loses its clients, with readers and watchers, to another node', async () => {
    const { stage, a, b, lose } = await loseDisk()
    const [reader, watcher] = [clientOf(stage, [a, b]), clientOf(stage, [a, b])]
    const events = eventsOf(watcher)
    const early = reader.get('k')
    await stage.time.advance(1_000)
    expect(await early).toBe('old')
    expect(events).toEqual(['put k old', 'ready'])
    await lose()
    put(b.host, 'k', 'new')
    await stage.time.advance(5_000)
    const late = reader.get('k')
    await stage.time.advance(5_000)
    expect(await late).toBe('new')
    expect(events).toEqual(['put k old', 'ready', 'put lost x', 'put k new'])
  })

  it('also loses clients that connected after the failure, or that found no other node at first', async () => {
    const { stage, a, b, lose } = await loseDisk()
    await lose()
    put(b.host, 'k', 'new')
    const kv = clientOf(stage, [a, b])
    const first = kv.get('k')
    await stage.time.advance(60_000)
    const later = kv.get('k')
    await stage.time.advance(5_000)
    expect(await first).toBe('old')
    expect(await later).toBe('new')
  })

  it('finishes a scan that has already begun', async () => {
    const { stage, a, lose } = await loseDisk()
    for (let i = 0; i < 3_000; i++) put(a.host, `s/${i}`, '')
    const kv = clientOf(stage, [a])
    const keys: string[] = []
    const scan = kv.keys({ prefix: 's/' })
    const first = scan.next()
    await stage.time.advance(1_000)
    keys.push((await first).value)
    await lose()
    const rest = (async () => {
      for await (const key of scan) keys.push(key)
    })()
    await stage.time.advance(1_000)
    await rest
    expect(new Set(keys).size).toBe(3_000)
  })

  it('serves reads of clients without another node, and ends their watches with an error', async () => {
    const { stage, a, lose } = await loseDisk()
    const kv = clientOf(stage, [a])
    const events = eventsOf(kv)
    await stage.time.advance(1_000)
    await lose()
    const late = kv.get('k')
    await stage.time.advance(5_000)
    expect(await late).toBe('old')
    expect(events).toEqual(['put k old', 'ready', 'put lost x', 'ERR_DISK_FAILED'])
  })

  it('serves reads to its own process, and ends its watches', async () => {
    const { stage, a, lose } = await loseDisk()
    const kv = embeddedStore(a.host, string, async () => {}, { timers: stage.time })
    const events = eventsOf(kv)
    await stage.time.advance(1_000)
    const entry = a.host.reads.get('k')
    await lose()
    expect(events).toEqual(['put k old', 'ready', 'put lost x', 'ERR_DISK_FAILED'])
    const read = kv.get('k', { after: { time: entry?.time ?? 0, origin: entry?.origin ?? '' } })
    await stage.time.settle()
    expect(await read).toBe('old')
    expect(() => kv.watch()).toThrow(expect.objectContaining({ code: 'ERR_DISK_FAILED' }))
    const put = errorOf(kv.put('k', 'x'))
    await stage.time.settle()
    expect(await put).toMatchObject({ code: 'ERR_DISK_FAILED', maybeApplied: false })
  })
})

it('a watcher receives writes that follow a reset of the node’s clock', async () => {
  const stage = new DiskStage()
  const { time } = stage
  const right = time.wallMs.bind(time)
  let aheadMs = 3_600_000
  time.wallMs = () => right() + aheadMs
  const a = stage.host('a', undefined)
  await time.advance(2_000)
  const events = eventsOf(clientOf(stage, [a]))
  await time.advance(5_000)
  put(a.host, 'flag', '1')
  await time.advance(50)
  aheadMs = 0
  a.host.command({ kind: 'resetClock' }, () => {})
  await time.advance(100)
  put(a.host, 'flag', '2')
  await time.advance(5_000)
  expect(events.at(-1)).toBe('put flag 2')
})
