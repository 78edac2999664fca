/** Which peers does a node find through its seeds? */

import { describe, expect, it, vi } from 'vitest'
import { MEMBERS_MAX, NO_ROOM_FOR_MEMBER } from '../../src/core/membership/member-table.ts'
import { REFUSED } from '../../src/core/ports.ts'
import { DiskStage, NO_OP_EVENTS, put, START_ALONE, type Started, textOf } from './disk-stage.ts'

it('a seed that refuses the node appears without its password in the status, and nowhere in health checks', async () => {
  const stage = new DiskStage()
  const seed = 'wss://ada:pass@seeds.test'
  stage.net.listen(seed, (link) => ({ ...NO_OP_EVENTS, frame: () => link.close(`${REFUSED}the cluster has a secret`) }))
  const { host, logged } = stage.host('a', undefined, [seed])
  await stage.time.advance(5_000)
  expect(host.status().refusal).toBe('wss://seeds.test: the cluster has a secret')
  expect(host.notReady?.message).toMatch(/^the node is joining: a seed refuses it/)
  expect(host.notReady?.message).not.toContain('seeds.test')
  expect(JSON.stringify([host.status(), logged])).not.toContain('pass')
})

it('a node that a full cluster refuses stays joining and says why, until a member is forgotten', async () => {
  const stage = new DiskStage()
  const { host: seed } = stage.host('a', undefined)
  await stage.time.advance(1_000)
  const hasRoom = vi.spyOn(seed.replica.members, 'size', 'get').mockReturnValue(MEMBERS_MAX)
  const { host } = stage.host('b', undefined, ['a'])
  await stage.time.advance(20_000)
  expect(host.status()).toMatchObject({ state: 'joining', refusal: `a: ${NO_ROOM_FOR_MEMBER}` })
  hasRoom.mockRestore()
  await stage.time.advance(10_000)
  expect(host.unready).toBeUndefined()
})

describe('a member that an operator forgets while it is dead', () => {
  it('gets no further dials', async () => {
    const stage = new DiskStage()
    const [a, b] = [stage.host('a', undefined), stage.host('b', undefined, ['a'])]
    await stage.time.advance(5_000)
    // The address dies without closing its links.
    for (const address of ['a', 'b']) stage.net.kill(address)
    b.host.close(() => {})
    await stage.time.advance(20_000)
    expect(a.host.members().map(({ status }) => status)).toEqual(['alive', 'dead'])
    a.host.command({ kind: 'forget', name: 'b' }, () => {})
    await stage.time.advance(1_000)
    const calls = stage.net.dialled.length
    await stage.time.advance(60_000)
    expect(stage.net.dialled.length).toBe(calls)
  })
})

it('a node that starts alone with a wrong cluster name is not ready, though its own address is among its seeds', async () => {
  const stage = new DiskStage()
  stage.host('a', undefined)
  const seeds = ['a', 'b']
  const [wrong, first] = [
    stage.host('b', undefined, seeds, { cluster: 'typo', ...START_ALONE }),
    stage.host('c', undefined, ['c', 'nobody'], START_ALONE),
  ]
  await stage.time.advance(8_000)
  expect(wrong.host.unready).toContain('a (it belongs to cluster c)')
  expect(first.host.unready).toBeUndefined()
})

describe('a seed without a disk and without seeds of its own', () => {
  it.each([
    ['after a stop that was long enough to be forgotten', ({ host }: Started) => host.close(() => {}), 2],
    [
      'after it has left for good, without a warning',
      ({ host }: Started) => host.command({ kind: 'leave' }, () => host.close(() => {})),
      0,
    ],
  ])('finds its cluster again %s', async (_when, stop, warnings) => {
    const stage = new DiskStage()
    const address = '10.0.0.1:7070'
    const startSeed = (): Started => stage.host('a', undefined, [], { address })
    const seed = startSeed()
    const others = ['b', 'c'].map((name) => stage.host(name, undefined, [address]))
    await stage.time.advance(5_000)
    for (const { host } of others) put(host, host.status().name, 'v')
    await stage.time.advance(1_000)
    stop(seed)
    await stage.time.advance(10_000)
    expect(others.map(({ host }) => host.members().length)).toEqual([2, 2])
    const logged = others.flatMap((other) => other.logged.map(({ text }) => text))
    expect(logged.filter((text) => text.startsWith('Cannot reach a seed'))).toHaveLength(warnings)
    const again = startSeed()
    await stage.time.advance(10_000)
    expect([...others, again].map(({ host }) => host.members().length)).toEqual([3, 3, 3])
    expect(textOf(again.host, 'b')).toBe('v')
    expect(textOf(again.host, 'c')).toBe('v')
  })
})

it('logs the refusal of each seed once, however often it dials them', async () => {
  const stage = new DiskStage()
  for (const seed of ['a', 'b'])
    stage.net.listen(seed, (link) => {
      link.close(`${REFUSED}the node has another secret`)
      return NO_OP_EVENTS
    })
  const { logged } = stage.host('c', undefined, ['a', 'b'])
  await stage.time.advance(60_000)
  expect(stage.net.dialled.length).toBeGreaterThan(10)
  const refusals = logged.filter(({ text }) => text.startsWith('A seed refuses'))
  expect(refusals.map(({ fields }) => fields.seed).sort()).toEqual(['a', 'b'])
})

it('logs a cut by an operator as a warning, and its end as information', async () => {
  const stage = new DiskStage()
  const { host, logged } = stage.host('a', undefined, [], { faults: true })
  await stage.time.advance(100)
  for (const names of [['b'], []]) host.refuse(names)
  expect(logged.slice(-2).map(({ level }) => level)).toEqual(['warn', 'info'])
})
