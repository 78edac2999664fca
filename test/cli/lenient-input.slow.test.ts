/** Commands understand lists, variables and names as people write them. */

import { expect, it } from 'vitest'
import { resolveFlags } from '../../src/cli/command/flags.ts'
import { run, startNode, VERBS } from './command.ts'

it.each([
  ['serve', { HEARSAY_SEEDS: 'a:1\r\nb:1,\n c:1 d:1\n' }, { seeds: ['a:1', 'b:1', 'c:1', 'd:1'] }],
  ['serve', { HEARSAY_EVICT_PREFIXES: 'my cache/\r\nb/' }, { evictPrefixes: ['my cache/', 'b/'] }],
  ['get', { HEARSAY_URL: 'a:1 b:1' }, { url: ['a:1', 'b:1'] }],
  ['token', { HEARSAY_TTL: '5m' }, { ttl: { ms: 300_000 } }],
])('%s reads %j', (verb, env, args) => {
  expect(resolveFlags(VERBS.find(({ name }) => name === verb)!.flags, {}, env)).toMatchObject(args)
})

it.each([
  ['ID,Zip\na,12\n', ['--key', 'id', '--text', 'zip'], '"value":{"ID":"a","Zip":"12"}'],
  ['ID,id\na,b\n', ['--key', 'id'], '"key":"b"'],
  ['{"ID":"a"}\n', ['--key', 'id'], '"key":"a"'],
  ['{"key":"a","type":"Map","value":{"milk":2}}\n', [], '"type":"map"'],
  ['Key,Type,Value\na,COUNTER,2\n', [], '"type":"counter"'],
])('import ignores the case in %j', async (stdin, flags, exported) => {
  const { url } = await startNode()
  await run(['import', '--url', url, ...flags], { stdin })
  expect((await run(['export', '--url', url])).stdout).toContain(exported)
})

it.each(['No;Name\n1;Ada\n', '{"No":1,"Name":"Ada"}\n'])(
  'import lists the names in %j if none is the key',
  async (stdin) => {
    const { url } = await startNode()
    expect((await run(['import', '--url', url, '--key', 'id'], { stdin })).stderr).toContain('"No", "Name"')
  },
)

it.each([
  ['key,value,ttl\na,1,30s\nb,1,3600\nc,1,7200\n', /^hearsay: line 3: .* milliseconds, .* write "3600s".*\nimported 3/],
  ['key\tvalue\tTTL\r\na\t1\t86400\r\n', /line 2: a "ttl" without a unit/],
  ['key;colour;ttl\na;red;3600\n', /line 2: a "ttl" without a unit/],
  ['[\n{"key":"a","type":"set","value":["x"],"ttl":3600}\n]', /line 2: a "ttl" without a unit/],
  ['{"key":"a","value":1,"ttl":"1h"}\n{"key":"b","value":1,"ttl":-1}\n', /^imported 2 records\n$/],
  ['key,value,expiresAt\na,1,1798761600\n', /line 2: .* is a time in seconds/],
  ['key,value,expiresAt\na,1,1.79876E+12\n', /line 2: .* Unix milliseconds, not "1.79876E\+12"/],
  ['key,value,expiresAt\na,1,3600\n', /line 2: .* use "ttl" for a duration/],
  ['{"key":"a","value":1,"expiresAt":1798761600000000}\n', /line 1: .* microseconds/],
  ['{"key":"a","value":1}\n\n{"key":"b",}\n', /line 3: not JSON(?!.*line 1)/],
])('import says how it reads %j', async (stdin, message) => {
  const { url } = await startNode()
  expect((await run(['import', '--url', url], { stdin })).stderr).toMatch(message)
})
