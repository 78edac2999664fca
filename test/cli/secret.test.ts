/**
 * The secret of a cluster on the command line: generating it, passing it to commands, and checking that all nodes share
 * it.
 */

import { chmodSync } from 'node:fs'
import { describe, expect, it } from 'vitest'
import { readSecrets, Secret } from '../../src/access/secret.ts'
import { checkSecretFiles } from '../../src/cli/doctor/machine.ts'
import type { StatusReport } from '../../src/core/protocol/report.ts'
import { checkCertificates, checkRejectedFiles, checkSecrets } from '../../src/diagnosis/access.ts'
import type { NodeInspection } from '../../src/diagnosis/node-inspection.ts'
import { envName, flagName } from '../../src/node/setting-names.ts'
import { statusReport } from '../support/status-report.ts'
import { itNeeds } from '../support/system.ts'
import { type Ended, ends, run, start, startNode, VERBS } from './command.ts'
import { S, secretFile, T } from './secret-setup.ts'

const ID = new Secret(S).id

it('`hearsay secret` makes a new one each time', async () => {
  const made = await Promise.all([run(['secret']), run(['secret'])])
  const ids = made.map(({ stdout }) =>
    readSecrets(stdout, 'secret')
      .all.map(({ id }) => id)
      .join(),
  )
  expect(new Set(ids).size).toBe(2)
  expect(made[0]?.stdout.trim().length).toBe(43)
})

it('no verb takes a secret as a flag, and the error names the variable and not the value', async () => {
  const having = VERBS.filter(({ flags }) => Object.values(flags).some(({ isSecret }) => isSecret === true))
  expect(having.length).toBeGreaterThan(15)
  for (const { name, flags } of having)
    for (const flag of Object.keys(flags).filter((key) => flags[key]?.isSecret === true))
      for (const words of [[`--${flagName(flag)}`, S], [`--${flagName(flag)}=${S}`], [`--${flagName(flag)}`]]) {
        const { code, stderr } = await run([name, ...words])
        expect(code, name).toBe(2)
        expect(stderr.includes(envName(flag)), name).toBe(true)
        expect(stderr.includes(S), name).toBe(false)
      }
})

describe('a verb', () => {
  it('reaches a node with a secret by the variable or the file, and is refused without', async () => {
    const node = await startNode({ secret: S })
    await node.put('k', 1)
    const get = (env: Record<string, string>, ...flags: string[]): Promise<Ended> =>
      run(['get', 'k', '--url', node.url, ...flags], { env })
    const answers = [
      await get({ HEARSAY_SECRET: S }),
      await get({ HEARSAY_SECRET: `${S} # since May` }),
      await get({ HEARSAY_SECRET: ` "${T},${S}"\r` }),
      await get({ HEARSAY_SECRET_FILE: secretFile(`\ufeff${S}\r\n`) }),
      await get({}, '--secret-file', secretFile(S)),
      await get({}, '--secret-file', secretFile(`# production\n${S} # since May\n`)),
    ]
    expect(answers).toEqual(answers.map(() => ({ code: 0, stdout: '1\n', stderr: '' })))
    for (const env of [{}, { HEARSAY_SECRET: T }])
      expect(await get(env as Record<string, string>)).toEqual(ends(5, 'ERR_NOT_ALLOWED'))
    for (const [env, words] of [
      [{ HEARSAY_SECRET: S, HEARSAY_SECRET_FILE: secretFile(S) }, 'not both'],
      [{ HEARSAY_SECRET_FILE: secretFile('') }, 'HEARSAY_SECRET_FILE holds no secret'],
      [{ HEARSAY_SECRET_FILE: '/nowhere' }, 'HEARSAY_SECRET_FILE: cannot read /nowhere'],
    ] as const)
      expect(await get(env)).toEqual(ends(2, words))
  })

  it('says what to do when the node has another secret, or none', async () => {
    const [closed, open] = [await startNode({ secret: S }), await startNode()]
    const hint = async (url: string, env: Record<string, string>): Promise<string> =>
      (await run(['get', 'k', '--url', url], { env })).stderr.split('hint: ')[1] ?? ''
    for (const env of [{}, { HEARSAY_SECRET: T }])
      expect(await hint(closed.url, env as Record<string, string>)).toContain('set HEARSAY_SECRET_FILE')
    expect(await hint(open.url, { HEARSAY_SECRET: S })).toMatch(/^check the address(?!.*\bnone\b)/s)
    expect((await run(['get', 'k', '--url', open.url], { env: { HEARSAY_SECRET: `${S},none` } })).code).toBe(1)
  })

  it('works with the secret at the prompt too', async () => {
    const node = await startNode({ secret: S })
    const { code, stdout } = await run(['repl', '--url', node.url], {
      env: { HEARSAY_SECRET: S },
      stdin: 'put k 1\nget k\n',
    })
    expect(code).toBe(0)
    expect(stdout).toEqual(expect.stringMatching(/1\n$/))
  })

  it('shows the ids of the secrets, and nothing secret', async () => {
    const { url } = await startNode({ secret: `${S} ${T}` })
    const env = { HEARSAY_SECRET: S }
    const status = await run(['status', '--url', url], { env })
    expect(status.stdout).toContain(`secret ${ID}, also ${new Secret(T).id}\n`)
    const more = await Promise.all([
      run(['status', '--url', url, '--json'], { env }),
      run(['members', '--url', url, '--json'], { env }),
      run(['doctor', '--url', url, '--listen', '127.0.0.1:0', '--json'], { env }),
    ])
    expect(JSON.parse(more[0].stdout)).toMatchObject({ access: 'secret', secretIds: [ID, new Secret(T).id] })
    for (const { stdout, stderr } of [status, ...more]) expect(stdout + stderr).not.toMatch(/SSSS|TTTT/)
  })
})

describe('doctor', () => {
  const DAY_MS = 86_400_000
  const inspection = (name: string, status: Partial<StatusReport>): NodeInspection =>
    ({ status: statusReport({ name, ...status }) }) as NodeInspection
  const verdicts = (...nodes: Partial<StatusReport>[]): readonly string[] =>
    [checkSecrets, checkCertificates]
      .flatMap((check) => check(nodes.map((status, at) => inspection(`n${at}`, status))))
      .map(({ verdict }) => verdict)

  it('compares the secrets of all nodes, in any order', () => {
    const [s, t] = ['1', '2']
    const closed = (...secretIds: string[]): Partial<StatusReport> => ({ access: 'secret', secretIds })
    expect(verdicts({}, { access: 'open', secretIds: [] })).toEqual([])
    expect(verdicts(closed(s, t), closed(t, s))).toEqual(['ok'])
    expect(verdicts(closed(s, t), closed(s))).toEqual(['warn'])
    expect(verdicts(closed(s), { access: 'open', secretIds: [s] })).toEqual(['warn'])
    expect(verdicts(closed(s), {})).toEqual(['warn'])
  })

  it('warns two weeks before a certificate expires', () => {
    const [ended, late, good] = [-1, 13, 15].map((days) => ({ certificateEndMs: Date.now() + days * DAY_MS }))
    expect(verdicts(ended ?? {}, late ?? {}, good ?? {})).toEqual(['fail', 'warn'])
    expect(verdicts(good ?? {}, good ?? {}, {})).toEqual(['ok'])
  })

  it.each([
    ['secret file', 'access'],
    ['certificate', 'tls'],
  ] as const)('warns of a rejected %s, and advises against a restart', (file, check) => {
    const nodes = [inspection('a', {}), inspection('b', { rejectedFiles: [{ file, reason: 'the reason' }] })]
    const what = `b has rejected its changed ${file}, and still uses the former one: the reason`
    const advice = expect.stringContaining('do not restart b')
    const help = expect.stringContaining('#a-node-has-rejected')
    expect(checkRejectedFiles(nodes)).toEqual([{ check, verdict: 'warn', what, advice, help }])
  })

  itNeeds('modes')('warns when every user can read the secret file', () => {
    const path = secretFile(S)
    for (const secretFile of [path, `${path}s`]) expect(checkSecretFiles({ secretFile })).toEqual([])
    chmodSync(path, 0o644)
    expect(checkSecretFiles({ secretFile: path })).toMatchObject([
      { verdict: 'warn', advice: `run: chmod o-r ${path}` },
    ])
  })
})

it('`hearsay serve` does not start while the variable for the secret is empty', async () => {
  for (const name of ['HEARSAY_SECRET', 'HEARSAY_SECRET_FILE'])
    expect(await run(['serve', '--listen', '127.0.0.1:0'], { env: { [name]: ' ""' } })).toEqual(
      ends(2, `${name} is empty`),
    )
})

it('`hearsay serve` removes the secret from its environment', async () => {
  // A settings file may put its byte order mark before the name.
  const names = ['HEARSAY_SECRET', '\ufeffHEARSAY_SECRET']
  for (const name of names) process.env[name] = S
  const serving = start(['serve', '--in-memory', '--listen', '127.0.0.1:0', '--log-level', 'silent'], {
    env: { HEARSAY_SECRET: S },
  })
  expect(await serving.stdout.until(/^node \S+ of cluster hearsay at ws:\S+,/)).toBeTruthy()
  expect(names.map((name) => process.env[name])).toEqual([undefined, undefined])
  serving.stop()
  expect((await serving.ended).code).toBe(0)
})
