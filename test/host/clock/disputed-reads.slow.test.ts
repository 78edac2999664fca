/** A node that has believed a wrong clock gives an error instead of a wrong answer, and still serves all other values. */

import { Redis } from 'ioredis'
import { describe, expect, it } from 'vitest'
import type { HearsayNode } from '../../../src/node/create-node.ts'
import { atEnd } from '../../support/cleanup.ts'
import { eventually, startClient, startNode } from '../../support/nodes.ts'
import { HOUR_MS, startOn } from './settable-clock.ts'

const REFUSED = { code: 'ERR_CLOCK_SKEW' }
const SESSION = { ttl: HOUR_MS / 2, ack: 'all' } as const

/** The first node starts alone, and so believes its clock. */
async function clusterBesideClock(offMs: number, names: string): Promise<[wrong: HearsayNode, right: HearsayNode]> {
  const wrong = await startOn({ offMs }, { name: 'wrong', resp: '127.0.0.1:0' })
  const others = []
  for (const name of names) others.push(await startNode({ name, seeds: [wrong.url] }))
  return [wrong, others[0] ?? wrong]
}

function httpStatusOf({ url }: HearsayNode, path: string): Promise<number> {
  return fetch(url.replace('ws:', 'http:') + path).then(({ status }) => status)
}

describe('a node that has believed a wrong clock', () => {
  it('refuses the reads of a valid session on every interface, until its clock is reset', async () => {
    const machine = { offMs: HOUR_MS }
    const wrong = await startOn(machine, { name: 'wrong', resp: '127.0.0.1:0' })
    const right = await startNode({ name: 'b', seeds: [wrong.url] })
    await startNode({ name: 'c', seeds: [wrong.url] })
    await eventually(() => wrong.status().clock === 'ahead')
    const sessions = await wrong.mirror({ prefix: 'sessions/' })
    const flags = await wrong.mirror({ prefix: 'flags/' })
    await right.put('flags/dark', true)
    await right.counter('hits').add(1, { ttl: SESSION.ttl })
    await right.put('sessions/ada', 'logged in', SESSION)
    const redis = new Redis(wrong.redisUrl ?? '')
    atEnd(() => redis.disconnect())

    expect(() => wrong.getSync('sessions/ada')).toThrow(expect.objectContaining(REFUSED))
    await expect(wrong.get('hits')).rejects.toMatchObject(REFUSED)
    await expect(wrong.count({ prefix: 'sessions/' })).rejects.toMatchObject(REFUSED)
    await expect(startClient(wrong.url, { discover: false }).get('sessions/ada')).rejects.toMatchObject(REFUSED)
    await expect(redis.get('sessions/ada')).rejects.toThrow('MISCONF')
    expect(await httpStatusOf(wrong, '/kv/sessions/ada')).toBe(503)
    expect(await httpStatusOf(wrong, '/kv/?prefix=sessions/')).toBe(503)
    expect(await httpStatusOf(wrong, '/readyz')).toBe(503)
    expect(await sessions.closed).toMatchObject(REFUSED)
    expect(await startClient(wrong.url).get('sessions/ada')).toBe('logged in')

    expect(wrong.getSync('flags/dark')).toBe(true)
    expect(await wrong.count({ prefix: 'flags/' })).toBe(1)
    machine.offMs = 0
    await wrong.resetClock()
    await eventually(async () => (await httpStatusOf(wrong, '/readyz')) === 200)
    expect(wrong.getSync('sessions/ada')).toBe('logged in')
    await right.put('flags/dark', false, { ack: 'all' })
    expect(flags.get('flags/dark')).toBe(false)
  })

  it('does not return a value that has expired, if its clock is behind', async () => {
    const [wrong, right] = await clusterBesideClock(-HOUR_MS, 'bc')
    await eventually(() => wrong.status().clock === 'behind')
    await right.put('code', 1234, { ttl: 50, ack: 'all' })
    await eventually(() =>
      wrong.get('code').then(
        () => false,
        ({ code }) => code === REFUSED.code,
      ),
    )
  })

  it("refuses the only peer's sessions, which would otherwise never be visible", async () => {
    const [wrong, right] = await clusterBesideClock(HOUR_MS, 'b')
    await right.put('sessions/ada', 'logged in', SESSION)
    await expect(wrong.get('sessions/ada')).rejects.toMatchObject(REFUSED)
    await wrong.put('own', 1, { ttl: 1 })
    await eventually(async () => (await wrong.get('own')) === undefined)
  })

  describe.each([1, 1_500])('beside its only peer, with %i other keys in the range', (others) => {
    async function tiedNode(): Promise<HearsayNode> {
      const [wrong, right] = await clusterBesideClock(HOUR_MS, 'b')
      for (const prefix of ['flags/', 'sessions/'])
        await right.batch(Array.from({ length: others }, (_, at) => ({ type: 'put', key: prefix + at, value: 1 })))
      await right.put('sessions/ada', 'logged in', SESSION)
      await expect(wrong.get('sessions/ada')).rejects.toMatchObject(REFUSED)
      return wrong
    }

    it.each<[string, (node: HearsayNode) => unknown]>([
      ['scan', (node) => node.scan('sessions/').toArray()],
      ['count', (node) => node.count('sessions/')],
      ['mirror', (node) => node.mirror('sessions/').ready],
      ["client's keys", (node) => startClient(node.url, { discover: false }).keys('sessions/').toArray()],
    ])('refuses a %s that would omit a session', async (_, read) => {
      await expect(tiedNode().then(read)).rejects.toMatchObject(REFUSED)
    })

    it('scans a range without disputed values', async () => {
      const wrong = await tiedNode()
      expect(await wrong.keys('flags/').toArray()).toHaveLength(others)
    })
  })
})
