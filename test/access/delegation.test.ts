/** A caller with the secret can issue any token, and the holder of a token only narrower ones. */

import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { issueToken } from '../../src/access/delegation.ts'
import { isWithin } from '../../src/access/rights.ts'
import { OPEN, readSecrets } from '../../src/access/secret.ts'
import { checkToken, type Token } from '../../src/access/token.ts'
import { HearsayError } from '../../src/core/errors.ts'

const SECRETS = readSecrets('S'.repeat(40), 'secret')
const NOW_MS = Date.UTC(2026, 0, 1)
const HOLDER: Token = {
  name: 'shop',
  read: ['config/'],
  write: ['rooms/'],
  status: false,
  admin: false,
  peer: false,
  issuedAt: NOW_MS / 1_000 - 60,
  expiresAt: NOW_MS / 1_000 + 600,
  firstIssuedAt: NOW_MS / 1_000 - 90,
}

/** The token for these claims, or the code of the error. */
function issued(requestedClaims: object | string, holder?: Token, secrets = SECRETS): Token | string {
  const text = typeof requestedClaims === 'string' ? requestedClaims : JSON.stringify(requestedClaims)
  try {
    const token = issueToken(text, holder, { cluster: 'prod', secrets, nowMs: NOW_MS })
    const checked = checkToken(token, 'prod', SECRETS, NOW_MS)
    return 'token' in checked ? checked.token : checked.refused
  } catch (error) {
    if (error instanceof HearsayError) return error.code
    throw error
  }
}

describe('an issued token', () => {
  it('has the requested rights and lifetime', () => {
    const requestedClaims = { name: 'shop', read: ['a'], write: ['b'], status: true, admin: true, ttl: 5_000 }
    const times = { issuedAt: NOW_MS / 1_000, firstIssuedAt: NOW_MS / 1_000, expiresAt: NOW_MS / 1_000 + 5 }
    const { ttl, ...rights } = requestedClaims
    expect(issued(requestedClaims)).toEqual({ ...rights, ...times, peer: false })
    expect(issued({ name: 'x', ttl: 400 * 86_400_000 })).toMatchObject({ name: 'x', read: [], write: [], admin: false })
  })

  it.each([
    ['no JSON', 'name'],
    ['no object', 'null'],
    ['no name', {}],
    ['an empty name', { name: '' }],
    ['a mistyped option', { name: 'a', reads: ['b'] }],
    ['a right to join as a node', { name: 'a', peer: true }],
    ['a number as a right', { name: 'a', admin: 1 }],
    ['a text as prefixes', { name: 'a', read: 'config/' }],
    ['65 prefixes', { name: 'a', read: Array(65).fill('b') }],
    ['more prefixes than a token holds', { name: 'a', read: Array(64).fill('b'.repeat(100)) }],
    ['a life of ten years', { name: 'a', ttl: 3_650 * 86_400_000 }],
    ['a life of 0 ms', { name: 'a', ttl: 0 }],
  ])('is refused for %s', (_, requestedClaims) => {
    expect(issued(requestedClaims)).toBe('ERR_INVALID_ARGUMENT')
  })

  it('needs a secret', () => {
    expect(issued({ name: 'a' }, undefined, OPEN)).toBe('ERR_NOT_ALLOWED')
  })
})

describe('the holder of a token', () => {
  it.each([
    ['of its own name', { name: 'shop' }],
    ['of a name that only begins like its own', { name: 'shopping/ada' }],
    ['that may read more', { name: 'shop/ada', read: [''] }],
    ['that may write where it may only read', { name: 'shop/ada', write: ['config/'] }],
    ['that sees the status', { name: 'shop/ada', status: true }],
    ['that may do everything', { name: 'shop/ada', admin: true }],
  ])('cannot issue a token %s', (_, requestedClaims) => {
    expect(issued(requestedClaims, HOLDER)).toBe('ERR_NOT_ALLOWED')
  })

  it('can issue narrower tokens, which expire no later and inherit its first issue time', async () => {
    const somePrefixes = fc.array(fc.constantFrom('config/', 'config/a', 'rooms/', 'rooms/1/', 'x', ''))
    await fc.assert(
      fc.property(somePrefixes, somePrefixes, fc.nat(2_000_000), (read, write, ttl) => {
        const token = issued({ name: 'shop/ada', read, write, ttl: ttl + 1 }, HOLDER)
        if (typeof token === 'string') return
        expect(isWithin(token, HOLDER)).toBe(true)
        expect(token.expiresAt).toBeLessThanOrEqual(HOLDER.expiresAt)
        expect(token.firstIssuedAt).toBe(HOLDER.firstIssuedAt)
      }),
    )
    expect(issued({ name: 'shop/ada', write: ['rooms/1/'] }, HOLDER)).toMatchObject({ write: ['rooms/1/'] })
  })
})
