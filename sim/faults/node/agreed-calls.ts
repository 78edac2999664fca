/** A workload rather than a fault: an operator sets the voters, and applications make agreed calls. */

import { valueVersionOf } from '../../../src/core/model/entry.ts'
import type { Change } from '../../../src/core/model/write-request.ts'
import type { Host } from '../../../src/host/host.ts'
import { anyOf, between, shuffled } from '../family/draw.ts'
import type { FaultAt, FaultFamily, FaultStep } from '../family/fault-family.ts'
import { ANY_NODE, aList, anObject, aWhole, NODES_THERE, oneOf, optional } from '../family/fields.ts'
import { repeat } from '../family/repeat.ts'

export const AGREED_PREFIX = 'agreed/'
const ONLY_AGREED = 'only the scenarios with agreed calls use it'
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

/**
 * `swap`, `delete` and `check` are conditional on the version that their node currently has, and `create` on a missing
 * key. `put` and `erase` have no condition.
 */
const CHANGES = ['swap', 'put', 'delete', 'create', 'check', 'erase'] as const
const TTL = optional(aWhole(1, TTL_MS_MAX))

type ChangeKind = (typeof CHANGES)[number]

export interface KeyCall<How = ChangeKind> {
  readonly how: How
  /** The key is `AGREED_PREFIX` followed by this number. */
  readonly key: number
  readonly ttlMs?: number
}

export interface AgreedCallFault extends FaultAt<'agreedCall'>, KeyCall<ChangeKind | 'read'> {
  /** Unique within a run. */
  readonly value: number
  /** Further changes, which make the call a batch. A read ignores them. */
  readonly also?: readonly KeyCall[]
}

export const agreedCall: FaultFamily<AgreedCallFault> = {
  kind: 'agreedCall',
  text: 'a program makes an agreed read, write or batch at a node',
  off: ONLY_AGREED,
  isOrder: true,
  fields: {
    node: ANY_NODE,
    how: oneOf(['read', ...CHANGES]),
    key: NUMBER,
    value: NUMBER,
    ttlMs: TTL,
    also: optional(aList(anObject({ how: oneOf(CHANGES), key: NUMBER, ttlMs: TTL }))),
  },
  draw: (rng, { names }) => ({
    node: anyOf(rng, names),
    how: anyOf(rng, ['read', 'swap', 'put', 'delete', 'read', 'read', 'swap', 'swap'] as const),
    key: 0,
    value: Math.floor(rng() * 2 ** 40),
    ...(rng() < 0.2 ? { ttlMs: Math.ceil(between(rng, 1, DRAWN_TTL_MS_MAX)) } : {}),
    forMs: 0,
  }),
  words: (call) =>
    `${call.node} gets an agreed ${partsOf(call)
      .map(({ how, key }) => `${how} of ${AGREED_PREFIX}${key}`)
      .join(', ')}`,
  strike(call, { nodes }) {
    const host = nodes.find(({ name, isServing, isPaused }) => name === call.node && isServing && !isPaused)?.host
    if (call.how === 'read') host?.readAgreed(AGREED_PREFIX + call.key, WITHIN_MS, () => {})
    else
      host?.write(
        partsOf(call).map((part) => changeOf(part, call.value, host)),
        () => {},
        { agree: true, withinMs: WITHIN_MS },
      )
    return () => undefined
  },
}

function partsOf(call: AgreedCallFault): readonly KeyCall<string>[] {
  return [call, ...(call.also ?? [])]
}

function changeOf({ how, key: number, ttlMs }: KeyCall<string>, value: number, host: Host): Change {
  const key = AGREED_PREFIX + number
  const shown = host.reads.get(key)
  const expectsValue = how !== 'create' && shown?.kind === 'live'
  const expected = expectsValue ? valueVersionOf(shown) : null
  const ifVersion = how === 'put' || how === 'erase' ? undefined : expected
  if (how === 'check') return { kind: 'check', key, ifVersion: expected }
  if (how === 'delete' || how === 'erase') return { kind: 'delete', key, ifVersion }
  return { kind: 'put', key, value: Buffer.from(value.toString(36)), ttlMs, ifVersion }
}
