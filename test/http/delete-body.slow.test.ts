/** A DELETE with parameters in its body, as `curl -d` sends them. */

import { expect, it } from 'vitest'
import { startNode } from '../support/nodes.ts'

const multipart = new FormData()
multipart.set('field', 'a')

it.each([
  ['map', 'field=a', 400],
  ['map', 'ack=1&member=a', 400],
  ['map', '{"field": "a"}', 400],
  ['map', multipart, 400],
  ['map', '{"reason":"field"}', 204],
  ['plain', '{"member":"ada"}', 204],
])('of a %s value with the body %s gets %d', async (key, body, status) => {
  const node = await startNode()
  await node.map('map').set('a', 1)
  await node.put('plain', 1)
  const response = await fetch(new URL(`/kv/${key}`, node.url.replace('ws:', 'http:')), { method: 'DELETE', body })
  expect(response.status).toBe(status)
  expect(await node.has(key)).toBe(status === 400)
})
