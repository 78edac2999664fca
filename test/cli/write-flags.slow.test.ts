/**
 * Flags of writes: the number of members with the write on disk, the version to replace, and the confirmation before a
 * delete by prefix.
 */

import { beforeEach, describe, expect, it } from 'vitest'
import { nearest } from '../../src/cli/command/synonyms.ts'
import { ends, prints, run, startNode } from './command.ts'
import { env, node, useNode } from './fresh-node.ts'

useNode()

describe('--ack', () => {
  it('shows how many members have confirmed the write', async () => {
    expect(await run(['put', 'k', '1', '--ack', 'all'], { env })).toEqual(prints('confirmed by 1 member\n'))
    expect(JSON.parse((await run(['put', 'k', '1', '--ack', '1', '--json'], { env })).stdout)).toMatchObject({
      acks: 1,
    })
    expect((await run(['del', 'k', '--ack', 'majority'], { env })).stdout).toBe('confirmed by 1 member\n')
  })

  it('reports the number of acknowledgements if there are too few, and keeps the write', async () => {
    const asJson = await run(['put', 'k', '1', '--ack', '2', '--json'], { env })
    expect(await node.get('k')).toBe(1)
    expect(JSON.parse(asJson.stderr)).toMatchObject({ error: { code: 'ERR_NOT_ACKNOWLEDGED', acks: 1 } })
  })

  it('applies to a delete by prefix that finds no key', async () => {
    const { stderr } = await run(['del', '--prefix', 'none/', '--yes', '--ack', '2', '--json'], { env })
    expect(stderr).toContain('ERR_NOT_ACKNOWLEDGED')
  })
})

describe('--if-version', () => {
  it('replaces the version that `get` shows, and only once', async () => {
    expect(await run(['put', 'k', '1', '--if-version', 'none'], { env })).toMatchObject({ code: 0 })
    const { version } = JSON.parse((await run(['get', 'k', '--json'], { env })).stdout)
    const over = ['--if-version', JSON.stringify(version)]
    expect(await run(['put', 'k', '2', ...over], { env })).toMatchObject({ code: 0 })
    for (const condition of [over, ['--if-version', 'none']]) {
      expect(await run(['put', 'k', '3', ...condition], { env })).toEqual(ends(1, 'ERR_VERSION_CHANGED'))
    }
    expect(await node.get('k')).toBe(2)
  })
})

it('put says when programs read a typed number differently, and stores the typed text', async () => {
  const put = async (value: string, ...flags: string[]): Promise<string> =>
    (await run(['put', 'k', value, ...flags], { env })).stderr
  expect(await put('1234e56')).toBe(
    `hearsay: the value is stored, but programs read the number 1234e56 as 1.234e+59; to store it as text, quote it twice: '"1234e56"'\n`,
  )
  expect((await run(['get', 'k'], { env })).stdout).toBe('1234e56\n')
  expect(await put('1.10')).toContain('read the number 1.10 as 1.1;')
  expect(await put('{"a":"1e999","id":12345678901234567891}')).toContain('read the number 12345678901234567891 as')
  expect(JSON.parse(await put('[1e999]', '--json'))).toMatchObject({ warning: { message: expect.any(String) } })
  for (const exact of ['5', '-1.5', '0', '"2e12345"', '{"price":1.10,"zero":0.0,"big":1E21,"small":5e-7}', '007']) {
    expect(await put(exact), exact).toBe('')
  }
  expect(await put('1234e56', '--codec', 'string')).toBe('')
})

it('put stores a number that would overflow a double as text, without a warning', async () => {
  for (const typed of ['2e12345', '-1e999', '1'.repeat(400)]) {
    expect(await run(['put', '--', 'k', typed], { env })).toMatchObject({
      code: 0,
      stderr: '',
    })
    expect(await node.get('k')).toBe(typed)
  }
})

describe('del --prefix', () => {
  beforeEach(async () => {
    const keys = [...Array.from({ length: 1_500 }, (_, i) => `s/${i}`), 'stays']
    await node.batch(keys.map((key) => ({ type: 'put', key, value: 1 })))
  })

  it('asks on a terminal, and deletes only after a yes', async () => {
    const question = 'delete 1,500 keys that begin with "s/"? [y/N] '
    const ask = (stdin: string) =>
      run(['del', '--prefix', 's/'], { env: { ...env, NO_COLOR: '1' }, terminal: true, stdin })
    for (const no of ['\n', 'no\n', '']) {
      expect(await ask(no)).toEqual({ code: 1, stdout: '', stderr: `${question}nothing was deleted\n` })
    }
    expect(node.status().keys).toBe(1_501)
    const { code, stderr } = await ask('y\n')
    expect(code).toBe(0)
    expect(stderr.startsWith(question)).toBe(true)
    expect(stderr.endsWith('deleted 1,500 keys\n')).toBe(true)
    expect(node.status().keys).toBe(1)
  })

  it('keeps a key that is written while it asks', async () => {
    const answer = async function* () {
      await node.put('s/1', 2)
      await node.put('s/new', 2)
      yield Buffer.from('y\n')
    }
    const { stderr } = await run(['del', '--prefix', 's/'], { env, terminal: true, stdin: answer() })
    expect(stderr).toMatch(/deleted 1,499 keys\n$/)
    expect((await run(['ls'], { env })).stdout).toBe('s/1\ns/new\nstays\n')
  })

  it('asks nothing with --yes', async () => {
    expect(await run(['del', '--prefix', 's/', '--yes', '--json'], { env })).toEqual(
      prints('{"prefix":"s/","count":1500}\n'),
    )
    expect(await node.has('stays')).toBe(true)
  })
})

it('suggests a known word only if it is close to the typed one', () => {
  const words = ['get', 'put', 'export', 'import', 'status', 'members']
  const meant = ['exprot', 'stat', 'gte', 'member', 'zzz', 'xx', 'imports'].map((word) => nearest(word, words))
  expect(meant).toEqual(['export', 'status', 'get', 'members', undefined, undefined, 'import'])
})

describe('touch', () => {
  it('sets the expiry of a value, and exits with 1 if the key does not exist', async () => {
    await node.put('k', 1)
    expect(await run(['touch', 'k', '--ttl', '1h'], { env })).toEqual(prints(''))
    expect((await node.getEntry('k'))?.expiresAt).toBeGreaterThan(Date.now() + 3_500_000)
    expect(await run(['touch', 'k', '--ttl', 'never'], { env })).toMatchObject({ code: 0 })
    expect(await node.getEntry('k')).not.toHaveProperty('expiresAt')
    const missing = { code: 1, stdout: '', stderr: 'hearsay: no such key: "none"\n' }
    expect(await run(['touch', 'none', '--ttl', '1h'], { env })).toEqual(missing)
    expect(await run(['touch', 'k'], { env })).toEqual(ends(2, 'needs --ttl'))
  })
})

describe('add', () => {
  it('adds to a counter and prints the total', async () => {
    const env = { HEARSAY_URL: (await startNode()).url }
    expect(await run(['add', 'visits'], { env })).toEqual(prints('1\n'))
    expect(await run(['add', 'visits', '5', '--ttl', '1h', '--json'], { env })).toMatchObject({
      stdout: '{"key":"visits","value":6}\n',
    })
    expect(await run(['add', 'visits', '--', '-2'], { env })).toMatchObject({ stdout: '4\n' })
    expect(await run(['add', 'visits', 'x'], { env })).toMatchObject({ code: 2 })
  })
})
