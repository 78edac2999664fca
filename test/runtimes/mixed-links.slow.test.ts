/** A node on Node.js replicates with one on Bun or Deno, whose zlib and TLS differ from those of Node.js. */

import { execFileSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { join } from 'node:path'
import { describe, expect } from 'vitest'
import { scratchFolder } from '../support/cleanup.ts'
import { startClient } from '../support/nodes.ts'
import { PROGRAM } from '../support/programs.ts'
import { itNeeds } from '../support/system.ts'
import { startUnder } from './programs.ts'

const it = itNeeds('linux')

const SECRET = 'S'.repeat(40)
/** Longer than the context of a link. Its repetitions refer to earlier messages. */
const LONG_TEXT = randomBytes(1_500).toString('hex').repeat(50)

interface Pair {
  readonly hub: string
  readonly shop: string
  /** `wss` links by a certificate, and `ws` with a secret by a pre-shared key. */
  readonly scheme: 'ws' | 'wss'
  readonly hasSecret: boolean
}

const PAIRS: readonly Pair[] = [
  { hub: 'node', shop: 'deno', scheme: 'ws', hasSecret: false },
  { hub: 'deno', shop: 'node', scheme: 'ws', hasSecret: false },
  { hub: 'node', shop: 'deno', scheme: 'wss', hasSecret: true },
  { hub: 'node', shop: 'bun', scheme: 'ws', hasSecret: false },
  { hub: 'node', shop: 'bun', scheme: 'ws', hasSecret: true },
  { hub: 'bun', shop: 'node', scheme: 'ws', hasSecret: true },
]

/** Writes `cert.pem` and `key.pem`, and returns the file of their authority. Deno needs the two to be distinct. */
function writeCertificates(cwd: string): string {
  const create = (flags: string): unknown =>
    execFileSync('openssl', `req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes ${flags}`.split(' '), {
      cwd,
      stdio: 'pipe',
    })
  create('-keyout ca.key -out ca.pem -subj /CN=ca')
  const extensions = '-addext basicConstraints=CA:FALSE -addext subjectAltName=IP:127.0.0.1'
  create(`-keyout key.pem -out cert.pem -subj /CN=hub -CA ca.pem -CAkey ca.key ${extensions}`)
  return join(cwd, 'ca.pem')
}

describe.each(PAIRS)('a hub on $hub and a shop on $shop, over $scheme (secret: $hasSecret),', (pair) => {
  it('replicate in both directions over one compressed link', async () => {
    const { scheme } = pair
    const secret = pair.hasSecret ? SECRET : undefined
    const folder = scratchFolder()
    const trust = scheme === 'wss' ? { NODE_EXTRA_CA_CERTS: writeCertificates(folder) } : undefined
    const env = { HEARSAY_SECRET: secret ?? 'none', ...trust }
    const serve = async (name: 'hub' | 'shop', flags: readonly string[]) => {
      const args = [
        PROGRAM,
        'serve',
        '--in-memory',
        '--name',
        name,
        '--listen',
        '127.0.0.1:0',
        '--log-format',
        'text',
        ...flags,
      ]
      const program = startUnder(pair[name], ['--allow-all'], args, folder, env)
      const [, port] = await program.until(/of cluster hearsay at wss?:[^,]+:(\d+)/)
      return { program, port }
    }
    const hub = await serve('hub', scheme === 'wss' ? ['--tls-cert', 'cert.pem', '--tls-key', 'key.pem'] : [])
    const shop = await serve('shop', ['--dial-only', '--seeds', `${scheme}://127.0.0.1:${hub.port}`])

    // Deno accepts no client with a secret, so the shop's client has a token.
    const atHub = startClient(`ws://127.0.0.1:${hub.port}`, { secret, discover: false })
    const token = secret && (await atHub.token({ name: 'till', write: ['k'], read: ['k'] }))
    const atShop = startClient(`ws://127.0.0.1:${shop.port}`, { token, discover: false })
    for (const [writer, reader] of [
      [atHub, atShop],
      [atShop, atHub],
    ] as const) {
      for (const value of ['short', LONG_TEXT, 'short', LONG_TEXT]) {
        await writer.put('k', value, { ack: 2 })
        expect(await reader.get('k')).toBe(value)
      }
    }
    const { counters } = await atHub.admin.status()
    expect(counters.wireBytesSent).toBeLessThan(LONG_TEXT.length)
    expect(counters.wireBytesReceived).toBeLessThan(LONG_TEXT.length)
    expect(hub.program.stdout.text + shop.program.stdout.text).not.toMatch(/protocol error/)
  })
})
