/** A client of a simulated cluster passes the shared `Store` test suite. */

import { expect, it } from 'vitest'
import { simulateStrictly } from '../../../sim/program/simulate.ts'
import { depth } from '../../support/depth.ts'
import { storeLaws } from '../../support/store-suite.ts'

const LAWS = storeLaws(() => Promise.reject(new Error('this store must not be opened')))

// Simulated nodes have small disks and short queues, so skip the tests that write a lot of data.
for (const { name } of LAWS.filter(({ isLarge }) => !isLarge)) {
  it(name, async () => {
    const result = await simulateStrictly({
      nodes: depth(1, 2),
      seconds: 1,
      workload: async (cluster) => {
        const laws = storeLaws(async (codec) => cluster.connect('n1', { codec }))
        await laws.find((law) => law.name === name)?.run()
      },
    })
    expect(result.error).toBeUndefined()
    expect(result.violation?.message).toBeUndefined()
  })
}
