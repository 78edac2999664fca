/**
 * Convergence: after any sequence of random actions, three linked nodes soon have the same entries and a stable time.
 */

import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { depth } from '../support/depth.ts'
import { contentHash } from './clusters.ts'
import { anAction, KEYS, RandomTrio } from './random-trio.ts'
import { runHeartbeats } from './replica-bench.ts'

describe('three nodes', () => {
  it('reach a stable time even if a node restarts with a lower run than one it has lost', () => {
    const trio = new RandomTrio()
    const acts = [
      ['forget', 0],
      ['talk', 0],
      ['write', 0],
      ['restart', 0],
      ['crash', 0],
      ['crash', 1],
    ] as const
    for (const [verb, at] of acts) trio.act({ verb, at, key: 'p' })
    runHeartbeats(10, ...trio.nodes)
    for (const { replica } of trio.nodes) expect(replica.stableTime()).toBeDefined()
  })

  it('converge and collect the same garbage once links are restored, and replicate new writes immediately', async () => {
    await fc.assert(
      fc.property(fc.array(anAction, { maxLength: 60 }), (acts) => {
        const trio = new RandomTrio()
        for (const each of acts) trio.act(each)
        trio.heal()
        // Long enough for expiring values to be collected.
        runHeartbeats(90, ...trio.nodes)
        const { nodes } = trio
        expect(new Set(nodes.map(contentHash)).size).toBe(1)
        for (const key of KEYS) expect(new Set(nodes.map((node) => node.read(key))).size).toBe(1)
        for (const { replica } of nodes) {
          expect(replica.stableTime()).toBeDefined()
          expect(replica.store.tombstoneCount).toBe(0)
          expect(replica.members.size).toBe(2)
        }
        for (const [i, node] of nodes.entries()) {
          node.write('last', `${i}`)
          runHeartbeats(1, ...nodes)
          expect(nodes.map((one) => one.read('last'))).toEqual([`${i}`, `${i}`, `${i}`])
        }
      }),
      { numRuns: depth(6, 150) },
    )
  })
})
