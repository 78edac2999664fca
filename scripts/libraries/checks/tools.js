/** Libraries around an application: its logger, metrics, proxy and test runner. */

import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { test } from 'node:test'
import { promisify } from 'node:util'
import express from 'express'
import { createNode } from 'hearsay'
import { connect } from 'hearsay/client'
import { createProxyMiddleware } from 'http-proxy-middleware'
import pino from 'pino'
import { Registry } from 'prom-client'
import { a, serve } from './cluster.js'

test('pino and prom-client', async () => {
  const lines = []
  const metrics = new Registry()
  await createNode({ listen: '127.0.0.1:0', metrics, logger: pino({}, { write: (line) => lines.push(line) }) })
  assert.match(lines.join(), /The node is ready/)
  assert.match(await metrics.metrics(), /^hearsay_/m)
})

test('http-proxy-middleware', async () => {
  const proxy = createProxyMiddleware({ target: a.url.replace('ws', 'http'), ws: true })
  const { url } = await serve(express().use('/tools/hearsay', proxy))
  const page = await fetch(`${url}/tools/hearsay/`, { headers: { accept: 'text/html' } })
  assert.match(await page.text(), /<title>/)
  await connect(`${url.replace('http', 'ws')}/tools/hearsay/`, { discover: false }).put('proxied', true)
  assert.equal(await a.get('proxied'), true)
})

for (const environment of ['node', 'jsdom'])
  test(`Jest with the environment ${environment}`, async () => {
    const flags = ['--env', environment, '--testMatch', '**/in-jest.cjs', '--testTimeout', '60000']
    const env = { ...process.env, NODE_URL: a.url }
    await promisify(execFile)(process.execPath, ['node_modules/jest/bin/jest.js', ...flags], { env })
    assert.equal(await a.get(`jest/${environment}`), 'saved')
  })
