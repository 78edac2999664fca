/** Level passes every option on, including those of other databases and of plugins. Only hearsay's own can mislead. */

import { type CallRules, callRules, LENIENT, ruleFor, warns } from '../client/calls/option-rules.ts'
import { SCOPE_RULES } from './ignored-scope.ts'

const ANY = { ...LENIENT, otherName: 'harmless' } as const
const ON_STORE = warns('call the hearsay store itself for that')
const OF_WRITES = ruleFor(['ttl', 'ack', 'agree', 'ifVersion'], ON_STORE)

export const LEVEL_OPEN: CallRules = callRules('HearsayLevel', {
  ...ANY,
  ...OF_WRITES,
  ...SCOPE_RULES,
  timeout: warns('pass it to connect'),
})
export const LEVEL_READ: CallRules = callRules('a read of HearsayLevel', {
  ...ANY,
  ...ruleFor(['agree', 'after', 'maxStaleness'], ON_STORE),
})
export const LEVEL_WRITE: CallRules = callRules('a write of HearsayLevel', { ...ANY, ...OF_WRITES })
