/** Nodes and clients reach each other at `wss://` addresses: by the certificate of a node, and through nginx. */

import { spawnSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import tls from 'node:tls'
import { beforeEach, expect, it, vi } from 'vitest'
import { freePorts } from '../../scripts/support/free-ports.ts'
import { Subprocess } from '../../scripts/support/subprocess.ts'
import { ends, prints, run } from '../cli/command.ts'
import { atEnd, scratchFolder } from '../support/cleanup.ts'
import { DocPage } from '../support/doc-page.ts'
import { eventually, startNode, startWaitingNode } from '../support/nodes.ts'
import { spawnHearsay, urlOf } from '../support/programs.ts'
import { LOCALHOST } from '../transport/certificates.ts'

const SECRET = 'S'.repeat(40)
const STOP_WAIT_MS = 10_000
const hasNginx = spawnSync('nginx', ['-v']).status === 0
if (!hasNginx) process.stderr.write('No nginx here: nodes behind a proxy are not tried.\n')

/** Holds `cert.pem` and `key.pem`. */
let folder: string

// This process trusts the certificate, as other processes do with NODE_EXTRA_CA_CERTS.
beforeEach(() => {
  folder = scratchFolder()
  for (const name of ['cert', 'key'] as const) writeFileSync(join(folder, `${name}.pem`), LOCALHOST[name])
  const { createSecureContext } = tls
  const trust = vi.spyOn(tls, 'createSecureContext')
  trust.mockImplementation((options) => createSecureContext({ ...options, ca: LOCALHOST.cert }))
  atEnd(() => trust.mockRestore())
})

it('links nodes by a certificate and the secret, and no output shows the secret', async () => {
  const [tlsCert, tlsKey] = [join(folder, 'cert.pem'), join(folder, 'key.pem')]
  const [aPort, bPort] = await freePorts(2)
  const seed = `wss://localhost:${aPort}`
  const settings = { HEARSAY_TLS_CERT: tlsCert, HEARSAY_TLS_KEY: tlsKey, HEARSAY_SECRET: SECRET }
  const flags = ['--name', 'a', '--listen', `127.0.0.1:${aPort}`, '--advertise', seed, '--log-level', 'debug']
  const a = spawnHearsay(['serve', '--in-memory', ...flags], { ...settings, NODE_EXTRA_CA_CERTS: tlsCert })
  await urlOf(a)
  const logged: unknown[] = []
  const log = (...line: unknown[]): void => void logged.push(line)
  const options = { seeds: [seed], tlsCert, tlsKey, logger: { debug: log, info: log, warn: log, error: log } }
  await startNode({
    ...options,
    name: 'b',
    listen: `127.0.0.1:${bPort}`,
    advertise: `wss://localhost:${bPort}`,
    secret: SECRET,
  })
  startWaitingNode({ ...options, name: 'c', secret: 'T'.repeat(40) })
  await eventually(() => JSON.stringify(logged).includes('A seed refuses this node'))
  const members = await run(['members', '--json', '--url', seed], { env: settings })
  expect(JSON.parse(members.stdout)).toMatchObject([{ name: 'a' }, { name: 'b', status: 'alive' }])
  expect(JSON.stringify([a.stdout.text, a.stderr.text, logged, members])).not.toMatch(/SSSS|TTTT/)
})

/** Each pair of ports is a server block that passes connections from the first port to the second, with further directives. */
async function startNginx(ways: readonly (readonly [port: number, to: number, more?: string])[]): Promise<void> {
  const [location = ''] = new DocPage('docs/deploy.md').blocks('nginx')
  const servers = ways.map(
    ([port, to, more = '']) =>
      `server { listen 127.0.0.1:${port} ssl; ${more} ${location.replace(':7070', `:${to}`)} }`,
  )
  const places = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((what) => `${what}_temp_path temp;`)
  writeFileSync(
    join(folder, 'nginx.conf'),
    `daemon off; pid nginx.pid; error_log stderr notice; events {}
    http { access_log off; ${places.join(' ')} ssl_certificate cert.pem; ssl_certificate_key key.pem; ${servers.join('\n')} }`,
  )
  const nginx = new Subprocess('nginx', ['-p', folder, '-c', 'nginx.conf', '-e', 'stderr'])
  // SIGKILL would leave nginx's workers running.
  atEnd(() => nginx.stop(STOP_WAIT_MS))
  await nginx.until(/start worker process/, nginx.stderr)
}

it.runIf(hasNginx)('connects nodes and clients through nginx as docs/deploy.md shows, with a password', async () => {
  const [aPort = 0, bPort = 0, aProxy = 0, bProxy = 0, guarded = 0] = await freePorts(5)
  await startNginx([
    [aProxy, aPort],
    [bProxy, bPort],
    [guarded, aPort, `if ($http_authorization != "Basic ${btoa('ann:secret')}") { return 401; }`],
  ])
  const [seed, advertise] = [`wss://localhost:${aProxy}`, `wss://localhost:${bProxy}`]
  await startNode({ listen: `127.0.0.1:${aPort}`, advertise: seed })
  const b = await startNode({ name: 'b', listen: `127.0.0.1:${bPort}`, advertise, seeds: [seed] })
  const put = (value: string, login: string) =>
    run(['put', 'city', value], { env: { HEARSAY_URL: `wss://${login}@localhost:${guarded}` } })
  expect(await put('Bern', 'ann:secret')).toEqual(prints(''))
  expect(await put('Oslo', 'ann:guess')).toEqual(ends(3, /ERR_UNREACHABLE.*401/))
  await eventually(() => b.getSync('city') === 'Bern')
})
