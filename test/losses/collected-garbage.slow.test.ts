/** The losses that garbage collection can cause on real nodes, each beside a cluster whose setting avoids it. */

import { expect } from 'vitest'
import { until } from '../support/nodes.ts'
import { itTries, MINUTE_MS, type Trial } from './trial.ts'

const LIFETIME_MS = 10 * MINUTE_MS
const HOLD_MS = 72 * 60 * MINUTE_MS

/** While b is cut off, it creates one key and overwrites another. Then a deletes both. */
async function writeAndDelete(trial: Trial, afterMs = 0): Promise<void> {
  await trial.on('a').put('existing', 'old', { ack: 'all' })
  await trial.cutOff('b')
  await trial.letPass(afterMs)
  for (const key of ['created', 'existing']) await trial.on('b').put(key, 'of b')
  // Of two writes in one millisecond, either may win.
  await trial.letPass(1)
  for (const key of ['created', 'existing']) await trial.on('a').delete(key)
}

itTries(
  'a forgotten member revives a deleted value and loses its touch, unless the others wait for it',
  async (begin) => {
    const [waiting, forgetting] = await Promise.all([begin('ab'), begin('ab')])
    for (const trial of [waiting, forgetting]) {
      await trial.on('a').put('session', 'signed in', { ttl: LIFETIME_MS, ack: 'all' })
      await writeAndDelete(trial)
      await trial.on('b').touch('session', { ttl: null })
      trial.skip(LIFETIME_MS)
    }
    await forgetting.on('a').admin.forget('b')
    await until('a holds only the two marks of the trial', async () => {
      const { keys, tombstones } = await forgetting.status('a')
      return keys === 2 && tombstones === 0
    })
    await Promise.all([waiting.heal(), forgetting.heal()])

    expect(await forgetting.agreed('created')).toBe('of b')
    expect(await forgetting.agreed('session')).toBeUndefined()
    expect(await waiting.agreed('created')).toBeUndefined()
    expect(await waiting.agreed('session')).toBe('signed in')
  },
)

itTries("a forgotten member's element outlives its large set, unless the others wait for it", async (begin) => {
  const [waiting, forgetting] = await Promise.all([begin('ab'), begin('ab')])
  const members = Array.from({ length: 300 }, (_, at) => `member-${at}`)
  for (const trial of [waiting, forgetting]) {
    await trial
      .on('a')
      .set('online')
      .add(...members)
    await trial.heal()
    await trial.cutOff('b')
    await trial.on('b').set('online').add('late')
    await trial.on('a').touch('online', { ttl: LIFETIME_MS })
    trial.skip(2 * LIFETIME_MS)
  }
  await forgetting.on('a').admin.forget('b')
  // The hold that counters keep for b takes memory too, until it lapses.
  forgetting.skip(HOLD_MS)
  const { usedBytes } = (await waiting.status('a')).memory ?? expect.unreachable()
  await until('a removes the set and its marker', async () => {
    const { memory, tombstones } = await forgetting.status('a')
    return tombstones === 0 && (memory?.usedBytes ?? usedBytes) < 300
  })
  await Promise.all([waiting.heal(), forgetting.heal()])

  expect(await forgetting.agreed('online')).toEqual(['late'])
  expect(await waiting.agreed('online')).toBeUndefined()
})

itTries(
  'above the backlog budget a new key of an absent member reappears, unless backlogBytesMax is 0',
  async (begin) => {
    const [unlimited, limited] = await Promise.all([
      begin('ab', { backlogBytesMax: 0, backlogKeepMs: 1_000 }),
      begin('ab', { backlogBytesMax: 1, backlogKeepMs: 1_000 }),
    ])
    // A key counts as existing if it was stored up to five seconds after the absence began.
    await Promise.all([unlimited, limited].map((trial) => writeAndDelete(trial, 6_500)))
    await until('a keeps only the spared tombstone', async () => (await limited.status('a')).tombstones === 1)
    await Promise.all([unlimited.heal(), limited.heal()])

    expect(await limited.agreed('created')).toBe('of b')
    expect(await limited.agreed('existing')).toBeUndefined()
    expect(await unlimited.agreed('created')).toBeUndefined()
  },
)

itTries(
  'the larger side of a partition ends renewed values, unless it has the memory for their stubs',
  async (begin) => {
    const sessions = Array.from({ length: 1_000 }, (_, at) => `sessions/${at}`)
    const upload = 'x'.repeat(10_000)
    const [roomy, tight] = await Promise.all([
      begin('abc', { memoryBytesMax: 1_200_000, backlogKeepMs: 1_000 }),
      begin('abc', { memoryBytesMax: 600_000, backlogKeepMs: 1_000 }),
    ])
    for (const trial of [roomy, tight]) {
      await Promise.all(sessions.map((key) => trial.on('a').put(key, 'ada', { ttl: LIFETIME_MS, ack: 'all' })))
      await trial.cutOff('c')
      // The values expire on a and b without a wait, and the later touches of c win.
      await Promise.all(sessions.map((key) => trial.on('a').touch(key, { ttl: 1 })))
      await trial.letPass(1)
      await Promise.all(sessions.map((key) => trial.on('c').touch(key, { ttl: LIFETIME_MS })))
      for (let at = 0; at < 55; at++)
        await until('a has room', () =>
          trial
            .on('a')
            .put(`uploads/${at}`, upload)
            .then(() => true, ignoreFullMemory),
        )
    }
    await Promise.all([roomy.heal(), tight.heal()])

    expect(await tight.agreed('sessions/0')).toBeUndefined()
    await until(
      'a has all renewals',
      async () => (await roomy.on('a').count({ prefix: 'sessions/' })) === sessions.length,
    )
  },
)

function ignoreFullMemory(error: { readonly code?: string }): false {
  if (error.code !== 'ERR_MEMORY_FULL') throw error
  return false
}
