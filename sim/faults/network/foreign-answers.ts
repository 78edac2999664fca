/**
 * Cuts the line of a node, and lets something else answer its dials, such as a captive portal. The dials of other nodes
 * to it time out. Its clients stay connected.
 */

import { CLOCK_BEHIND, FOREIGN_TLS, PLAIN_ANSWER } from '../../../src/core/membership/dial-reasons.ts'
import { REFUSED } from '../../../src/core/ports.ts'
import type { Refusal } from '../../network/disturbance.ts'
import { isClient } from '../../network/place.ts'
import { anyOf } from '../family/draw.ts'
import type { FaultAt, FaultFamily } from '../family/fault-family.ts'
import { A_NODE, oneOf } from '../family/fields.ts'
import { drawForMs } from '../family/lanes.ts'

const ANSWERS = ['portal', 'tls', 'clock', 'redirect', 'denial', 'garbage', 'certificate'] as const

export interface ForeignAnswerFault extends FaultAt<'foreignAnswer'> {
  readonly answer: (typeof ANSWERS)[number]
}

/** How a real dial ends. The first three occur in a cluster with a secret. */
const REFUSALS: Readonly<Record<ForeignAnswerFault['answer'], Refusal>> = {
  portal: { reason: REFUSED + PLAIN_ANSWER },
  tls: { reason: REFUSED + FOREIGN_TLS },
  clock: { reason: REFUSED + CLOCK_BEHIND },
  redirect: { reason: 'Unexpected server response: 302' },
  denial: { reason: 'Unexpected server response: 403', failure: { kind: 'mismatch' } },
  garbage: { reason: 'Parse Error: Expected HTTP/' },
  certificate: { reason: 'self-signed certificate', failure: { kind: 'mismatch' } },
}

export const foreignAnswer: FaultFamily<ForeignAnswerFault> = {
  kind: 'foreignAnswer',
  text: 'a node is cut off, and a captive portal or another server answers its dials',
  fields: { node: A_NODE, answer: oneOf(ANSWERS) },
  draw: (rng, { names }) => ({ node: anyOf(rng, names), answer: anyOf(rng, ANSWERS), forMs: drawForMs(rng) }),
  words: ({ node, answer }) => `${node} is cut off, and its dials get a foreign answer (${answer})`,
  strike({ node, answer }, { network }) {
    const isOutbound = (from: string, to: string): boolean => from === node && to !== node && !isClient(to)
    const endOutbound = network.disturb({ between: isOutbound, cut: true, refusal: REFUSALS[answer] })
    const endInbound = network.disturb({ between: (from, to) => isOutbound(to, from), cut: true })
    return () => {
      endOutbound()
      endInbound()
    }
  },
}
