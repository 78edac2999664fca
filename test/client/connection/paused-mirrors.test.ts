/** After a pause of its process, a mirror's age includes the pause until its node has answered. */

import { describe, expect, it, onTestFinished } from 'vitest'
import { seededRng } from '../../../sim/seeded-rng.ts'
import { type Client, connectOver } from '../../../src/client/client.ts'
import { string } from '../../../src/client/codecs/codec.ts'
import type { Mirror } from '../../../src/client/store/store.ts'
import { HearsayError } from '../../../src/core/errors.ts'
import { DeviceMirror } from '../../../src/offline/device-mirror.ts'
import { YJS_PARTS, type YjsParts } from '../../../src/offline/yjs-parts.ts'
import { A, virtual } from '../../support/virtual-client.ts'
import { promisesRun } from '../../support/virtual-time.ts'

const PAUSE_MS = 20_000

function onDevice(kv: Client<string>): Mirror {
  const openStorage = () => Promise.reject(new HearsayError('ERR_DISK_FAILED', 'this device works in memory'))
  return new DeviceMirror(kv, { name: 'ada', prefix: 'flags/', onError() {} }, { openStorage })
}

const MIRRORS = {
  'a mirror': (kv: Client<string>): Mirror => kv.mirror('flags/'),
  'the mirror of a map': (kv: Client<string>): Mirror => kv.map('flags').mirror(),
  'an offline mirror': onDevice,
}

/** A pause affects only the clock of the client. Its monotonic time stops while the machine sleeps. */
async function inSync(open: (kv: Client<string>) => Mirror, kind: string) {
  const { time, net, serve } = virtual()
  const { ends } = serve(A)
  const writer = connectOver({ transport: net, timers: time, clock: time, rng: seededRng(2) })
  let pausedMs = 0
  const clock = {
    wallMs: () => time.wallMs() + pausedMs,
    monoMs: () => time.monoMs() + (kind === 'freeze' ? pausedMs : 0),
  }
  const kv = connectOver({ transport: net, timers: time, clock, rng: seededRng(1) })(A, { codec: string })
  const mirror = open(kv)
  onTestFinished(() => void mirror.close())
  await time.advance(3_000)
  expect(mirror.ageMs).toBe(0)
  const pause = (ms = PAUSE_MS): void => {
    pausedMs += ms
  }
  /** Lets the node answer the requests so far. The replies wait in the client's socket until the returned call. */
  const holdReplies = async (): Promise<() => void> => {
    const [end] = ends
    if (end === undefined) throw new Error('the client is not connected')
    end.stalled = true
    await time.settle()
    return () => {
      end.resume()
      for (const clientEnd of net.ends) clientEnd.stalled = true
    }
  }
  return { time, net, kv, mirror, pause, holdReplies, ends, writer }
}

describe.each(Object.entries(MIRRORS))('%s', (_, open) => {
  it('includes a silence in its age as soon as a ping is overdue', async () => {
    const { time, net, kv, mirror } = await inSync(open, 'freeze')
    await time.result(kv.has('a'))
    for (const end of net.ends) end.stalled = true
    await time.advance(5_000)
    expect(mirror.ageMs).toBeGreaterThanOrEqual(5_000)
  })

  it('has no age while its idle connection answers pings', async () => {
    const { time, mirror } = await inSync(open, 'freeze')
    for (let step = 0; step < 50; step++) {
      await time.advance(250)
      expect(mirror.ageMs).toBe(0)
    }
  })

  describe.each(['freeze', 'sleep'])('after a %s', (kind) => {
    it('includes the pause in its age, until the node has answered over the same connection', async () => {
      const { time, net, mirror, pause } = await inSync(open, kind)
      pause()
      expect(mirror.ageMs).toBeGreaterThanOrEqual(PAUSE_MS)
      await time.settle()
      expect(mirror.ageMs).toBe(0)
      expect(net.dialled).toEqual([A])
    })

    it('has no age once a later call has been answered', async () => {
      const { time, kv, mirror, pause } = await inSync(open, kind)
      pause()
      await time.result(kv.has('flags/'))
      expect(mirror.ageMs).toBe(0)
    })

    it('does not trust a frame that has waited in the socket, even after the connection has ended', async () => {
      const { time, net, kv, mirror, pause, holdReplies } = await inSync(open, kind)
      const read = kv.get('a')
      const deliver = await holdReplies()
      pause()
      deliver()
      await time.result(read)
      expect(mirror.ageMs).toBeGreaterThanOrEqual(PAUSE_MS)
      net.kill(A)
      await time.advance(1_000)
      expect(mirror.ageMs).toBeGreaterThanOrEqual(PAUSE_MS + 1_000)
    })

    it('counts only a second pause if the reply to its ping has waited through that', async () => {
      const { time, mirror, pause, holdReplies } = await inSync(open, kind)
      pause()
      expect(mirror.ageMs).toBeGreaterThanOrEqual(PAUSE_MS)
      const deliver = await holdReplies()
      pause()
      deliver()
      await time.settle()
      expect(mirror.ageMs).toBe(PAUSE_MS)
    })

    it('includes a pause during which it had no connection', async () => {
      const { time, net, mirror, pause } = await inSync(open, kind)
      net.kill(A)
      await time.settle()
      const { ageMs } = mirror
      pause()
      expect(mirror.ageMs).toBe(ageMs + PAUSE_MS)
    })
  })

  it('keeps its age until it has the changes that the node has held back during a pause', async () => {
    const { time, mirror, pause, ends, writer } = await inSync(open, 'freeze')
    const [end = expect.unreachable()] = ends
    const other = writer(A, { codec: string })
    onTestFinished(() => void other.close())
    const isMap = open === MIRRORS['the mirror of a map']
    const write = (key: string, value: string): Promise<unknown> =>
      isMap ? other.map('flags').set(key, value) : other.put(`flags/${key}`, value)
    end.stalled = true
    for (let at = 0; at < 150; at++) await time.result(write(`large${at}`, 'x'.repeat(100_000)))
    await time.result(write('last', 'new'))
    pause()
    expect(mirror.ageMs).toBeGreaterThanOrEqual(PAUSE_MS)
    await time.settle()
    end.resume()
    while (mirror.ageMs > 0 && time.turn()) await promisesRun()
    expect(mirror.ageMs).toBe(0)
    expect(mirror.size).toBe(151)
  })

  it('measures its age from the last frame once it has noticed a silent connection', async () => {
    const { time, net, mirror } = await inSync(open, 'freeze')
    for (const end of net.ends) end.dead = true
    net.deaf = true
    await time.advance(12_000)
    expect(mirror.ageMs).toBeGreaterThanOrEqual(12_000)
  })

  it('has no age on an idle connection', async () => {
    const { time, mirror } = await inSync(open, 'freeze')
    for (let second = 0; second < 20; second++) {
      await time.advance(1_000)
      expect(mirror.ageMs).toBe(0)
    }
  })
})

it('a busy program that reads the age keeps its connection, although its timers run before it reads the reply', async () => {
  const { time, net, mirror } = await inSync(MIRRORS['a mirror'], 'freeze')
  time.jump(7_000)
  expect(mirror.ageMs).toBeGreaterThan(0)
  for (const end of net.ends) end.stalled = true
  time.jump(3_000)
  while (time.turn()) await promisesRun()
  for (const end of net.ends) end.resume()
  await time.advance(5_000)
  expect(net.dialled).toEqual([A])
})

it('an offline mirror without a connection has an unknown age after its clock was set back', async () => {
  const { time, net, mirror, pause } = await inSync(onDevice, 'sleep')
  net.kill(A)
  await time.settle()
  pause(-3_600_000)
  expect(mirror.ageMs).toBe(Number.POSITIVE_INFINITY)
})

it('a pause does not make a Yjs provider on a device lose its sync', async () => {
  const { mirror, pause } = await inSync(onDevice, 'sleep')
  pause()
  expect((mirror as unknown as { readonly [YJS_PARTS]: YjsParts })[YJS_PARTS].isCurrent()).toBe(true)
})
