/** Other adapters take a namespace or a prefix as an option. Honouring it here would move the keys of released programs. */

import { type Objection, ruleFor, warns } from '../client/calls/option-rules.ts'

const SCOPES = ['namespace', 'prefix', 'keyPrefix', 'table', 'collection', 'location'] as const
const IGNORED = warns('pass store.sub(prefix) instead, after moving any existing keys below that prefix')

export const SCOPE_RULES: Readonly<Record<(typeof SCOPES)[number] | 'nonObject', Objection>> = {
  ...ruleFor(SCOPES, IGNORED),
  nonObject: IGNORED,
}

export function hasScope(options: object | undefined): boolean {
  return typeof options === 'string' || SCOPES.some((name) => options?.[name as keyof object])
}
