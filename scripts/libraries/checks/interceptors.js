/** Nodes and clients beside libraries that intercept connections. Each library gets a process of its own. */

import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { connect } from 'node:net'
import { test } from 'node:test'
import { promisify } from 'node:util'
import { createNode } from 'hearsay'

const run = promisify(execFile)
const SECRET = 'S'.repeat(40)
const LIBRARIES = ['global-agent', 'proxy-agent', 'NODE_USE_ENV_PROXY', 'nock', 'nock-14', 'msw', 'msw-2']
const CERTIFICATE = '-x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -addext subjectAltName=IP:127.0.0.1'

/** The options of a node with a new self-signed certificate. */
async function certificate(name) {
  await run('openssl', `req ${CERTIFICATE} -subj /CN=${name} -keyout ${name}.key -out ${name}.pem`.split(' '))
  return { tlsCert: `${name}.pem`, tlsKey: `${name}.key` }
}

function relay(near, port, greet) {
  const far = connect(Number(port), '127.0.0.1', () => {
    greet(far)
    near.pipe(far).pipe(near)
  })
  near.on('error', () => far.destroy())
  far.on('error', () => near.destroy())
}

const proxy = createServer().listen(0, '127.0.0.1')
proxy.on('connect', ({ url }, near) => relay(near, url.split(':')[1], () => near.write('HTTP/1.1 200 OK\r\n\r\n')))
proxy.on('upgrade', ({ url, headers }, near) => {
  const { port, pathname } = new URL(url)
  const lines = Object.entries(headers).map(([name, value]) => `${name}: ${value}\r\n`)
  relay(near, port, (far) => far.write(`GET ${pathname} HTTP/1.1\r\n${lines.join('')}\r\n`))
})
await once(proxy, 'listening')
const proxyUrl = `http://127.0.0.1:${proxy.address().port}`
const trusted = await certificate('trusted')
const untrusted = await certificate('untrusted')

async function start(options) {
  const node = await createNode({ name: 'a', listen: '127.0.0.1:0', logLevel: 'error', ...options })
  await node.put('key', 1)
  return node
}

const ws = ({ url }) => url.replace('wss:', 'ws:')
const wss = ({ url }) => url.replace('ws:', 'wss:')

for (const library of LIBRARIES)
  test(`beside ${library}, links use the secret, and links without one still work`, async () => {
    await using keyed = await start({ secret: SECRET, ...trusted })
    await using plain = await start({})
    await using open = await start(trusted)
    await using unknown = await start({ secret: SECRET, ...untrusted })
    const token = await keyed.token({ name: 'reader', read: ['key'], ttl: 600_000 })
    const secret = SECRET
    const dials = [
      { url: ws(keyed), secret, outcome: /^linked/ },
      { url: ws(keyed), secret: `${secret} none`, outcome: /^linked/ },
      { url: ws(keyed), token, outcome: /^linked/ },
      { url: ws(plain), secret, outcome: /the answer is not TLS/ },
      { url: ws(plain), secret: `${secret} none`, outcome: /^linked/ },
      { url: ws(plain), outcome: /^linked/ },
      { url: ws(open), secret, outcome: /another TLS server answers/ },
      { url: wss(keyed), secret, outcome: /^linked/ },
      { url: wss(keyed), token, outcome: /^linked/ },
      { url: wss(open), secret, outcome: /the node is open to everybody/ },
      { url: wss(unknown), secret, outcome: /self-signed certificate/ },
      { url: wss(unknown), token, outcome: /self-signed certificate/ },
    ]
    const env = {
      PATH: process.env.PATH,
      NODE_EXTRA_CA_CERTS: trusted.tlsCert,
      GLOBAL_AGENT_HTTP_PROXY: proxyUrl,
      HTTP_PROXY: proxyUrl,
      HTTPS_PROXY: proxyUrl,
      NODE_USE_ENV_PROXY: library === 'NODE_USE_ENV_PROXY' ? '1' : '0',
    }
    const args = [`${import.meta.dirname}/intercepted-app.js`, library, JSON.stringify(dials)]
    const results = JSON.parse((await run(process.execPath, args, { env })).stdout)
    for (const [at, { outcome }] of dials.entries())
      for (const result of results[at]) assert.match(result, outcome, `dial ${at}: ${result}`)
  })
