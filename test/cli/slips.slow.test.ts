/** Ordinary slips on the command line, judged by the data that a real node has afterwards. */

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { newFolder } from '../platform/folders.ts'
import { ends, prints, run, startNode } from './command.ts'
import { env, node, useNode } from './fresh-node.ts'
import { S } from './secret-setup.ts'

const REVOCATION = 'hearsay/revoked/shop'

useNode()

describe('a revocation', () => {
  it.each(['h', 'hearsay'])('survives del --prefix %s', async (prefix) => {
    await node.put(REVOCATION, 5)
    await node.put('hearsays', 1)
    expect(await run(['del', '--prefix', prefix, '--yes'], { env })).toEqual(ends(0, /not deleted\ndeleted 1 key/))
    expect(await node.keys().toArray()).toEqual([REVOCATION])
  })

  it.each([REVOCATION, '--prefix=hearsay/'])('is deleted on purpose by del %s', async (word) => {
    await node.put(REVOCATION, 5)
    expect(await run(['del', word, '--yes'], { env })).toEqual(ends(0, 'valid again'))
    expect(await node.has(REVOCATION)).toBe(false)
  })

  it.each([4, 6])('is replaced only by a later one in an import: %d', async (value) => {
    await node.put(REVOCATION, 5)
    await run(['import'], { env, stdin: JSON.stringify({ key: REVOCATION, value }) })
    expect(await node.get(REVOCATION)).toBe(Math.max(5, value))
  })

  it.each([
    ['shop/', 2],
    ['shop/*', 2],
    ['shop ', 0],
  ])('of "%s" covers only that name, suggests the likely one, and exits with %d', async (name, code) => {
    expect(await run(['revoke', name], { env })).toEqual(ends(code, '`hearsay revoke shop`'))
    expect(await node.keys('hearsay/revoked/').toArray()).toEqual([`hearsay/revoked/${name}`])
  })

  it('of the text of a token fails, and one of a list gets a warning', async () => {
    const { stdout } = await run(['token', '--name', 'a', '--admin'], { env: { HEARSAY_SECRET: S } })
    expect(await run(['revoke', stdout.trim()], { env })).toEqual(ends(2, 'stays valid'))
    expect(await run(['revoke', 'ada,bob'], { env })).toEqual(ends(0, 'nor a list'))
  })
})

describe('del', () => {
  it('checks HEARSAY_IF_VERSION', async () => {
    const del = (version: object) => run(['del', 'k'], { env: { ...env, HEARSAY_IF_VERSION: JSON.stringify(version) } })
    const stale = await node.put('k', 1)
    const current = await node.put('k', 2)
    expect(await del(stale)).toEqual(ends(1, 'ERR_VERSION_CHANGED'))
    expect(await del(current)).toEqual(prints(''))
  })

  it('refuses HEARSAY_DRY_RUN at the prompt too', async () => {
    await node.put('k', 1)
    expect(await run(['repl'], { env: { ...env, HEARSAY_DRY_RUN: '1' }, stdin: 'del k' })).toEqual(ends(2, 'DRY_RUN'))
    expect(await node.has('k')).toBe(true)
  })

  it('warns about a pattern, unless it is a key', async () => {
    await node.put('a*', 1)
    expect(await run(['del', 'a*'], { env })).toEqual(prints(''))
    expect(await run(['del', 'a*'], { env })).toEqual(ends(0, 'not a pattern'))
  })
})

describe('token', () => {
  const token = (...flags: string[]) =>
    run(['token', '--name', 'a', ...flags], { env: { HEARSAY_SECRET: S }, terminal: true })

  it('shows the granted rights on a terminal', async () => {
    expect(await token('--read', 'a/,b/')).toEqual(ends(0, 'may read keys that begin with "a/" and "b/"'))
  })

  it('warns about an empty --read, except for a viewer of the dashboard', async () => {
    expect(await token('--read', '')).toEqual(ends(0, '--read is empty'))
    expect((await token('--status', '--read', '')).stderr).not.toContain('is empty')
  })

  describe.each(['--read', '--write'])('%s', (flag) => {
    it.each(['a/', ''])('%j is refused for an administrator, whom it would not limit', async (prefix) => {
      expect(await token('--admin', flag, prefix)).toEqual(ends(2, '--admin allows everything'))
    })

    it.each(['customers/Smith, J/', 'geo/52.5,13.4/', 'a/,b', 'users/ada,', 'users/ada '])(
      '%j is refused, because it would become wider prefixes',
      async (prefix) => {
        const refused = { code: 2, stdout: '', stderr: expect.stringMatching(/its\s+own\s+--/) }
        expect(await token(flag, 'config/', flag, prefix)).toEqual(refused)
      },
    )

    it('takes lists of prefixes that end with a separator, and any prefixes one by one', async () => {
      const ended = await token(flag, 'a/, b:', flag, 'motd', flag, 'my key')
      expect(ended).toEqual(ends(0, '"a/", "b:", "motd" and "my key"'))
    })
  })
})

describe('files', () => {
  async function newBackup(): Promise<string> {
    const file = join(newFolder(), 'backup')
    await run(['backup', file], { env })
    return file
  }

  it('an export does not replace a backup', async () => {
    const file = await newBackup()
    const before = readFileSync(file)
    expect(await run(['export', '--out', file], { env })).toEqual(ends(2, 'is a backup'))
    expect(readFileSync(file)).toEqual(before)
  })

  it('an empty export gets a warning', async () => {
    expect(await run(['export', 'typo/', '--out', join(newFolder(), 'out')], { env })).toEqual(ends(0, 'is now empty'))
  })

  it('a restore warns only if HEARSAY_CLUSTER differs from its result', async () => {
    const file = await newBackup()
    const restore = (cluster: string) => run(['restore', file, newFolder()], { env: { HEARSAY_CLUSTER: cluster } })
    expect(await restore('staging')).toEqual(ends(0, 'does not read HEARSAY_CLUSTER'))
    expect(await restore(node.status().cluster)).toMatchObject({ code: 0, stderr: '' })
  })

  it('the demo refuses --fresh with an empty --dir', async () => {
    expect(await run(['demo', '--fresh', '--dir', ''])).toEqual(ends(2, '--dir is empty'))
  })
})

it.each([{}, { secret: S }])('wss:// for a node without a certificate gives the cause: %o', async (options) => {
  const { url } = await startNode(options)
  const { stderr } = await run(['get', 'k', '--url', url.replace('ws:', 'wss:')])
  expect(stderr).toMatch(/connect\s+with\s+ws:.*--tls-cert/s)
})

it.each(['historyPrefixes', 'evictPrefixes'])('doctor reports a pattern in %s', async (setting) => {
  const { url } = await startNode({ [setting]: ['flags/*'] })
  const { stdout } = await run(['doctor', '--json', '--url', url, '--listen', new URL(url).host])
  expect(stdout).toContain(`${setting} is not a pattern`)
})
