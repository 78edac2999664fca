/** Scenarios in which processes stop, pause or are slow, or clocks are wrong, and one in which nothing fails. */

import { nodeNames } from '../plan/swarm.ts'
import type { Scenario } from './scenario.ts'

/** No node may suspect a link or find a gap in the pushes. */
export const calm: Scenario = {
  name: 'calm',
  text: 'Nothing fails. Five nodes agree soon after each write, and send little when no client writes.',
  nodes: 5,
  seconds: 30,
  faults: [],
}

export const rollingRestart: Scenario = {
  name: 'rolling-restart',
  text: 'Five nodes restart one after another while clients work. Clients move to another node on their own, and no acknowledged write is lost.',
  nodes: 5,
  seconds: 40,
  faults: [
    {
      kind: 'rollingRestart',
      atMs: 5_000,
      forMs: 26_000,
      order: ['n1', 'n2', 'n3', 'n4', 'n5'],
      everyMs: 5_000,
      downMs: 1_000,
    },
  ],
}

export const pause: Scenario = {
  name: 'pause',
  text: 'The process of one node is paused for three seconds, as by a garbage collector, and no peer declares it dead. Then it is paused for fifteen seconds, and continues where it stopped. It sees its peers as alive and catches up, and no acknowledged write is lost.',
  nodes: 5,
  seconds: 45,
  faults: [
    { kind: 'pause', atMs: 13_000, forMs: 3_000, node: 'n2' },
    { kind: 'pause', atMs: 20_000, forMs: 15_000, node: 'n2' },
  ],
}

export const slowNode: Scenario = {
  name: 'slow-node',
  text: 'One node sends only 1,000 bytes a second on each link, and each sync of its disk takes half a second longer. Other nodes work as before, and the queues for this node stay within their limits.',
  nodes: 5,
  seconds: 45,
  faults: [
    { kind: 'bandwidth', atMs: 5_000, forMs: 30_000, nodes: ['n3'], bytesPerSecond: 1_000 },
    { kind: 'slowSync', atMs: 5_000, forMs: 30_000, node: 'n3', byMs: 500 },
  ],
}

/** A node whose clock is set back must not use a timestamp twice. */
export const clockJump: Scenario = {
  name: 'clock-jump',
  text: 'Clocks jump ahead and back, and their nodes ignore that. One node believes a clock that is ten years ahead, and no other clock follows it. All nodes hold the same entries afterwards.',
  nodes: 5,
  seconds: 40,
  faults: [
    { kind: 'clockJump', atMs: 5_000, forMs: 4_000, node: 'n2', offMs: 80_000 },
    { kind: 'clockJump', atMs: 15_000, forMs: 1_000, node: 'n3', offMs: 10 * 365 * 86_400_000, isBelieved: true },
    { kind: 'clockJump', atMs: 20_000, forMs: 8_000, node: 'n4', offMs: -3_600_000 },
    { kind: 'skew', atMs: 25_000, forMs: 10_000, node: 'n5', offMs: 15_000 },
  ],
}

const names = nodeNames(36)

/** A cluster that is too large for a full mesh: only the neighbours of a node can detect its crash. */
export const large: Scenario = {
  name: 'large',
  text: 'Thirty-six nodes, each linked to eight others. Five nodes lose power one after another and return, links break, and twelve nodes are cut off for fifteen seconds. Every write reaches all nodes along a tree that repairs itself.',
  nodes: names.length,
  seconds: 45,
  opsPerSecond: 20,
  faults: [
    ...[3, 11, 17, 25, 34].map((n, i) => ({
      kind: 'powerLoss' as const,
      atMs: 5_000 + 700 * i,
      forMs: 6_000,
      node: `n${n}`,
    })),
    {
      kind: 'reset',
      atMs: 9_000,
      forMs: 4_000,
      pairs: names.slice(1).map((name, i) => [names[i] ?? name, name] as const),
      everyMs: 1_000,
    },
    { kind: 'partition', atMs: 18_000, forMs: 15_000, parts: [names.slice(0, 24), names.slice(24)] },
  ],
}

/** Addresses are commonly reused on developers' machines and in container networks. */
export const reusedAddress: Scenario = {
  name: 'reused-address',
  text: 'A node of another cluster with the same cluster name takes the address of a stopped member or seed, under another node name or under the same one. Later a copy of a disk starts without seeds. The clusters stay apart, and the members return.',
  nodes: 4,
  seconds: 50,
  faults: [
    { kind: 'reusedAddress', atMs: 5_000, forMs: 12_000, node: 'n3', hasSameName: false },
    { kind: 'reusedAddress', atMs: 5_000, forMs: 12_000, node: 'n1', hasSameName: false },
    { kind: 'reusedAddress', atMs: 25_000, forMs: 12_000, node: 'n4', hasSameName: true },
    { kind: 'reusedAddress', atMs: 25_000, forMs: 12_000, node: 'n2', hasSameName: true },
    { kind: 'strayCopy', atMs: 42_000, forMs: 3_000, node: 'n3' },
  ],
}
