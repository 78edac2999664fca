/** Nodes without a full mesh build and repair a broadcast tree. */

import { describe, expect, it } from 'vitest'
import { Crowd } from '../../../scripts/bench/gossip/crowd.ts'
import type { SimNode } from '../../../sim/cluster/sim-node.ts'
import { depth } from '../../support/depth.ts'

/** More nodes than a full mesh has. The cost grows with the square of the number. */
const NODES = depth(34, 40)

function gathered(delayMs: readonly [number, number] = [1, 2], newcomers = 0): readonly [Crowd, newcomers: SimNode[]] {
  const crowd = new Crowd({ nodes: NODES + newcomers, seed: 7, delayMs })
  const later = crowd.nodes.splice(NODES)
  crowd.gather()
  // By now nodes have closed the links that they do not need.
  crowd.pass(15_000)
  return [crowd, later]
}

const missing = (crowd: Crowd): number => [...crowd.shown.values()].filter((nodes) => nodes.size < NODES).length

describe('nodes without a full mesh', () => {
  it('receive each write about once along a tree, repair it when links break, and add new nodes immediately', () => {
    const [crowd, newcomers] = gathered([1, 2], 2)
    for (let i = 0; i < 20; i++) {
      crowd.put(i, `first ${i}`)
      crowd.pass(50)
    }
    crowd.takeSent()
    crowd.hops.length = 0
    for (let i = 0; i < 20; i++) {
      crowd.put(i, `k${i}`)
      crowd.pass(50)
    }
    crowd.pass(200)
    const sent = crowd.takeSent()
    expect(((sent.get('push') ?? 0) + (sent.get('piece') ?? 0)) / 20 / (NODES - 1)).toBeLessThan(1.1)
    expect(Math.max(...crowd.hops)).toBeLessThanOrEqual(10)
    expect(missing(crowd)).toBe(0)
    // Heartbeats follow the tree too.
    for (const { host } of crowd.nodes) expect(host?.status().stalenessMs).toBeLessThan(6_000)
    for (let i = 0; i < 30; i++) {
      const [a, b] = [crowd.nodes[i % NODES], crowd.nodes[(i * 7 + 1) % NODES]]
      if (a !== undefined && b !== undefined && a !== b) crowd.network.reset(a.name, b.name)
      crowd.put(i % NODES, `later ${i}`)
      crowd.pass(50)
    }
    crowd.pass(5_000)
    expect(missing(crowd)).toBe(0)
    expect(crowd.deaths.size).toBe(0)
    // Each node has only a few links.
    for (const { host } of crowd.nodes) expect(host?.status().links).toBeLessThanOrEqual(12)
    for (const node of newcomers) {
      node.start()
      crowd.nodes.push(node)
      while (!node.isServing || node.host?.status().links === 0) crowd.pass(1)
      for (const author of [crowd.nodes.length - 1, 7]) {
        const key = `${node.name} ${author}`
        crowd.put(author, key)
        crowd.pass(50)
        expect(crowd.shown.get(key)?.size).toBe(crowd.nodes.length)
      }
    }
  })

  it('find one tree while all nodes write, and forward writes that a pull brought first', () => {
    const [crowd] = gathered([5, 40])
    const total = (counter: string): number =>
      crowd.nodes.reduce((sum, { host }) => sum + (host?.status().counters[counter] ?? 0), 0)
    const write = (count: number, authors: number): void => {
      for (let i = 0; i < count; i++) {
        crowd.put((i * 7) % authors, `${authors} ${i}`)
        crowd.pass(10)
      }
      crowd.pass(2_000)
    }
    write(200, NODES)
    const grafted = total('linksGrafted')
    write(70, NODES - 1)
    expect(total('linksGrafted')).toBe(grafted)
    const [gaps, pulled] = [total('pushGaps'), total('entriesPulled')]
    write(120, 1)
    expect(total('entriesPulled')).toBeGreaterThan(pulled)
    expect(total('pushGaps')).toBe(gaps)
    expect(missing(crowd)).toBe(0)
  })
})
