/** A condition that the node cannot check is refused, unless ignoring it is harmless. */

import { beforeEach, expect, it } from 'vitest'
import { aNode, askOf } from './http-routes-setup.ts'

const DATE = 'Thu, 01 Jan 2015 00:00:00 GMT'
type Row = [method: string, path: string, headers: Record<string, string>]

let ask: ReturnType<typeof askOf>

function send(...[method, path, headers]: Row): Promise<Response> {
  return ask(path, { method, headers, ...(method === 'PUT' && { body: 'new' }) })
}

beforeEach(async () => {
  ask = askOf(await aNode())
  await ask('kv/k', { method: 'PUT', body: 'old' })
})

it.each<Row>([
  ['PUT', 'kv/k', { 'if-unmodified-since': DATE }],
  ['DELETE', 'kv/k', { 'if-unmodified-since': DATE }],
  ['GET', 'kv/k', { 'if-unmodified-since': DATE }],
  ['PUT', 'kv/k', { 'if-unmodified-since': DATE, 'if-none-match': '"other"' }],
  ['PUT', 'kv/k', { 'if-modified-since': DATE }],
  ['PUT', 'kv/k', { 'if-range': '"other"' }],
  ['DELETE', 'kv/k', { if: '(["other"])' }],
  ['PUT', 'kv/map?field=a', { 'if-unmodified-since': DATE }],
  ['GET', 'kv/', { 'if-match': '"other"' }],
])('refuses %s %s with %o', async (...row) => {
  expect((await send(...row)).status).toBe(400)
})

it.each<Row>([
  ['GET', 'kv/k', { 'if-modified-since': DATE }],
  ['GET', 'kv/k', { 'if-range': DATE, range: 'bytes=1-' }],
  ['GET', 'kv/', { 'if-none-match': '"other"' }],
  ['PUT', 'kv/k', { 'if-unmodified-since': DATE, 'if-match': '*' }],
])('serves %s %s with %o', async (...row) => {
  expect((await send(...row)).ok).toBe(true)
})
