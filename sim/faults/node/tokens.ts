/**
 * Clients use tokens that expire within seconds, and an operator keeps rotating the secret. Sessions therefore end
 * frequently, and clients reconnect with new tokens. All guarantees still apply.
 */

import { isClient } from '../../network/place.ts'
import { between } from '../family/draw.ts'
import type { FaultFamily, FaultStep } from '../family/fault-family.ts'
import { A_TIME, optional, valid } from '../family/fields.ts'
import { repeat } from '../family/repeat.ts'

export interface TokensFault extends FaultStep {
  readonly kind: 'tokens'
  /** The lifetime of a token. */
  readonly lifeMs: number
  /** The interval between rotations of the secret. */
  readonly everyMs: number
  /** The client whose tokens have all rights, so that it can revoke others. */
  readonly admin?: string
}

const A_CLIENT = valid(
  (name) => typeof name === 'string' && isClient(name),
  (text) => `is ${text}: no such client`,
)

export const tokens: FaultFamily<TokensFault> = {
  kind: 'tokens',
  text: 'tokens expire within seconds and the secret is rotated, so clients must keep reconnecting',
  isOrder: true,
  strikesMax: 1,
  fields: { lifeMs: A_TIME, everyMs: A_TIME, admin: optional(A_CLIENT) },
  draw: (rng) => ({
    lifeMs: Math.round(between(rng, 200, 8_000)),
    everyMs: Math.round(between(rng, 1_000, 20_000)),
    forMs: Math.round(between(rng, 5_000, 40_000)),
  }),
  words: ({ lifeMs, everyMs }) => `clients have tokens of ${lifeMs} ms, and the secret changes every ${everyMs} ms`,
  where: () => [],
  strike({ lifeMs, everyMs, admin }, { world, network, nodes, access }) {
    const endChanges = repeat(world, everyMs, () => access.renew())
    const endTokens = access.issue(lifeMs, admin)
    // All clients connect again, now with a token.
    for (const { name } of nodes)
      for (const client of network.linkedTo(name).filter(isClient)) network.reset(name, client)
    return () => {
      endChanges()
      endTokens()
    }
  },
}
