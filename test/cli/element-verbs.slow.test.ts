/** Maps, sets and rankings keep their type when they are edited from the command line. */

import { describe, expect, it } from 'vitest'
import { run, startNode } from './command.ts'

describe('the verbs for fields and members', () => {
  it('change single elements, which programs read', async () => {
    const node = await startNode()
    const ask = async (line: string): Promise<unknown> =>
      JSON.parse((await run([...line.split(' '), '--json', '--url', node.url])).stdout)
    expect(await ask('insert banned eve 007 bob')).toEqual({ key: 'banned', inserted: ['eve', '007', 'bob'] })
    expect(await ask('drop banned bob nobody')).toEqual({ key: 'banned', dropped: ['bob'] })
    for (const line of ['field cart milk 2', 'field cart note hello', 'field cart tea 1', 'drop cart tea'])
      await ask(line)
    for (const line of ['score board ada 12.5', 'score board bob 1', 'drop board bob']) await ask(line)
    expect(await node.set('banned').values()).toEqual(new Set(['007', 'eve']))
    expect(Object.fromEntries(await node.map('cart').entries())).toEqual({ milk: 2, note: 'hello' })
    expect(await node.ranking('board').top()).toEqual([['ada', 12.5]])
  })

  it('warn, as put does, when JSON replaces plain text or an expiry is removed', async () => {
    const { url } = await startNode()
    const warning = async (line: string): Promise<string> => (await run([...line.split(' '), '--url', url])).stderr
    for (const verb of ['field map id', 'put plain']) {
      expect(await warning(`${verb} 00014 --codec string`)).toBe('')
      expect(await warning(`${verb} 00015`)).toMatch(/^hearsay: .*--codec string.*\n$/)
      expect(await warning(`${verb} 00016`)).toBe('')
    }
    for (const ttl of ['1h', '2h']) expect(await warning(`put plain a --ttl ${ttl}`)).toBe('')
    expect(await warning('put plain b')).toMatch(/^hearsay: .*never expires.*\n$/)
  })

  it('refuse another type or a missing key with a documented error', async () => {
    const node = await startNode()
    await node.put('list', ['a'])
    const refusals = [
      ...['insert list b', 'field list a 1', 'score list a 1', 'drop list a'].map((line) => [
        line,
        'ERR_INVALID_ARGUMENT',
      ]),
      ...['drop none a', 'get none', 'touch none --ttl 1s'].map((line) => [line, 'ERR_NO_SUCH_KEY']),
      ['score board ada many', 'ERR_USAGE'],
    ]
    for (const [line = '', code] of refusals) {
      const { stderr } = await run([...line.split(' '), '--json', '--url', node.url])
      const error = { code, message: expect.any(String), retryable: false, maybeApplied: false }
      expect(JSON.parse(stderr), line).toMatchObject({ error })
    }
    expect(await node.get('list')).toEqual(['a'])
  })
})

describe('put', () => {
  it('refuses to change the type of a merged value, and suggests the right verb', async () => {
    const node = await startNode()
    await node.set('insert').add('ada')
    await node.map('field').set('milk', 1)
    await node.ranking('score').set('ada', 1)
    await node.counter('add').add(5)
    const put = (key: string, value: string) => run(['put', key, value, '--url', node.url])
    for (const key of ['insert', 'field', 'score', 'add']) {
      const before = await node.get(key)
      expect(await put(key, '["eve"]')).toMatchObject({
        code: 2,
        stderr: expect.stringContaining(`hearsay ${key} KEY`),
      })
      expect(await node.get(key)).toEqual(before)
    }
    expect(await put('add', '0')).toMatchObject({ code: 0 })
    expect(await node.counter('add').add()).toBe(1)
    await node.delete('insert')
    expect(await put('insert', '["eve"]')).toMatchObject({ code: 0 })
  })
})
