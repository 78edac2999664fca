/** Reads with `maxStaleness` keep working while pods are replaced, including on the pods that have just started. */

import { expect, it } from 'vitest'
import { addNode, stopNode } from '../../../sim/index.ts'
import { simulateStrictly } from '../../../sim/program/simulate.ts'

it('at least nine of ten reads succeed during a rolling deploy of twelve pods', async () => {
  const outcomes: boolean[] = []
  const { error } = await simulateStrictly({
    nodes: 12,
    isDiskless: true,
    seconds: 40,
    async workload(cluster) {
      const clients = new Map(cluster.nodes.map((name) => [name, cluster.connect(name, { discover: false })]))
      const readEverywhere = async (): Promise<void> => {
        const reads = await Promise.allSettled([...clients.values()].map((kv) => kv.get('k', { maxStaleness: 10_000 })))
        outcomes.push(...reads.map(({ status }) => status === 'fulfilled'))
      }
      await cluster.sleep(5_000)
      for (const old of [...cluster.nodes]) {
        const name = addNode(cluster)
        clients.set(name, cluster.connect(name, { discover: false }))
        await readEverywhere()
        await clients.get(old)?.put('k', old)
        await cluster.sleep(1_000)
        await clients.get(old)?.close()
        clients.delete(old)
        await stopNode(cluster, old)
        await readEverywhere()
        await cluster.sleep(500)
      }
    },
  })
  expect(error).toBeUndefined()
  expect(outcomes.filter(Boolean).length / outcomes.length).toBeGreaterThanOrEqual(0.9)
})
