/** I50: a revert makes nothing worse. The scenario `reverts` knows what each key must hold, and checks it with this. */

import type { StoreEntry } from '../../../src/client/store/store.ts'
import { type Invariant, Violation } from '../../history/violation.ts'

export const REVERTS_ARE_HARMLESS: Invariant = {
  id: 'I50',
  rule: 'a revert restores old values and expiries, keeps newer work, and counts each increment once, however often it runs',
}

export interface Expected {
  /** More than one if the outcome of a write is unknown. `undefined` means that the key has no value. */
  readonly values: readonly unknown[]
  readonly expires?: boolean
  readonly isCounter?: boolean
}

/** `place` names the key and the node. */
export function checkReverted(
  place: string,
  expected: Expected,
  entry: StoreEntry<unknown> | undefined,
  isCounter: boolean,
): void {
  const fail = (what: string): never => {
    throw new Violation(REVERTS_ARE_HARMLESS, `after the reverts, ${place} ${what}`)
  }
  const allowed = expected.values.map(textOf)
  const found = textOf(entry?.value)
  if (!allowed.includes(found)) fail(`holds ${found} instead of ${allowed.join(' or ')}`)
  const expires = entry?.expiresAt !== undefined
  if (expires !== (expected.expires ?? false)) fail(expires ? 'still expires' : 'has lost its expiry')
  if (expected.isCounter === true && !isCounter) fail('is no counter')
}

function textOf(value: unknown): string {
  return JSON.stringify(value) ?? 'nothing'
}
