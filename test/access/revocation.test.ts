/** A revocation applies to every token of its name that is valid at that time, until the token expires. */

import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { issueToken } from '../../src/access/delegation.ts'
import { isRevoked, REVOKED_PREFIX, revocationOf, revokedUntil } from '../../src/access/revocation.ts'
import { readSecrets } from '../../src/access/secret.ts'
import { checkToken, type Token } from '../../src/access/token.ts'

const SECRETS = readSecrets('S'.repeat(40), 'secret')
const NOW_MS = Date.UTC(2026, 0, 1)
const DAY_MS = 86_400_000

/** The token that a program makes whose clock shows `nowMs`. */
function issued(name: string, nowMs: number, ttl: number, revoked?: (name: string) => number): string {
  const issuer = { cluster: 'prod', secrets: SECRETS, nowMs, ...(revoked && { revokedUntil: revoked }) }
  return issueToken(JSON.stringify({ name, ttl }), undefined, issuer)
}

function acceptedBy(clockMs: number, text: string): Token | undefined {
  const checked = checkToken(text, 'prod', SECRETS, clockMs)
  return 'token' in checked ? checked.token : undefined
}

const read = (value: Uint8Array) => (key: string) => (key === `${REVOKED_PREFIX}shop` ? value : undefined)

describe('a revocation', () => {
  it('applies to every token that any node accepts, even one that is first used much later', async () => {
    const skewMs = fc.integer({ min: 0, max: 60_000 })
    await fc.assert(
      fc.property(skewMs, skewMs, fc.integer({ min: 1, max: 400 }), (aheadMs, behindMs, days) => {
        const token = acceptedBy(NOW_MS, issued('shop/eve', NOW_MS + aheadMs, days * DAY_MS))
        const { value, ttl = 0 } = revocationOf(undefined, NOW_MS, NOW_MS - behindMs)
        expect(token && isRevoked(token, read(value))).toBe(true)
        expect(NOW_MS - behindMs + ttl).toBeGreaterThan((token?.expiresAt ?? 0) * 1_000)
      }),
    )
  })

  it('never shortens an earlier revocation', () => {
    const far = revocationOf(undefined, NOW_MS + 30_000, NOW_MS)
    expect(revocationOf(far.value, NOW_MS, NOW_MS).until).toBe(far.until)
    const all = revocationOf(new TextEncoder().encode('"gone"'), NOW_MS, NOW_MS)
    expect(revokedUntil('shop', read(all.value))).toEqual(Number.POSITIVE_INFINITY)
    expect(all.ttl).toBeUndefined()
  })

  it.each([
    ['1800000000', 1_800_000_000],
    ['1800000000.5\r\n', 1_800_000_000.5],
    ['2027-01-05T00:00:00Z', Number.POSITIVE_INFINITY],
    ['1 lost laptop', Number.POSITIVE_INFINITY],
    [' ', Number.POSITIVE_INFINITY],
  ])('with the value %j lasts until %d', (text, until) => {
    expect(revokedUntil('shop', read(new TextEncoder().encode(text)))).toBe(until)
  })

  it('does not affect tokens issued after it, until the next revocation', () => {
    const first = revocationOf(undefined, NOW_MS, NOW_MS)
    const until = (name: string): number => revokedUntil(name, read(first.value))
    const token = acceptedBy(NOW_MS + 1, issued('shop/ada', NOW_MS + 1, DAY_MS, until))
    expect(token && isRevoked(token, read(first.value))).toBe(false)
    const second = revocationOf(first.value, NOW_MS + 1, NOW_MS + 1)
    expect(token && isRevoked(token, read(second.value))).toBe(true)
    expect(() => issued('shop', NOW_MS, DAY_MS, () => Number.POSITIVE_INFINITY)).toThrow('revoked')
  })
})
