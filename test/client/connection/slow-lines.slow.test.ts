/** A client makes progress despite a slow network, a slow token function, or a connection that breaks repeatedly. */

import { expect, it } from 'vitest'
import type { Program } from '../../../sim/program/program.ts'
import { runProgram } from '../../../sim/program/run-program.ts'
import { planWith } from '../../../sim/scenarios/scenario.ts'
import type { Client } from '../../../src/client/client.ts'
import { string } from '../../../src/client/codecs/codec.ts'
import { depth } from '../../support/depth.ts'
import { A, virtual } from '../../support/virtual-client.ts'

/** Simulated links show a frame only when it is whole, as those of browsers do. */
async function onSlowLine(
  seed: number,
  run: (cluster: Program, slow: Client<string>, quick: Client<string>) => Promise<void>,
): Promise<void> {
  const { error } = await runProgram(
    planWith({ seed, nodes: 1, clients: 0, lengthMs: 1_000, steps: [] }),
    async (given) => {
      const cluster = given as Program
      cluster.addLoneNode('home')
      const [slow, quick] = [cluster.connect('home', { codec: string }), cluster.connect('home', { codec: string })]
      cluster.slowDown(slow, 50_000, 50)
      await run(cluster, slow, quick)
    },
  )
  if (error !== undefined) throw error
}

it('reads a value whose transfer outlasts the silence timeout, while small calls overtake it', () =>
  onSlowLine(1, async (cluster, slow, quick) => {
    await quick.put('picture', 'x'.repeat(800_000))
    const picture = slow.get('picture', { timeout: 20_000 })
    await cluster.sleep(3_000)
    await slow.put('note', 'milk', { timeout: 2_000 })
    expect(await slow.get('note', { timeout: 2_000 })).toBe('milk')
    expect((await picture)?.length).toBe(800_000)
    expect(slow.traffic.receivedBytes).toBeLessThan(820_000)
  }))

it('answers small reads while a mirror waits for a large value, and then shows all keys together', () =>
  onSlowLine(1, async (cluster, slow, quick) => {
    for (const [key, bytes] of Object.entries({ a: 800_000, b: 1, c: 1 })) await quick.put(key, 'x'.repeat(bytes))
    const mirror = slow.mirror()
    await cluster.sleep(1_000)
    expect(await slow.get('b', { timeout: 2_000 })).toBe('x')
    expect(mirror.size).toBe(0)
    expect((await mirror.ready).size).toBe(3)
  }))

it('resumes an interrupted download or catch-up of a mirror while keys change', async () => {
  for (let seed = 1; seed <= depth(1, 60); seed++)
    await onSlowLine(seed, async (cluster, slow, quick) => {
      const { random } = cluster
      const change = (i: number, isLarge = random() < 0.03): Promise<unknown> =>
        random() < 0.2 ? quick.delete(`k${i}`) : quick.put(`k${i}`, String(random()).padEnd(isLarge ? 70_000 : 4_000))
      const mirror = slow.mirror()
      for (const phase of ['state', 'changes']) {
        const back = cluster.disconnect(slow)
        cluster.breakLink(slow)
        for (let i = 0; i < 200; i++) await change(i)
        back()
        let links = 0
        do {
          for (let i = 0; i < 4; i++) await Promise.all([change(Math.floor(random() * 220)), cluster.sleep(1_000)])
          expect(++links, phase).toBeLessThan(25)
          if (mirror.ageMs > 0) cluster.breakLink(slow)
        } while (mirror.ageMs > 0)
        await cluster.sleep(8_000)
        expect(new Map(mirror)).toEqual(new Map((await quick.scan().toArray()).map(({ key, value }) => [key, value])))
      }
    })
})

it('uses a token that arrives after the dial timeout', async () => {
  const token = () => new Promise<string>((resolve) => time.after(6_000, () => resolve('late')))
  const { time, client, serve } = virtual({ urls: [A], token })
  serve(A)
  const kv = client()
  await time.advance(6_500)
  expect(kv.status).toBe('open')
})

it('gives a dial more time after one has timed out', async () => {
  const { time, net, client, serve } = virtual({ urls: [A] })
  serve(A)
  const dial = net.dial.bind(net)
  net.dial = (address, events) =>
    dial(address, {
      ...events,
      opened: () => void time.after(6_000, events.opened),
      frame: (bytes) => void time.after(1_000, () => events.frame(bytes)),
    })
  const kv = client()
  await time.advance(13_000)
  expect(kv.status).toBe('open')
  await time.advance(60_000)
  expect(kv.status).toBe('open')
  expect(net.dialled.length).toBe(2)
})
