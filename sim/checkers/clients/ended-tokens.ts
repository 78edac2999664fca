/**
 * I27: an expired or revoked token authorizes no write. Expiry is determined by the node's clock. A revocation binds the
 * node that accepted it, and then every node that hears from a bound one, however much other data that node lacks.
 */

import { REVOKED_PREFIX } from '../../../src/core/model/key.ts'
import type { SimNode } from '../../cluster/sim-node.ts'
import { Violation } from '../../history/violation.ts'
import type { Checker, Scene } from '../../oracle/checker.ts'

/** A node that already serves gets this long for each hop of a revocation. A starting one gets no time. */
const SPREAD_MS = 2_500

export function endedTokens({ world, plan }: Scene): Checker {
  /** Revoked name → node → the time from which it must refuse that name. Plans revoke names permanently. */
  const deadlines = new Map<string, Map<string, number>>()
  /** Node → when it began to serve. */
  const servingSinceMs = new Map<string, number>()
  const hasRevocations = plan.steps.some((step) => step.kind === 'put' && step.key.startsWith(REVOKED_PREFIX))

  function spread(from: string, to: string, withinMs: number): void {
    for (const byNode of deadlines.values()) {
      const isSenderBound = (byNode.get(from) ?? Number.POSITIVE_INFINITY) <= world.nowMs
      if (isSenderBound && !byNode.has(to)) byNode.set(to, world.nowMs + withinMs)
    }
  }

  function checkWrite({ name, token, clock }: SimNode): void {
    if (token === undefined) return
    const expiredForMs = clock.wallMs() - token.endMs
    if (expiredForMs >= 0) {
      const words = `${name} takes a write of a client ${Math.round(expiredForMs)} ms after the end of its token`
      throw new Violation(checker, words)
    }
    if ((deadlines.get(token.name)?.get(name) ?? Number.POSITIVE_INFINITY) > world.nowMs) return
    const words = `${name} takes a write of ${token.name}, although it has reached a node that knows its token is revoked`
    throw new Violation(checker, words)
  }

  const checker: Checker = {
    id: 'I27',
    rule: 'a node takes no write of a client whose token has ended, is revoked or belongs to a dropped secret',
    handles: hasRevocations ? { inputs: ['write', 'linkUp', 'message'], effects: ['ready'] } : { inputs: ['write'] },
    stepped(node, _, input, effects) {
      const { name } = node
      if (input.kind === 'write') checkWrite(node)
      else if (input.kind === 'message') spread(input.from, name, SPREAD_MS)
      else if (input.kind === 'linkUp' && !servingSinceMs.has(name)) spread(input.peer, name, 0)
      if (effects.some(({ kind }) => kind === 'ready')) servingSinceMs.set(name, world.nowMs)
    },
    ended({ client, node, operation, outcome, code, calledMs }) {
      if (!hasRevocations || operation.kind !== 'put') return
      if (outcome === 'ok' && operation.key.startsWith(REVOKED_PREFIX))
        deadlines.set(operation.key.slice(REVOKED_PREFIX.length), new Map([[node, world.nowMs]]))
      const servedForMs = calledMs - (servingSinceMs.get(node) ?? calledMs)
      if (code === 'ERR_NOT_READY' && servedForMs > SPREAD_MS && !deadlines.has(client))
        throw new Violation(checker, `${node} serves, but makes ${client} wait although its token is valid`)
    },
    crashed: ({ name }) => void servingSinceMs.delete(name),
    diskReplaced({ name }) {
      for (const byNode of deadlines.values()) byNode.delete(name)
    },
  }
  return checker
}
