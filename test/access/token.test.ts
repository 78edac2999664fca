/** Tokens and secrets: what a node accepts, and that nothing secret is printed. */

import { createHmac } from 'node:crypto'
import { inspect } from 'node:util'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { isRevoked } from '../../src/access/revocation.ts'
import { OPEN, readSecrets, Secret } from '../../src/access/secret.ts'
import { checkToken, signToken, type Token } from '../../src/access/token.ts'

const TEXT = 'S'.repeat(40)
const SECRET = new Secret(TEXT)
const SECRETS = readSecrets(`${'T'.repeat(40)},${TEXT}`, 'secret')
const NOW_MS = Date.UTC(2026, 0, 1)
const NOW = NOW_MS / 1_000
const TOKEN: Token = {
  name: 'shop/ada',
  read: ['config/'],
  write: ['carts/'],
  status: false,
  admin: false,
  peer: false,
  issuedAt: NOW,
  expiresAt: NOW + 600,
  firstIssuedAt: NOW,
}
const GOOD = signToken(TOKEN, 'prod', SECRET)

function check(text: string): string {
  const checked = checkToken(text, 'prod', SECRETS, NOW_MS)
  return 'refused' in checked ? checked.refused : 'accepted'
}

/** Signs any header and claims, as another program may do. */
function signed(header: object, claims: unknown, key: Buffer | string = SECRET.tokenKey): string {
  const parts = [header, claims].map((part) => Buffer.from(JSON.stringify(part)).toString('base64url')).join('.')
  return `${parts}.${createHmac('sha256', key).update(parts).digest('base64url')}`
}

const HEADER = { alg: 'HS256', typ: 'JWT', kid: SECRET.id }
const CLAIMS = { sub: 'shop', aud: 'prod', iat: NOW, exp: NOW + 60 }

describe('a token', () => {
  it('carries its name, rights and times to every node with the secret', () => {
    expect(checkToken(GOOD, 'prod', SECRETS, NOW_MS)).toEqual({ token: TOKEN, secretId: SECRET.id })
    expect(check(signed(HEADER, CLAIMS))).toBe('accepted')
  })

  it.each<[string, object, object]>([
    [
      'no time and no optional header, as jose, PyJWT, golang-jwt and jjwt',
      { typ: undefined, kid: undefined },
      { iat: undefined },
    ],
    ['a name of its own for the key', { kid: 'key-1' }, {}],
    ['a type in other letters', { typ: 'application/at+jwt' }, {}],
    ['several audiences', {}, { aud: ['https://api.example.com', 'prod'] }],
    ['times with fractions', {}, { iat: NOW - 0.5, nbf: NOW + 0.25, exp: NOW + 0.5 }],
    ['a beginning by a clock that is ahead', {}, { nbf: NOW + 60 }],
    ['all other claims', {}, { iss: 'https://login.example.com', jti: '1', scope: 'a b', read: [] }],
  ])('of another program is accepted with %s', (_, header, claims) => {
    expect(check(signed({ ...HEADER, ...header }, { ...CLAIMS, ...claims }))).toBe('accepted')
  })

  it('without an issue time is covered by every revocation of its name', () => {
    const checked = checkToken(signed(HEADER, { ...CLAIMS, iat: undefined }), 'prod', SECRETS, NOW_MS)
    const revoked = (key: string) => (key.endsWith('/shop') ? new TextEncoder().encode('1') : undefined)
    expect('token' in checked && isRevoked(checked.token, revoked)).toBe(true)
  })

  it('is refused if any character is changed', async () => {
    await fc.assert(
      fc.property(fc.nat(GOOD.length - 1), fc.constantFrom('A', 'B', '.', ''), (at, letter) => {
        fc.pre(GOOD[at] !== letter)
        expect(check(GOOD.slice(0, at) + letter + GOOD.slice(at + 1))).not.toBe('accepted')
      }),
    )
  })

  it.each([
    ['empty', ''],
    ['cut', GOOD.slice(0, -1)],
    ['longer', `${GOOD}A`],
    ['without a signature', GOOD.slice(0, GOOD.lastIndexOf('.') + 1)],
    ['of four parts', `${GOOD}.${GOOD}`],
    ['of 5,000 letters', 'A'.repeat(5_000)],
    ['of algorithm none', signed({ ...HEADER, alg: 'none' }, CLAIMS)],
    ['of algorithm HS512', signed({ ...HEADER, alg: 'HS512' }, CLAIMS)],
    ['with critical extensions', signed({ ...HEADER, crit: ['exp'] }, CLAIMS)],
    ['that begins in two minutes', signed(HEADER, { ...CLAIMS, nbf: NOW + 120, exp: NOW + 600 })],
    ['with a text as its beginning', signed(HEADER, { ...CLAIMS, nbf: 'now' })],
    ['for other audiences', signed(HEADER, { ...CLAIMS, aud: ['test', 'https://api.example.com'] })],
    ['for no audience', signed(HEADER, { ...CLAIMS, aud: undefined })],
    ['without a name', signed(HEADER, { ...CLAIMS, sub: undefined })],
    ['for ten years without the time of its issue', signed(HEADER, { ...CLAIMS, iat: undefined, exp: NOW + 3e8 })],
    ['signed by the bare secret', signed(HEADER, CLAIMS, TEXT)],
    ['of another secret', signToken(TOKEN, 'prod', new Secret('X'.repeat(40)))],
    ['of another cluster', signToken(TOKEN, 'test', SECRET)],
    ['that has expired', signToken({ ...TOKEN, expiresAt: NOW }, 'prod', SECRET)],
    ['from the future', signToken({ ...TOKEN, issuedAt: NOW + 61 }, 'prod', SECRET)],
    ['for ten years', signToken({ ...TOKEN, expiresAt: NOW + 3_650 * 86_400 }, 'prod', SECRET)],
    ['without an end', signed(HEADER, { ...CLAIMS, exp: undefined })],
    ['with a text as its end', signed(HEADER, { ...CLAIMS, exp: `${NOW + 60}` })],
    ['without claims', signed(HEADER, null)],
    ['with a text as its prefixes', signed(HEADER, { ...CLAIMS, read: 'config/' })],
    ['with 65 prefixes', signed(HEADER, { ...CLAIMS, read: Array(65).fill('a') })],
    ['with a number as a right', signed(HEADER, { ...CLAIMS, admin: 1 })],
  ])('%s is refused', (_what, text) => {
    expect(check(text)).not.toBe('accepted')
  })
})

describe('secrets', () => {
  it('are separated by lines or commas, and `none` admits everybody', () => {
    const { all, acceptsNone } = readSecrets(`${TEXT}\r\n\r\n${'T'.repeat(32)}, none\n`, 'secretFile')
    expect(all.map(({ id }) => id)).toEqual([SECRET.id, new Secret('T'.repeat(32)).id])
    expect(acceptsNone).toBe(true)
    expect(readSecrets(TEXT, 'secret').acceptsNone).toBe(false)
    expect(readSecrets('none', 'secret')).toEqual(OPEN)
  })

  it.each(['', ' \n', 'short', `${TEXT} ${'ü'.repeat(40)}`])('reject %j without quoting it in the error', (text) => {
    expect(() => readSecrets(text, 'secretFile')).toThrow(/^secretFile/)
    for (const word of text.split(/\s+/))
      if (word !== '') expect(() => readSecrets(text, 'secretFile')).not.toThrow(word)
  })

  it('appear in no printed object', () => {
    for (const shown of [inspect(SECRETS, { depth: 9, showHidden: true }), JSON.stringify(SECRETS), `${SECRET}`])
      expect(shown).not.toContain('SSSS')
  })
})
