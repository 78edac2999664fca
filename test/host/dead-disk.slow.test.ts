/** A node whose disk fails for good continues to serve reads, and reports the failure. */

import { describe, expect, it } from 'vitest'
import { command, DiskStage, GIVEN_UP_MS, killDisk, put, type Started, textOf, twoNodes } from './disk-stage.ts'

async function deadNode() {
  const nodes = await twoNodes()
  killDisk(nodes.disk)
  return nodes
}

async function givenUp() {
  const made = await deadNode()
  put(made.a.host, 'lost', 'x')
  await made.stage.time.advance(GIVEN_UP_MS)
  return made
}

describe('a node whose disk fails for good', () => {
  it('answers waiting writes as maybe applied, and refuses later ones', async () => {
    const { stage, a } = await deadNode()
    const first = put(a.host, 'x', '1')
    await stage.time.advance(500)
    expect(first.error).toMatchObject({ code: 'ERR_DISK_FAILED', maybeApplied: true })
    const meanwhile = put(a.host, 'y', '1')
    await stage.time.advance(GIVEN_UP_MS)
    expect(meanwhile.error).toMatchObject({ code: 'ERR_DISK_FAILED', maybeApplied: true })
    const late = put(a.host, 'z', '1')
    await stage.time.settle()
    expect(late.error).toMatchObject({ code: 'ERR_DISK_FAILED', maybeApplied: false })
    expect(textOf(a.host, 'z')).toBeUndefined()
  })

  it('logs the failure once as an error, and shows it in its status', async () => {
    const { stage, a } = await deadNode()
    expect(a.host.status()).toMatchObject({ state: 'running', disk: 'ok', recovery: undefined })
    put(a.host, 'x', '1')
    await stage.time.advance(GIVEN_UP_MS)
    expect(a.host.status()).toMatchObject({ state: 'read-only', disk: 'failed' })
    const errors = a.logged.filter(({ level, text }) => level === 'error' && text.includes('failed permanently'))
    expect(errors).toMatchObject([{ fields: { code: 'ERR_DISK_FAILED', reason: expect.stringContaining('EIO') } }])
    expect(a.fatal).toEqual([])
  })

  it('serves reads, and answers the pulls of its peers', async () => {
    const { stage, a } = await givenUp()
    expect(textOf(a.host, 'k')).toBe('old')
    const backup = a.host.backup()
    expect(backup.next(1 << 20)?.length).toBeGreaterThan(0)
    backup.close()
    const c = stage.host('c', undefined, ['a'])
    await stage.time.advance(5_000)
    expect(c.started).toEqual([undefined])
    expect(textOf(c.host, 'k')).toBe('old')
  })

  it('accepts no entries, sends no pulls, and advances no durable time', async () => {
    const { stage, a, b } = await givenUp()
    const lowMs = localStableTimeOf(a)
    const { pullsGiven = 0 } = b.host.status().counters
    put(b.host, 'new', '1')
    await stage.time.advance(GIVEN_UP_MS)
    expect(textOf(b.host, 'new')).toBe('1')
    expect(textOf(a.host, 'new')).toBeUndefined()
    expect(a.host.status().counters.contentsShed).toBeGreaterThan(0)
    expect(b.host.status().counters.pullsGiven).toBe(pullsGiven)
    expect(localStableTimeOf(a)).toBe(lowMs)
    expect(a.host.reads.stalenessMs()).toBeGreaterThan(GIVEN_UP_MS)
  })

  it('refuses operator commands that its log would have to hold', async () => {
    const { stage, a } = await givenUp()
    const wishes = [{ kind: 'forget', name: 'b' }, { kind: 'resetClock' }, { kind: 'sync', peer: 'b' }] as const
    const outcomes = wishes.map((wish) => command(a.host, wish))
    await stage.time.settle()
    expect(outcomes.flatMap(({ answers }) => answers)).toEqual(Array(3).fill('ERR_DISK_FAILED'))
  })

  it('closes without an error, and has all durable entries after a restart on a working disk', async () => {
    const { stage, disk, a } = await givenUp()
    const ended: unknown[] = []
    a.host.close((error) => ended.push(error))
    await stage.time.advance(100)
    expect(ended).toEqual([undefined])
    expect(a.host.status().state).toBe('stopped')
    const works = stage.disk()
    works.restore(disk.image())
    const again = stage.host('a', works.mount(), ['b'])
    await stage.time.advance(5_000)
    expect(again.started).toEqual([undefined])
    expect(textOf(again.host, 'k')).toBe('old')
  })

  it('does not start', async () => {
    const stage = new DiskStage()
    const disk = stage.disk()
    killDisk(disk)
    const { started, host } = stage.host('a', disk.mount())
    await stage.time.advance(GIVEN_UP_MS)
    expect(started).toEqual(['ERR_DISK_FAILED'])
    expect(host.status().state).toBe('stopped')
  })
})

function localStableTimeOf({ host }: Started): number | undefined {
  return host.members().find(({ self }) => self)?.lowMs
}
