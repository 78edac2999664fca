/** Partition scenarios: permanent, temporary, one-way and flapping. */

import type { Scenario } from './scenario.ts'

export const splitBrain: Scenario = {
  name: 'split-brain',
  text: 'The network is partitioned for twenty seconds. Both parts read and write the same keys. Afterwards all nodes agree on the later write of each key, and only a newer write has replaced an acknowledged one.',
  nodes: 5,
  seconds: 40,
  faults: [
    {
      kind: 'partition',
      atMs: 5_000,
      forMs: 20_000,
      parts: [
        ['n1', 'n2'],
        ['n3', 'n4', 'n5'],
      ],
    },
  ],
}

export const startsAlone: Scenario = {
  name: 'starts-alone',
  text: 'A new node with the option startAlone reaches no other node for ten seconds. It starts alone and accepts writes, but is not ready until it has reached the others. Then all nodes converge.',
  nodes: 3,
  seconds: 20,
  startAlone: true,
  faults: [{ kind: 'partition', atMs: 0, forMs: 10_000, parts: [['n1', 'n2'], ['n3']] }],
}

/**
 * Nodes do not forward pushes in a small cluster, so all writes cross the bridge by digests and pulls. The run ends with
 * this topology, and all five nodes must agree in it.
 */
export const bridgeNode: Scenario = {
  name: 'bridge-node',
  text: 'Two parts of the cluster are connected only through n3. Writes of one part reach the other through n3, and all nodes agree without any other link.',
  nodes: 5,
  seconds: 40,
  faults: [
    {
      kind: 'partition',
      atMs: 5_000,
      forMs: 35_000,
      parts: [
        ['n1', 'n2'],
        ['n3', 'n4', 'n5'],
      ],
      bridge: 'n3',
    },
  ],
  core: {
    nodes: ['n1', 'n2', 'n3', 'n4', 'n5'],
    links: [
      ['n1', 'n2'],
      ['n1', 'n3'],
      ['n2', 'n3'],
      ['n3', 'n4'],
      ['n3', 'n5'],
      ['n4', 'n5'],
    ],
  },
}

/** Each of the two nodes seems alive to some peers. */
export const oneWay: Scenario = {
  name: 'one-way',
  text: 'For ten seconds n1 receives nothing but can send; then n4 receives everything but cannot send. No node commits an incomplete pull, and all nodes agree when the connections work again.',
  nodes: 5,
  seconds: 40,
  faults: [
    { kind: 'oneWay', atMs: 5_000, forMs: 10_000, from: ['n2', 'n3', 'n4', 'n5'], to: ['n1'] },
    { kind: 'oneWay', atMs: 18_000, forMs: 10_000, from: ['n4'], to: ['n1', 'n2', 'n3', 'n5'] },
  ],
}

/** The connection breaks and returns faster than nodes suspect each other. */
export const flapping: Scenario = {
  name: 'flapping',
  text: 'The connection between two parts is cut for 300 ms and restored for 500 ms, repeatedly. Nodes retry interrupted pulls, and never show a part of one.',
  nodes: 5,
  seconds: 40,
  faults: [
    {
      kind: 'flapping',
      atMs: 3_000,
      forMs: 30_000,
      parts: [
        ['n1', 'n2', 'n3'],
        ['n4', 'n5'],
      ],
      cutMs: 300,
      wholeMs: 500,
    },
  ],
}

const EUROPE = ['n1', 'n2', 'c1', 'c2']
const AMERICA = ['n3', 'n4', 'c3', 'c4']
const ASIA = ['n5', 'n6', 'c5', 'c6']

/** The partition lasts long enough for the other regions to declare these nodes dead. */
export const regionCut: Scenario = {
  name: 'region-cut',
  text: 'Six nodes are in three regions, 40, 70 and 90 ms apart. One region is cut off for a minute, and keeps serving its clients. Afterwards both sides receive the writes that they missed.',
  nodes: 6,
  seconds: 80,
  delayMs: {
    near: [0.5, 2],
    far: [40, 90],
    regions: [EUROPE, AMERICA, ASIA],
    // Delays in one direction; the rows are from Europe, from America and from Asia.
    matrixMs: [
      [0, 40, 90],
      [40, 0, 70],
      [90, 70, 0],
    ],
  },
  faults: [
    {
      kind: 'partition',
      atMs: 10_000,
      forMs: 60_000,
      parts: [
        ['n1', 'n2', 'n3', 'n4'],
        ['n5', 'n6'],
      ],
    },
  ],
}

const STORM_NODES = ['n1', 'n2', 'n3', 'n4', 'n5', 'n6', 'n7']
const STORM_PAIRS = STORM_NODES.flatMap((a, i) =>
  STORM_NODES.slice(i + 1).map((b): readonly [string, string] => [a, b]),
)

/**
 * All nodes and clients dial at the same moment. Two nodes must end up with exactly one link, and each client call must
 * end.
 */
export const reconnectStorm: Scenario = {
  name: 'reconnect-storm',
  text: 'For fifteen seconds all links between seven nodes are reset five times a second, and those of clients once a second. All reconnect at once, and soon after the storm all nodes agree.',
  nodes: 7,
  seconds: 30,
  faults: [
    { kind: 'reset', atMs: 5_000, forMs: 15_000, pairs: STORM_PAIRS, everyMs: 200 },
    { kind: 'clientReset', atMs: 5_000, forMs: 15_000, nodes: STORM_NODES, everyMs: 1_000 },
    // One end of each link to n1 forgets it, and the other end receives no notice.
    {
      kind: 'halfOpen',
      atMs: 21_000,
      forMs: 0,
      pairs: [
        ['n2', 'n1'],
        ['n3', 'n1'],
        ['n4', 'n1'],
      ],
    },
  ],
}
