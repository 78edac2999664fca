/** A workload rather than a fault: an operator sets the voters, and applications make agreed calls. */

import { valueVersionOf } from '../../../src/core/model/entry.ts'
import type { Change } from '../../../src/core/model/write-request.ts'
import type { Host } from '../../../src/host/host.ts'
import { anyOf, between, shuffled } from '../family/draw.ts'
import type { FaultAt, FaultFamily, FaultStep } from '../family/fault-family.ts'
import { ANY_NODE, aWhole, NODES_THERE, oneOf, optional } from '../family/fields.ts'
import { repeat } from '../family/repeat.ts'

export const AGREED_PREFIX = 'agreed/'
const ONLY_AGREED = 'only the scenario agreed uses it'
const NAME_EVERY_MS = 400
const WITHIN_MS = 6_000
const DRAWN_TTL_MS_MAX = 1_500
const TTL_MS_MAX = 60_000
const NUMBER = aWhole(0, Number.MAX_SAFE_INTEGER)

export interface VotersFault extends FaultStep {
  readonly kind: 'voters'
  readonly nodes: readonly string[]
}

export const voters: FaultFamily<VotersFault> = {
  kind: 'voters',
  text: 'an operator sets the voters, and retries until that succeeds',
  off: ONLY_AGREED,
  isOrder: true,
  fields: { nodes: NODES_THERE },
  draw: (rng, { names }) => ({
    nodes: shuffled(rng, names).slice(0, names.length < 3 ? 1 : names.length < 5 ? 3 : anyOf(rng, [3, 5])),
    forMs: 10_000,
  }),
  words: ({ nodes }) => `${nodes.join(', ')} are named as voters`,
  where: ({ nodes }) => nodes,
  strike: ({ nodes }, stage) =>
    repeat(stage.world, NAME_EVERY_MS, () => {
      const { host, isServing, isPaused } = stage.node(nodes[0] ?? '')
      if (isServing && !isPaused && host?.replica.voting.election.hasVoters === false)
        host.command({ kind: 'nameVoters', nodes, isAgain: false }, () => {})
    }),
}

/** `swap` and `delete` are conditional on the version that their node currently has, and `create` on a missing key. */
const CALLS = ['read', 'swap', 'put', 'delete', 'create'] as const

export interface AgreedCallFault extends FaultAt<'agreedCall'> {
  readonly how: (typeof CALLS)[number]
  /** The key is `AGREED_PREFIX` followed by this number. */
  readonly key: number
  /** Unique within a run. */
  readonly value: number
  readonly ttlMs?: number
}

export const agreedCall: FaultFamily<AgreedCallFault> = {
  kind: 'agreedCall',
  text: 'a program makes an agreed read or write at a node',
  off: ONLY_AGREED,
  isOrder: true,
  fields: { node: ANY_NODE, how: oneOf(CALLS), key: NUMBER, value: NUMBER, ttlMs: optional(aWhole(1, TTL_MS_MAX)) },
  draw: (rng, { names }) => ({
    node: anyOf(rng, names),
    how: anyOf(rng, ['read', 'swap', 'put', 'delete', 'read', 'read', 'swap', 'swap'] as const),
    key: 0,
    value: Math.floor(rng() * 2 ** 40),
    ...(rng() < 0.2 ? { ttlMs: Math.ceil(between(rng, 1, DRAWN_TTL_MS_MAX)) } : {}),
    forMs: 0,
  }),
  words: ({ node, how, key }) => `${node} gets an agreed ${how} of ${AGREED_PREFIX}${key}`,
  strike(call, { nodes }) {
    const host = nodes.find(({ name, isServing, isPaused }) => name === call.node && isServing && !isPaused)?.host
    if (call.how === 'read') host?.readAgreed(AGREED_PREFIX + call.key, WITHIN_MS, () => {})
    else host?.write([changeOf(call, host)], () => {}, { agree: true, withinMs: WITHIN_MS })
    return () => undefined
  },
}

function changeOf({ how, key: number, value, ttlMs }: AgreedCallFault, host: Host): Change {
  const key = AGREED_PREFIX + number
  const shown = host.reads.get(key)
  const expectsValue = how !== 'create' && shown?.kind === 'live'
  const expected = expectsValue ? valueVersionOf(shown) : null
  const ifVersion = how === 'put' ? undefined : expected
  if (how === 'delete') return { kind: 'delete', key, ifVersion }
  return { kind: 'put', key, value: Buffer.from(value.toString(36)), ttlMs, ifVersion }
}
