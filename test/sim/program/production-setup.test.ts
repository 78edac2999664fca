/** The simulator runs a cluster with a secret, tokens and a history. */

import { expect, it } from 'vitest'
import { type SimulateOptions, simulateQuietly } from '../../../sim/program/simulate.ts'
import { readOptions } from '../../../sim/program/simulate-options.ts'

const secret = 'a'.repeat(32)
const workload = async (): Promise<void> => {}
const REFUSED = { code: 'ERR_NOT_ALLOWED' }

it('a token limits a tenant, and a client without credentials is refused', async () => {
  const run = await simulateQuietly({
    secret,
    seconds: 0,
    async workload(cluster) {
      const token = await cluster.connect('n1').token({ name: 'ada', write: 'ada/', ttl: 60_000 })
      const ada = cluster.connect('n2', { token })
      await ada.put('ada/plan', 'free', { ack: 'all' })
      await expect(ada.get('bob/plan')).rejects.toMatchObject(REFUSED)
      await expect(cluster.connect('n1', { secret: undefined }).get('ada/plan')).rejects.toMatchObject(REFUSED)
      await expect(cluster.connect('n1', { secret: 'b'.repeat(32) }).get('ada/plan')).rejects.toMatchObject(REFUSED)
      expect(await cluster.connect('n3', { secret }).get('ada/plan')).toBe('free')
      await cluster.sleep(70_000)
      await expect(ada.get('ada/plan')).rejects.toMatchObject(REFUSED)
    },
  })
  expect(run.error).toBeUndefined()
  expect(run.trace()).not.toContain(secret)
  expect(run.trace()).not.toContain('is no longer checked')
})

it('the fault that rotates secrets neither opens the cluster nor ends the tokens of the program', async () => {
  const { error } = await simulateQuietly({
    secret,
    nodes: 1,
    seconds: 5,
    background: 5,
    faults: [{ kind: 'tokens', atMs: 0, forMs: 5_000, lifeMs: 500, everyMs: 1_000 }],
    async workload(cluster) {
      await cluster.sleep(1_200)
      const token = await cluster.connect().token({ name: 'ada', write: 'ada/' })
      await cluster.sleep(3_000)
      await cluster.connect('n1', { token }).put('ada/plan', 'free')
      await expect(cluster.connect('n1', { secret: undefined }).get('ada/plan')).rejects.toMatchObject(REFUSED)
    },
  })
  expect(error).toBeUndefined()
})

it('nodes record a history', async () => {
  const { error, counts } = await simulateQuietly({
    nodes: 1,
    seconds: 0,
    historyPrefixes: ['orders/'],
    historyKeepMs: 30 * 86_400_000,
    async workload(cluster) {
      for (const key of ['orders/1', 'orders/2', 'cache/1']) await cluster.connect().put(key, 1)
    },
  })
  expect(error).toBeUndefined()
  expect(counts.revisionsRecorded).toBe(2)
})

it('a run may last three days', () => {
  expect(readOptions({ seconds: 3 * 86_400, workload }).plan.lengthMs).toBe(259_200_000)
})

it.each<object>([
  { secret: 'short' },
  { secret: null },
  { historyPrefixes: 'orders/' },
  { historyKeepMs: 5_000 },
  { historyPrefixes: [''], historyKeepMs: 5 },
  { realTime: 1 },
])('refuses %j', async (options) => {
  await expect(simulateQuietly({ ...options, workload } as SimulateOptions)).rejects.toMatchObject({
    code: 'ERR_INVALID_ARGUMENT',
  })
})
