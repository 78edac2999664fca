/** Nodes without data start while the network is down. They must end as one cluster. */

import type { Rng } from '../../src/core/model/rng.ts'
import { anyOf, between, shuffled } from '../faults/family/draw.ts'
import type { Fault } from '../faults/index.ts'
import { nodeNames } from '../plan/swarm.ts'
import { seededRng } from '../seeded-rng.ts'
import { planOf, type StoryFamily } from './scenario.ts'

const SECONDS = 30

export const coldStarts: StoryFamily = {
  name: 'cold-starts',
  text: 'All nodes are seeds, in odd seeds of the simulator behind one DNS name. The network of the new cluster comes up late or fails while the nodes meet, or a node gets an empty disk while it is cut off. A node without data serves only with a majority, or in some seeds with startAlone, and one cluster results.',
  draw(seed) {
    const rng = seededRng(seed)
    const nodes = anyOf(rng, [2, 3, 3, 5, 8])
    const names = shuffled(rng, nodeNames(nodes))
    const isNew = rng() < 0.6
    const troubleOfNew = rng() < 0.5 ? lateNetwork : foundedTwice
    const faults = isNew ? troubleOfNew(rng, names) : newDiskWhileCutOff(rng, names)
    const seeds = seed % 2 === 1 ? { hasSeedName: true } : { seedCount: nodes }
    const options = { isDiskless: isNew && rng() < 0.4, startAlone: rng() < 0.25, ...seeds }
    return planOf({ name: '', text: '', nodes, seconds: SECONDS, faults, ...options }, seed)
  },
}

function lateNetwork(rng: Rng, names: readonly string[]): readonly Fault[] {
  const size = 1 + Math.floor(rng() * (names.length - 1))
  const parts = rng() < 0.5 ? names.map((name) => [name]) : [names.slice(0, size), names.slice(size)]
  return [{ kind: 'partition', atMs: 0, forMs: Math.round(between(rng, 6_000, 15_000)), parts }]
}

/** A bare majority is split while it founds the cluster. All but its founder later meet the rest, and all nodes restart. */
function foundedTwice(rng: Rng, names: readonly string[]): readonly Fault[] {
  const size = Math.floor(names.length / 2) + 1
  const majority = names.slice(0, size)
  const [founder = ''] = majority.toSorted()
  const others = names.filter((name) => name !== founder)
  // Nodes start during the first 500 ms, and found their cluster 300 ms after they have met.
  const splitMs = Math.round(between(rng, 300, 900))
  return [
    { kind: 'partition', atMs: 0, forMs: 3_000, parts: [majority, names.slice(size)] },
    { kind: 'partition', atMs: splitMs, forMs: 20_000, parts: [[founder], others] },
    ...names.map((node): Fault => ({ kind: 'crash', atMs: 18_000, forMs: 500, node, isSilent: false })),
  ]
}

function newDiskWhileCutOff(rng: Rng, [node = '', ...others]: readonly string[]): readonly Fault[] {
  return [
    { kind: 'partition', atMs: 8_000, forMs: Math.round(between(rng, 8_000, 14_000)), parts: [[node], others] },
    { kind: 'emptyDisk', atMs: 8_100, forMs: 500, node },
  ]
}
