/**
 * Shrunk runs that once violated an invariant. Each name starts with the invariant's id. The whole plans are stored, so
 * they are unaffected by changes to how seeds generate plans.
 */

import { expect, it } from 'vitest'
import { type Plan, runPlan } from '../../sim/index.ts'
import { counterOf, type Exemption } from '../../sim/oracle/exemptions.ts'

/** The fields that the shrinker leaves in most plans. */
const USUAL = {
  fsync: 'always',
  delayMs: { near: [0.2, 0.2], far: [20, 20], regions: [] },
  core: { nodes: [], links: [] },
} as const

type PastRun = Omit<Plan, keyof typeof USUAL> &
  Partial<Plan> & {
    /** The exemption that shows that the run still reaches its situation. */
    readonly needs?: Exemption
  }

const RUNS: Readonly<Record<string, PastRun>> = {
  'I10: a map may expire between the last tick of its node and the end of the run': {
    seed: 1,
    nodes: 1,
    clients: 1,
    lengthMs: 3_000,
    steps: [
      { kind: 'watch', atMs: 2_000, client: 'c1', prefix: '' },
      { kind: 'change', atMs: 2_200, client: 'c1', how: 'put', key: 'e0', element: 'fa', number: 1 },
      { kind: 'change', atMs: 2_498, client: 'c1', how: 'expire', key: 'e0', element: '', number: 6 },
    ],
  },
  'I30: of two expiries in one millisecond, the one with the older version may win': {
    needs: 'expiriesInOneMs',
    seed: 12,
    nodes: 2,
    clients: 2,
    lengthMs: 10_000,
    smallValueEntriesMax: 4,
    steps: [
      { kind: 'change', atMs: 2_500, client: 'c1', how: 'fill', key: 'many', element: 'm', number: 8 },
      { kind: 'change', atMs: 3_000, client: 'c1', how: 'expire', key: 'many', element: '', number: 600 },
      { kind: 'partition', atMs: 3_900, forMs: 500, parts: [['n1'], ['n2']] },
      { kind: 'change', atMs: 4_000, client: 'c1', how: 'expire', key: 'many', element: '', number: 900 },
      { kind: 'change', atMs: 4_000, client: 'c2', how: 'expire', key: 'many', element: '', number: 4 },
    ],
  },
  'I3: nodes agree on a key although the clock of one ran days ahead': {
    needs: 'writeOfUnknownRun',
    seed: 6001791,
    nodes: 5,
    clients: 3,
    lengthMs: 15_559,
    forgetAfterMs: 10_500,
    steps: [
      { kind: 'put', atMs: 2000, client: 'c2', key: 'k4', value: 'v51', ttlMs: 2991 },
      { kind: 'delete', atMs: 2989, client: 'c2', key: 'k10' },
      { kind: 'partition', atMs: 2990, forMs: 19_243, parts: [['n4', 'n2'], ['n3']] },
      { kind: 'put', atMs: 13_742, client: 'c3', key: 'k0', value: 'v98' },
      { kind: 'clockJump', isBelieved: true, atMs: 14_742, forMs: 200, node: 'n3', offMs: 205_234_416 },
      { kind: 'delete', atMs: 14_743, client: 'c2', key: 'k0' },
    ],
  },
  'I3: nodes that met while joining, and then each started alone, need a seed to merge': {
    needs: 'coreNeverMet',
    seed: 1,
    nodes: 4,
    clients: 3,
    lengthMs: 12_000,
    core: { nodes: ['n3', 'n4'], links: [['n3', 'n4']] },
    steps: [
      { kind: 'partition', atMs: 0, forMs: 12_000, parts: [['n1'], ['n2', 'n3', 'n4']] },
      { kind: 'partition', atMs: 750, forMs: 12_000, parts: [['n2'], ['n3'], ['n4']] },
      { kind: 'move', atMs: 8000, client: 'c3', node: 'n3' },
      { kind: 'put', atMs: 10_000, client: 'c3', key: 'k1', value: 'v1' },
    ],
  },
  'I3: new nodes that include only one of two seeds found no cluster': {
    needs: 'coreNeverMet',
    seed: 1,
    nodes: 3,
    clients: 1,
    lengthMs: 4000,
    core: { nodes: ['n2', 'n3'], links: [['n2', 'n3']] },
    steps: [{ kind: 'partition', atMs: 0, forMs: 4000, parts: [['n1'], ['n2', 'n3']] }],
  },
  'I3: a node that a seed refused while it was joining needs a seed to finish': {
    needs: 'coreNeverMet',
    seed: 1,
    nodes: 4,
    clients: 1,
    lengthMs: 4000,
    core: { nodes: ['n3', 'n4'], links: [['n3', 'n4']] },
    steps: [
      { kind: 'partition', atMs: 0, forMs: 4000, parts: [['n1'], ['n2', 'n3', 'n4']] },
      { kind: 'otherSecret', atMs: 750, forMs: 4000, node: 'n4' },
    ],
  },
  'I3: a node serves again if it was leaving when the faults ended': {
    seed: 9027,
    nodes: 2,
    clients: 1,
    lengthMs: 3100,
    steps: [{ kind: 'leave', atMs: 3000, forMs: 100, node: 'n2' }],
  },
  'I3: connected nodes may lack a write that its author has lost and only a partitioned node has': {
    needs: 'writeOutsideCore',
    seed: 1,
    nodes: 3,
    clients: 1,
    lengthMs: 4000,
    core: { nodes: ['n2', 'n3'], links: [['n2', 'n3']] },
    steps: [
      { kind: 'move', atMs: 2000, client: 'c1', node: 'n3' },
      { kind: 'partition', atMs: 2500, forMs: 1500, parts: [['n1', 'n3'], ['n2']] },
      { kind: 'oldImage', atMs: 2700, node: 'n3', ageMs: 800, forMs: 1300 },
      { kind: 'put', atMs: 3000, client: 'c1', key: 'k1', value: 'v1' },
    ],
  },
  'I3: a node may hold an older delete for a moment when the third node has collected the newer one': {
    seed: 1,
    nodes: 3,
    clients: 1,
    lengthMs: 9000,
    core: { nodes: ['n1', 'n2'], links: [['n1', 'n2']] },
    steps: [
      { kind: 'move', atMs: 2000, client: 'c1', node: 'n2' },
      { kind: 'put', atMs: 3300, client: 'c1', key: 'k1', value: 'v1' },
      { kind: 'delete', atMs: 3400, client: 'c1', key: 'k1' },
      { kind: 'oldImage', atMs: 3420, node: 'n1', ageMs: 4580, forMs: 4880 },
      { kind: 'delete', atMs: 3450, client: 'c1', key: 'k1' },
      { kind: 'oneWay', atMs: 4900, from: ['n1', 'n3'], to: ['n2'], forMs: 4100 },
      { kind: 'partition', atMs: 7900, forMs: 1100, parts: [['n1', 'n3'], ['n2']] },
    ],
  },
  'I7: a node holds the touch of a forgotten member when its vector covers that touch': {
    needs: 'touchOfUnknownRun',
    seed: 160000535,
    nodes: 4,
    clients: 5,
    fsync: 'interval',
    lengthMs: 23_000,
    forgetAfterMs: 10_500,
    steps: [
      { kind: 'move', atMs: 1500, client: 'c4', node: 'n4' },
      { kind: 'move', atMs: 1500, client: 'c5', node: 'n1' },
      { kind: 'put', atMs: 2000, client: 'c4', key: 'k7', value: 'v41' },
      { kind: 'partition', atMs: 2100, forMs: 19_900, parts: [['n1', 'n2', 'n3'], ['n4']] },
      { kind: 'batch', atMs: 2200, client: 'c5', changes: [{ key: 'k7', ttlMs: 12_000 }] },
      { kind: 'forget', atMs: 11_000, forMs: 0, node: 'n1', member: 'n4' },
      { kind: 'batch', atMs: 20_000, client: 'c4', changes: [{ key: 'k7', ttlMs: 19_720 }] },
    ],
  },
  'I12: the stable time waits for the writes of a node with a lost disk and a slow clock': {
    seed: 180006919,
    nodes: 3,
    clients: 3,
    lengthMs: 10_851,
    clocksMs: [328, 846, 227],
    steps: [
      { kind: 'frozenClock', atMs: 1, node: 'n3', forMs: 19_917 },
      { kind: 'oneWay', atMs: 5001, from: ['n3'], to: ['n1', 'n2'], forMs: 5000 },
      { kind: 'tokens', atMs: 5002, lifeMs: 3594, everyMs: 4338, forMs: 200 },
      { kind: 'emptyDisk', atMs: 5003, forMs: 1, node: 'n3' },
      { kind: 'partition', atMs: 6003, forMs: 3000, parts: [['n2'], ['n1']] },
      { kind: 'delete', atMs: 10662.9, client: 'c3', key: 'k20' },
    ],
  },
  'I22: a condition is checked against a value from a pull that is still being merged': {
    seed: 1,
    nodes: 2,
    clients: 1,
    fsync: 'never',
    lengthMs: 2500,
    steps: [
      { kind: 'put', atMs: 1200, client: 'c1', key: 'k29', value: 'a' },
      { kind: 'partition', atMs: 1300, parts: [['n1'], ['n2']], forMs: 500 },
      {
        kind: 'batch',
        atMs: 1400,
        client: 'c1',
        changes: Array.from({ length: 30 }, (_, n) => ({ key: `k${n}`, value: 'b' })).toSpliced(6, 3),
      },
      { kind: 'get', atMs: 1529, client: 'c1', key: 'k29' },
      { kind: 'move', atMs: 2310, client: 'c1', node: 'n2' },
      { kind: 'put', atMs: 2454.482, client: 'c1', key: 'k29', value: 'v4', ifKnown: true },
    ],
  },
  'I22: a request is not written again after its frames were held for half a minute': {
    seed: 91000056,
    nodes: 5,
    clients: 4,
    fsync: 'never',
    lengthMs: 25_998,
    steps: [
      { kind: 'partition', atMs: 2000, parts: [['n4'], ['n5']], forMs: 23_578 },
      { kind: 'put', atMs: 7000, client: 'c4', key: 'k3', value: 'v1484' },
      { kind: 'partition', atMs: 23361.5, parts: [['n4'], ['n1']], bridge: 'n3', forMs: 5000 },
    ],
  },
  'I22: a condition fails for a value that a touch let expire': {
    seed: 110000350,
    nodes: 5,
    clients: 1,
    lengthMs: 1640.4,
    steps: [
      {
        kind: 'batch',
        atMs: 1611,
        client: 'c1',
        changes: [
          { key: 'k8', value: 'v774' },
          { key: 'k8', ttlMs: 13_942 },
        ],
      },
      { kind: 'clockJump', isBelieved: true, atMs: 1612, node: 'n5', offMs: 71_674, forMs: 2 },
      { kind: 'put', atMs: 1613, client: 'c1', key: 'k8', value: 'v55', ifKnown: true },
    ],
  },
  'I30: the field of a forgotten member outlives a removal in a map with an expiry': {
    needs: 'writeOfUnknownRun',
    seed: 1,
    nodes: 2,
    clients: 2,
    lengthMs: 36_000,
    forgetAfterMs: 10_500,
    steps: [
      { kind: 'change', atMs: 3_000, client: 'c1', how: 'put', key: 'e0', element: 'fa', number: 1 },
      { kind: 'change', atMs: 3_100, client: 'c1', how: 'expire', key: 'e0', element: '', number: 500 },
      { kind: 'partition', atMs: 4_000, parts: [['n1'], ['n2']], forMs: 30_000 },
      { kind: 'change', atMs: 20_000, client: 'c1', how: 'put', key: 'e0', element: 'fb', number: 6 },
      { kind: 'change', atMs: 21_000, client: 'c2', how: 'put', key: 'e0', element: 'fb', number: 24 },
      { kind: 'change', atMs: 22_000, client: 'c2', how: 'remove', key: 'e0', element: 'fb', number: 0 },
    ],
  },
  'I46: a node dates its run by a replaced Date that is corrected before the node listens': {
    seed: 800048,
    nodes: 3,
    clients: 1,
    fsync: 'never',
    lengthMs: 6252,
    steps: [
      { kind: 'skew', atMs: 1, forMs: 1, node: 'n3', offMs: 6156, isBelieved: true },
      {
        kind: 'hold',
        atMs: 2,
        forMs: 4173,
        links: [
          ['n3', 'n2'],
          ['n3', 'n1'],
        ],
      },
      {
        kind: 'crash',
        atMs: 6232,
        node: 'n3',
        forMs: 1,
        again: { downMs: 3108, upMs: 421 },
        bootClock: { offMs: 14_053, forMs: 7.6 },
        isSilent: false,
      },
    ],
  },
  'I32: a read writes back the unsettled tombstone of an earlier read': {
    needs: 'writeBackAfterInterruption',
    seed: 800026,
    nodes: 3,
    clients: 1,
    lengthMs: 11_000,
    delayMs: { near: [0.2, 0.2], far: [25, 25], regions: [['n3'], ['n1', 'c1', 'n2']] },
    steps: [
      { kind: 'agreedCall', atMs: 2000, forMs: 0, node: 'n3', how: 'read', key: 0, value: 954371098368 },
      { kind: 'put', atMs: 2001, client: 'c1', key: 'agreed/2', value: 'plain 1076130576384', ttlMs: 528 },
      {
        kind: 'rollingRestart',
        atMs: 3001,
        order: ['n1', 'n3', 'n2'],
        everyMs: 2900,
        downMs: 1599,
        isOrderly: true,
        forMs: 9982,
      },
      { kind: 'agreedCall', atMs: 6327, forMs: 0, node: 'n1', how: 'read', key: 2, value: 544747312384 },
    ],
  },
}

it.each(Object.entries(RUNS))('%s', (_, { needs, ...plan }) => {
  const { violation, counts } = runPlan({ ...USUAL, ...plan })
  expect(violation?.message).toBeUndefined()
  if (needs !== undefined) expect(counts).toHaveProperty([counterOf(needs)])
})
