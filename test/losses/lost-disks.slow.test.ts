/** The losses that a lost disk can cause on real nodes, each beside the setting that avoids it. */

import { expect } from 'vitest'
import { until } from '../support/nodes.ts'
import { Relay } from './relay.ts'
import { itTries, MINUTE_MS, type Trial } from './trial.ts'

itTries('a lost disk takes its acknowledged put and delete with it, unless they had ack: 2', async (begin) => {
  const trial = await begin('ab')
  const kv = trial.on('b')
  for (const key of ['deleted', 'safely deleted']) await kv.put(key, 'old', { ack: 2 })
  await kv.put('safely put', 'new', { ack: 2 })
  await kv.delete('safely deleted', { ack: 2 })
  await trial.cutOff('b')
  await kv.put('put', 'new')
  await kv.delete('deleted')
  await expect(kv.put('unacknowledged', 'new', { ack: 2, timeout: 500 })).rejects.toMatchObject({ maybeApplied: true })
  await trial.stop('b')
  await trial.heal()
  await trial.start('b')

  expect(await trial.agreed('put')).toBeUndefined()
  expect(await trial.agreed('deleted')).toBe('old')
  expect(await trial.agreed('safely put')).toBe('new')
  expect(await trial.agreed('safely deleted')).toBeUndefined()
})

itTries(
  'a deleted count stays if the deleting node loses its disk, unless the increments stop first',
  async (begin) => {
    const trial = await begin('a')
    const relay = await Relay.to(trial.urlOf('a'))
    await trial.start('b', { seeds: [relay.url], dialOnly: true })
    const [deleting, adding] = [trial.on('a'), trial.on('b')]
    for (const key of ['raced', 'stopped']) {
      await Promise.all(Array.from({ length: 300 }, (_, at) => deleting.map(key).set(`field-${at}`, 1)))
      await adding.map(key).add('hits', 5, { ack: 'all' })
    }
    await deleting.delete('stopped', { ack: 'all' })
    await trial.heal()
    relay.blockFrom('caller')
    for (const key of ['raced', 'stopped']) await adding.map(key).add('hits', 1)
    await deleting.delete('raced')
    await until('the delete reaches b', async () => (await adding.map('raced').size()) <= 1)
    await trial.stop('a')
    relay.close()

    expect(await trial.agreed('raced')).toEqual({ hits: 6 })
    expect(await trial.agreed('stopped')).toEqual({ hits: 1 })
  },
)

/** The voters stop together, and start again with empty disks. */
async function replaceDisks(trial: Trial, ...names: readonly string[]): Promise<void> {
  for (const name of names) await trial.stop(name)
  for (const name of names) await trial.start(name, { dataDir: trial.newFolder() })
}

itTries('an agreed value cannot be read, unless a majority of the voters has kept its disks', async (begin) => {
  const [minority, majority] = await Promise.all([begin(''), begin('')])
  for (const trial of [minority, majority]) {
    for (const name of 'abc') await trial.start(name, { dataDir: trial.newFolder() })
    await trial.on('a').admin.setVoters(['a', 'b', 'c'])
    await until('the voters agree', () => succeeds(trial.on('a').put('stock', 7, { agree: true })))
  }
  await Promise.all([replaceDisks(minority, 'c'), replaceDisks(majority, 'b', 'c')])
  for (const trial of [minority, majority]) trial.skip(10 * MINUTE_MS)
  await until('the voters answer', () => succeeds(minority.on('a').get('stock', { agree: true })))

  await expect(majority.on('a').get('stock', { agree: true, timeout: 2_000 })).rejects.toMatchObject({
    code: expect.stringMatching(/^ERR_(NO_MAJORITY|TIMEOUT)$/),
  })
  expect(await majority.agreed('stock')).toBe(7)
})

function succeeds(call: Promise<unknown>): Promise<boolean> {
  return call.then(
    () => true,
    () => false,
  )
}
