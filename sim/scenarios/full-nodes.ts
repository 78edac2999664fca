/** Sessions that end on one side of an absence, and are renewed on the other. */

import type { Rng } from '../../src/core/model/rng.ts'
import { anyOf, between } from '../faults/family/draw.ts'
import type { Plan, Step } from '../plan/plan.ts'
import { nodeNames } from '../plan/swarm.ts'
import { World } from '../time/world.ts'
import { planWith, type StoryFamily } from './scenario.ts'

const LIMIT_BYTES = 40_000
const LOGIN_MS = 4_000
const CUT_MS = 10_000
const LIFETIME_MS = 12_000
const RENEW_EVERY_MS = 4_000
/** This lifetime lasts beyond the end of the run. */
const LASTING_MS = 900_000
/** By now the sessions have expired wherever they were not renewed. */
const FILL_MS = 18_000
/** The stubs of the large sessions fit the reserve, and those of the small ones do not. */
const LARGE_SESSIONS = { count: 16, length: 1_000 } as const
const SMALL_SESSIONS = { count: 64, length: 20 } as const
const BATCH_KEYS = 16

export const fullNodes: StoryFamily = {
  name: 'full-nodes',
  text: 'One side of a partition runs short of memory, and may restart or get a new node, while the other side renews sessions. The sessions survive, except for those that a user has ended.',
  draw(seed) {
    const rng = new World(seed).rng('full nodes')
    const nodes = anyOf(rng, [3, 3, 4])
    const names = nodeNames(nodes)
    const parts = [names.slice(0, 2), names.slice(2)]
    const isSmallSideFull = rng() < 0.7
    const [full = [], renewing = []] = isSmallSideFull ? parts.toReversed() : parts
    const { count, length } = isSmallSideFull && rng() < 0.5 ? SMALL_SESSIONS : LARGE_SESSIONS
    const keys = Array.from({ length: count }, (_, at) => `session/${at}`)
    const healMs = Math.round(between(rng, 40_000, 46_000))
    const [fullNode = '', renewer = '', lateRenewer = renewer] = [full[0], ...renewing]
    const steps: Step[] = [
      ...stayAt(names, LOGIN_MS - 500),
      ...keys.map((key, at) => put('n1', key, LOGIN_MS + 10 * at, length, LIFETIME_MS)),
      put('n1', 'profile', LOGIN_MS, 20),
      // Only a node that has stored a touch keeps more than its reserve.
      ...touches('n1', ['session/1'], LOGIN_MS + 2_000, LIFETIME_MS - 2_000),
      { kind: 'partition', atMs: CUT_MS, forMs: healMs - CUT_MS, parts },
      put(renewer, 'profile', CUT_MS + 500, 20),
      ...['profile', 'session/0'].map((key) => deletion(fullNode, key, CUT_MS + 1_500)),
    ]
    for (let atMs = CUT_MS + 1_000; atMs < healMs; atMs += RENEW_EVERY_MS)
      steps.push(...touches(renewer, keys.slice(1), atMs, LIFETIME_MS), ...touches(renewer, ['session/0'], atMs))
    for (let at = 0; at < 40; at++) steps.push(put(fullNode, `upload/${at}`, FILL_MS + 300 * at, 1_000, 32_000))
    // These pushes race with the catch-up, and may meet stubs.
    for (let atMs = healMs + Math.round(between(rng, 0, 2_500)); atMs < healMs + 4_000; atMs += 200)
      steps.push(...touches(lateRenewer, keys.slice(1, 3), atMs))
    steps.push(...touches(renewer, keys.slice(3), healMs - 100), ...drawTrouble(rng, fullNode, renewing, healMs))
    const memory = { limitsBytes: names.map(() => LIMIT_BYTES), backlogKeepMs: 3_000, evictPrefixes: [] }
    return planWith({ seed, nodes, lengthMs: healMs + 10_000, memory, steps })
  },
}

function drawTrouble(rng: Rng, node: string, others: readonly string[], healMs: number): Step[] {
  const atMs = Math.round(between(rng, FILL_MS + 8_000, healMs - 6_000))
  return anyOf<Step[]>(rng, [
    [],
    [{ kind: 'slow', atMs: healMs, forMs: 5_000, from: [node], to: others, slowerMs: 400 }],
    [{ kind: 'crash', atMs, forMs: 500, node, isSilent: false }],
    [{ kind: 'crash', atMs: healMs + Math.round(between(rng, 0, 2_000)), forMs: 300, node, isSilent: false }],
    [{ kind: 'join', atMs: healMs + Math.round(between(rng, -2_000, 500)), forMs: 0, name: 'j1' }],
  ])
}

const LOGOUT_MS = CUT_MS + 7_000
const RETURN_MS = 42_000
const FORGET_AFTER_MS = 8_000
const ALL_BUT_N3 = ['n1', 'n2', 'n4', 'n5']

/** Each makes the others collect the logout without `n3`, which is cut off when it renews the session. */
const WAYS_TO_MISS_A_LOGOUT: readonly (Partial<Plan> & Pick<Plan, 'steps'>)[] = [
  // A restored backup.
  {
    steps: [{ kind: 'oldImage', atMs: CUT_MS, ageMs: 20_000, forMs: 21_000, node: 'n3' }, cutOff(CUT_MS + 20_000)],
  },
  // A shop that is closed for longer than `forgetAfterMs`, and opens before its line is up.
  {
    forgetAfterMs: FORGET_AFTER_MS,
    steps: [
      {
        kind: 'rollingRestart',
        atMs: CUT_MS,
        forMs: 21_000,
        order: ['n3'],
        everyMs: 0,
        downMs: 20_000,
        isOrderly: true,
      },
      cutOff(CUT_MS + 20_000),
    ],
  },
  // An orchestrator that repeats its command.
  { steps: [cutOff(CUT_MS), ...['n1', 'n1', 'n2'].map((node, at) => forgetN3(node, LOGOUT_MS + 3_000 + 1_000 * at))] },
  // An orchestrator that forgets three pods, of which the second is only cut off.
  {
    steps: [
      { kind: 'remove', atMs: LOGIN_MS + 1_000, forMs: 0, node: 'n4', how: 'crash' },
      cutOff(CUT_MS),
      forgetN3('n1', LOGOUT_MS + 3_000),
      { kind: 'remove', atMs: LOGOUT_MS + 7_000, forMs: 0, node: 'n5', how: 'crash' },
    ],
  },
]

export const oldCookies: StoryFamily = {
  name: 'old-cookies',
  text: 'A node misses a logout, because it is restored from a backup, closed for too long, or forgotten by an orchestrator. It then renews the session, which must stay deleted.',
  draw(seed) {
    const rng = new World(seed).rng('old cookies')
    const story = anyOf(rng, WAYS_TO_MISS_A_LOGOUT)
    const keys = ['session/0', 'session/1']
    const steps: Step[] = [
      ...stayAt(['n1'], LOGIN_MS - 500),
      ...keys.map((key) => put('n1', key, LOGIN_MS, 100, LASTING_MS)),
      deletion('n1', 'session/0', LOGOUT_MS + Math.round(between(rng, -2_000, 2_000))),
      ...story.steps,
      put('n1', 'session/2', RETURN_MS + 9_500, 100, LASTING_MS),
    ]
    for (let atMs = RETURN_MS - 6_000; atMs < RETURN_MS + 2_000; atMs += Math.round(between(rng, 500, 1_500)))
      steps.push(...stayAt(['n3'], atMs - 200), ...keys.flatMap((key) => touches('n3', [key], atMs)))
    return planWith({ ...story, seed, nodes: 5, lengthMs: RETURN_MS + 10_000, steps })
  },
}

function cutOff(atMs: number): Step {
  return { kind: 'partition', atMs, forMs: RETURN_MS - atMs, parts: [ALL_BUT_N3, ['n3']] }
}

function forgetN3(node: string, atMs: number): Step {
  return { kind: 'forget', atMs, forMs: 0, node, member: 'n3' }
}

/** A client leaves its node if that is not ready at the start, or restarts. */
function stayAt(nodes: readonly string[], atMs: number): Step[] {
  return nodes.map((node) => ({ kind: 'move', atMs, client: clientOf(node), node }))
}

function put(node: string, key: string, atMs: number, length: number, ttlMs?: number): Step {
  const value = `${key} at ${atMs}`.padEnd(length, '.')
  return { kind: 'put', atMs, client: clientOf(node), key, value, ...(ttlMs === undefined ? {} : { ttlMs }) }
}

function deletion(node: string, key: string, atMs: number): Step {
  return { kind: 'delete', atMs, client: clientOf(node), key }
}

function touches(node: string, keys: readonly string[], atMs: number, ttlMs = LASTING_MS): Step[] {
  const all = keys.map((key) => ({ key, ttlMs }))
  return Array.from({ length: Math.ceil(keys.length / BATCH_KEYS) }, (_, at) => {
    const changes = all.slice(BATCH_KEYS * at, BATCH_KEYS * (at + 1))
    return { kind: 'batch', atMs, client: clientOf(node), changes }
  })
}

function clientOf(node: string): string {
  return `c${node.slice(1)}`
}
