/**
 * PROTOCOL.md suffices for a client in another language: a Python client that was written from it talks to a real node.
 */

import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { createNode } from '../../src/node/create-node.ts'
import { spawnProgram } from '../support/programs.ts'

// Debian's own Python. Another one on PATH would not have its packages.
const PYTHON = '/usr/bin/python3'
const hasPackages = spawnSync(PYTHON, ['-c', 'import websockets, msgpack']).status === 0
if (!hasPackages) {
  process.stderr.write('No python3-websockets and python3-msgpack here: the protocol is not tried from Python.\n')
}

it.skipIf(!hasPackages)('serves a client in Python', async () => {
  await using node = await createNode({ name: 'n1', listen: '127.0.0.1:0', logLevel: 'silent' })
  await node.batch(['a', 'b', 'c', 'from node'].map((key) => ({ type: 'put', key, value: key })))
  await node.delete('c')
  const client = spawnProgram(PYTHON, [join(import.meta.dirname, '../python/client.py'), node.url])
  await client.until(/\["watch", "ready", null\]\n/)
  await node.delete('a')
  await node.put('end', true)
  await client.ended
  const lines = client.stdout.text.trimEnd().split('\n')
  const value = { ä: [1, 2.5, null] }
  expect(client.stderr.text).toBe('')
  expect(lines.map((line) => JSON.parse(line))).toEqual([
    ['hello', 4, 'n1'],
    ['get', 'from node'],
    ['get', null],
    ['put', 'n1'],
    ['scan', 'b', 'b'],
    ['scan', 'from node', 'from node'],
    ['scan', 'from python', value],
    ['watch', 'a', 'a'],
    ['watch', 'b', 'b'],
    ['watch', 'from node', 'from node'],
    ['watch', 'from python', value],
    ['watch', 'ready', null],
    ['watch', 'a', null],
    ['watch', 'end', true],
  ])
  expect(await node.get('from python')).toEqual(value)
})
