/** Shows checkers a relayed message as its author and its receiver see it, so that they need not know about envelopes. */

import { nameOf } from '../../src/core/model/origin.ts'
import type { Effect, Input } from '../../src/core/protocol/step.ts'
import type { Replica } from '../../src/core/replica.ts'

/** The enclosed message, if the input is an envelope for this run. By the rule `current`, it is lost if its author has a link. */
export function openedInput(input: Input, receiver: Pick<Replica, 'origin' | 'linked'> | undefined): Input | undefined {
  if (receiver === undefined || input.kind !== 'message' || input.message.body.kind !== 'envelope') return undefined
  const { to, message } = input.message.body
  const author = nameOf(message.heartbeat.origin)
  const isOpened = to.includes(receiver.origin) && !receiver.linked.has(author)
  return isOpened ? { kind: 'message', from: author, message } : undefined
}

/** Replaces the envelopes of a node's own messages. Those that it passes on for others stay closed. */
export function openedEffects(effects: readonly Effect[], node: string): readonly Effect[] {
  if (!effects.some((effect) => effect.kind === 'send' && effect.message.body.kind === 'envelope')) return effects
  return effects.map((effect) => {
    if (effect.kind !== 'send' || effect.message.body.kind !== 'envelope') return effect
    const { to, message } = effect.message.body
    return nameOf(message.heartbeat.origin) === node ? { kind: 'send', to: to.map(nameOf), message } : effect
  })
}
