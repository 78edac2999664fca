/** Loads a library, and dials each address as a client and as a node. Prints `linked` or the reason for each. */

import http from 'node:http'
import https from 'node:https'

const [library, dials] = process.argv.slice(2)
if (library === 'global-agent') (await import(library)).bootstrap()
if (library.startsWith('nock')) await import(library)
if (library.startsWith('msw')) (await import(`${library}/node`)).setupServer().listen()
if (library === 'proxy-agent') {
  const { ProxyAgent } = await import(library)
  http.globalAgent = new ProxyAgent()
  https.globalAgent = new ProxyAgent()
}

const { createNode } = await import('hearsay')
const { connect } = await import('hearsay/client')

/** A tunnel of global-agent sometimes ends with this error instead of the real one. The next dial tells. */
const INCONCLUSIVE = /socket hang up/

async function asClient({ url, secret, token }) {
  const client = connect(url, { secret, token, discover: false, timeout: 5_000 })
  for (;;) {
    const result = await client.has('key').then(
      (isFound) => (isFound ? 'linked' : 'the key is missing'),
      ({ message }) => message,
    )
    if (!INCONCLUSIVE.test(result)) return result
  }
}

function asNode({ url, secret }, name) {
  const { promise, resolve, reject } = Promise.withResolvers()
  const warn = ({ seed, reason }) => {
    if (seed !== undefined && !INCONCLUSIVE.test(reason)) resolve(reason)
  }
  const logger = { debug() {}, info() {}, warn, error: warn }
  createNode({ name, listen: '127.0.0.1:0', seeds: [url], secret, logger }).then((node) => {
    setInterval(() => node.hasSync('key') && resolve('linked'), 20)
  }, reject)
  return promise
}

const results = JSON.parse(dials).map((dial, at) =>
  Promise.all(dial.token === undefined ? [asClient(dial), asNode(dial, `n${at}`)] : [asClient(dial)]),
)
process.stdout.write(JSON.stringify(await Promise.all(results)), () => process.exit())
