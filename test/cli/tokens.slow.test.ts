/** Tokens on the command line: creating, using and revoking them. */

import { beforeEach, describe, expect, it } from 'vitest'
import { issueToken } from '../../src/access/delegation.ts'
import { readSecrets } from '../../src/access/secret.ts'
import { claimsOf } from '../../src/access/token.ts'
import { checkSecretFiles } from '../../src/cli/doctor/machine.ts'
import type { HearsayNode } from '../../src/node/create-node.ts'
import { type Ended, ends, run, start, startNode } from './command.ts'

const SECRET = 'S'.repeat(40)
const OPERATOR = { HEARSAY_SECRET: SECRET }

async function made(words: string, env: Record<string, string> = OPERATOR): Promise<string> {
  const { stdout, stderr } = await run(['token', ...words.split(' ').map((word) => (word === "''" ? '' : word))], {
    env,
  })
  if (!words.includes("''")) expect(stderr).toBe('')
  return stdout.trim()
}

let node: HearsayNode

beforeEach(async () => {
  node = await startNode({ secret: SECRET, cluster: 'prod' })
})

function cli(words: string, env: Record<string, string> = OPERATOR): Promise<Ended> {
  return run([...words.split(' '), '--url', node.url], { env })
}

const refused = { code: 5, stderr: expect.stringContaining('ERR_NOT_ALLOWED') }

describe('`hearsay token`', () => {
  it('makes a token without a node, and every verb takes it from HEARSAY_TOKEN', async () => {
    const token = {
      HEARSAY_TOKEN: await made('--cluster prod --name shop --read config/ --write carts/,rooms/ --ttl 90d'),
    }
    expect(await cli('put carts/1 5', token)).toMatchObject({ code: 0 })
    expect(await cli('get carts/1', token)).toMatchObject({ stdout: '5\n' })
    expect(await cli('ls rooms/', token)).toMatchObject({ code: 0 })
    expect(await cli('put config/a 5', token)).toMatchObject(refused)
    expect(await cli('ls', { HEARSAY_TOKEN: await made("--cluster prod --name all --read ''") })).toMatchObject({
      code: 0,
    })
    expect(await cli('status', token)).toMatchObject(refused)
    expect(await cli('get carts/1', {})).toMatchObject(refused)
    expect(await cli('get carts/1', { HEARSAY_TOKEN: await made("--name other --read ''") })).toMatchObject(refused)
  })

  it('lasts as long as HEARSAY_TTL says, with a warning that --ttl silences', async () => {
    const env = { ...OPERATOR, HEARSAY_TTL: '30d' }
    const ended = await cli('token --name shop --status', env)
    expect(ended).toEqual(ends(0, 'HEARSAY_TTL sets the lifetime of this token to 30d'))
    const { beginMs, endMs } = claimsOf(ended.stdout)!
    expect(endMs - beginMs).toBeCloseTo(30 * 86_400_000)
    expect(await cli('token --name shop --status --ttl 30d', env)).toMatchObject({ code: 0, stderr: '' })
  })

  it('lasts an hour if HEARSAY_TTL is too long for a token, but refuses such a --ttl', async () => {
    const env = { ...OPERATOR, HEARSAY_TTL: '500d' }
    const ended = await cli('token --name shop --status', env)
    expect(ended).toEqual(ends(0, 'HEARSAY_TTL'))
    const { beginMs, endMs } = claimsOf(ended.stdout)!
    expect(endMs - beginMs).toBeCloseTo(3_600_000)
    expect(await cli('token --name shop --status --ttl 500d', env)).toEqual(ends(2, '--ttl'))
  })

  it('stops an import at the line that it may not write', async () => {
    const env = { HEARSAY_TOKEN: await made("--cluster prod --name copy --write ''") }
    const stdin = '{"key":"a","value":1}\n{"key":"hearsay/revoked/shop","value":1}\n{"key":"z","value":1}\n'
    expect(await run(['import', '--url', node.url], { env, stdin })).toEqual(ends(5, 'to skip line 2'))
    expect(await node.get('a')).toBe(1)
  })

  it('needs no additional right to watch its prefix', async () => {
    const env = { HEARSAY_TOKEN: await made('--cluster prod --name shop --read config/') }
    const watch = start(['watch', '--prefix', 'config/', '--url', node.url], { env })
    await watch.stdout.until(/ready\n/)
    watch.stop()
    expect(await watch.ended).toMatchObject({ stdout: 'ready\n', stderr: '' })
    expect(await run(['watch', '--url', node.url], { env })).toMatchObject(refused)
  })

  it('grants the same access at the prompt', async () => {
    const env = { HEARSAY_TOKEN: await made('--cluster prod --name shop --write carts/') }
    const { stdout, stderr } = await run(['repl', '--url', node.url], {
      env,
      stdin: 'put carts/1 5\nget carts/1\nget a\n',
    })
    expect(stdout).toEqual(expect.stringMatching(/5\n$/))
    expect(stderr).toEqual(refused.stderr)
  })

  it('with a token asks a node for a narrower one', async () => {
    const shop = { HEARSAY_TOKEN: await made('--cluster prod --name shop --write rooms/') }
    const { stdout } = await cli('token --name shop/ada --write rooms/1/', shop)
    const ada = { HEARSAY_TOKEN: stdout.trim() }
    expect(await cli('put rooms/1/a 1', ada)).toMatchObject({ code: 0 })
    expect(await cli('put rooms/2/a 1', ada)).toMatchObject(refused)
    expect(await cli('token --name ada --write rooms/1/', shop)).toMatchObject(refused)
  })

  it('signs with the secret beside an expired token, and says so', async () => {
    const past = { cluster: 'prod', secrets: readSecrets(SECRET, 'secret'), nowMs: 1_000 }
    const env = { ...OPERATOR, HEARSAY_TOKEN: issueToken('{"name":"shop","read":["a"]}', undefined, past) }
    expect(await cli('get a', env)).toEqual(ends(5, /has expired.*omit the token \(HEARSAY_TOKEN\)/))
    const renewed = await cli('token --cluster prod --name shop --write a', env)
    expect(renewed).toEqual(ends(0, 'HEARSAY_TOKEN does not limit it'))
    expect(await cli('put a 1', { ...env, HEARSAY_TOKEN: renewed.stdout })).toMatchObject({ code: 0, stderr: '' })
  })

  it('derives from the token if the only secret is `none`', async () => {
    const env = { HEARSAY_SECRET: 'none', HEARSAY_TOKEN: await made('--cluster prod --name shop --write rooms/') }
    expect(await cli('token --name shop/ada --write rooms/1/', env)).toMatchObject({ code: 0, stderr: '' })
  })

  it('requires a name and a right as flags, and ignores the variables of a node', async () => {
    const env = { ...OPERATOR, HEARSAY_NAME: 'n1', HEARSAY_ADMIN: 'true' }
    expect(await run(['token', '--admin'], { env })).toEqual(ends(2, '--name'))
    expect(await run(['token', '--name', 'x'], { env })).toEqual(ends(2, '--read'))
    expect(await run(['token', '--name', 'x', '--admin'], { env: { HEARSAY_SECRET: 'none' } })).toMatchObject(refused)
  })

  it('reports the expiry of the token as JSON', async () => {
    const { stdout } = await run(['token', '--name', 'x', '--status', '--ttl', '2h', '--json'], { env: OPERATOR })
    const { expiresAt, ...facts } = JSON.parse(stdout)
    expect(facts).toEqual({ token: expect.stringMatching(/^eyJ/), name: 'x', cluster: 'hearsay' })
    expect((expiresAt - Date.now()) / 3_600_000).toBeCloseTo(2, 1)
  })
})

it('doctor warns two weeks before a long-lived token expires, and never prints a token', async () => {
  const check = async (ttl: string): Promise<unknown> => {
    const token = await made(`--cluster prod --name x --status --ttl ${ttl}`)
    const { stdout, stderr } = await cli('doctor --json --listen 127.0.0.1:0', { HEARSAY_TOKEN: token })
    expect(stdout + stderr).not.toContain('eyJ')
    return JSON.parse(stdout).findings.filter((finding: { what: string }) => finding.what.includes('HEARSAY_TOKEN'))
  }
  expect(await check('1h')).toEqual([])
  expect(await check('90d')).toEqual([])
  const soon = { beginMs: Date.now() - 80 * 86_400_000, endMs: Date.now() + 10 * 86_400_000 }
  const text = (ms: number): string => `${ms / 1_000}`
  const claims = `{"aud":"prod","iat":${text(soon.beginMs)},"exp":${text(soon.endMs)}}`
  const token = `e30.${Buffer.from(claims).toString('base64url')}.`
  expect(checkSecretFiles({ token })).toMatchObject([{ check: 'access', verdict: 'warn' }])
})

describe('`hearsay revoke`', () => {
  it('revokes the tokens of a name and the names under it, even from fast clocks, but not later ones', async () => {
    const tokens = await Promise.all(
      ['shop', 'shop/ada', 'shopping'].map((name) => made(`--cluster prod --name ${name} --read a`)),
    )
    const ahead = { cluster: 'prod', secrets: readSecrets(SECRET, 'secret'), nowMs: Date.now() + 40_000 }
    tokens.push(issueToken('{"name":"shop/eve","read":["a"]}', undefined, ahead))
    const get = (token: string): Promise<Ended> => cli('get a', { HEARSAY_TOKEN: token })
    expect((await Promise.all(tokens.map(get))).map(({ code }) => code)).toEqual([1, 1, 1, 1])
    expect(await cli('revoke shop')).toMatchObject({ code: 0, stdout: 'revoked shop\n' })
    expect((await Promise.all(tokens.map(get))).map(({ code }) => code)).toEqual([5, 5, 1, 5])
    expect(await get(await node.token({ name: 'shop/ada', read: 'a' }))).toMatchObject({ code: 1 })
  })

  it('needs the right `admin`', async () => {
    const env = { HEARSAY_TOKEN: await made("--cluster prod --name shop --write '' --status") }
    expect(await cli('revoke other', env)).toMatchObject(refused)
  })
})
