/**
 * Links that prove the secret of a cluster. A link opens only if both sides have a secret in common.
 */

import { once } from 'node:events'
import { connect as connectTcp, type Socket } from 'node:net'
import { connect as connectTls } from 'node:tls'
import { describe, expect, it, vi } from 'vitest'
import { WebSocket } from 'ws'
import { type Access, OPEN_ACCESS, readSecrets } from '../../src/access/secret.ts'
import { FOREIGN_TLS, PLAIN_ANSWER } from '../../src/core/membership/dial-reasons.ts'
import { type Link, REFUSED, type Transport } from '../../src/core/ports.ts'
import { type Certificate, readCertificate } from '../../src/transport/certificate.ts'
import { createWsTransport } from '../../src/transport/ws-transport.ts'
import { transportSuite } from '../support/transport-suite.ts'
import { Witness } from '../support/witness.ts'
import { LOCALHOST, OTHER } from './certificates.ts'
import { DIAL_OPTIONS, dialled, exchange, listen, loopback, tcpServer, until, witnessed } from './sockets.ts'

const S = 'S'.repeat(40)
const T = 'T'.repeat(40)
const CERTIFICATE = readCertificate(`${LOCALHOST.cert}\n${LOCALHOST.key}`)

function accessOf(text: string): Access {
  const secrets = readSecrets(text, 'secret')
  return { secrets: () => secrets }
}

const listenWith = (access: Access, certificate?: Certificate) => witnessed({ tls: { ...access, certificate } })
const transportOf = (access: Access): Transport => createWsTransport(DIAL_OPTIONS, access)
/** The secrets that these links have proved. */
const proved = (links: readonly Link[]): (string | undefined)[] => links.map(({ secretId }) => secretId)

/** Resolves with `open`, or with the reason why the link did not open. */
async function dial(port: number, access: Access): Promise<string | undefined> {
  const { near, close } = await dialled(port, transportOf(access))
  await close()
  return near.openings > 0 ? 'open' : near.reasons[0]
}

const closed = accessOf(S)
transportSuite('ws with a secret', () => loopback(transportOf(closed), { tls: { ...closed, certificate: undefined } }))

describe('a link with a secret', () => {
  it.each([
    ['the same secret', S, S, 'open'],
    ['the second secret of the node', T, `${S} ${T}`, 'open'],
    ['a second secret that the node has', `${T} ${S}`, S, 'open'],
    ['another secret', T, S, `${REFUSED}the node has another secret`],
    ['a node without one', S, 'none', REFUSED + FOREIGN_TLS],
    ['a node without one, while it needs none itself', `${S} none`, 'none', 'open'],
    ['another secret, while it needs none itself', `${T} none`, `${S} none`, 'open'],
  ])('meets %s', async (_what, own, ofNode, outcome) => {
    const { listener } = await listenWith(accessOf(ofNode), CERTIFICATE)
    expect(await dial(listener.port, accessOf(own))).toBe(outcome)
  })

  it('uses the secret that the node names first, since the node drops its last one next', async () => {
    const { listener, links } = await listenWith(accessOf(`${T} ${S}`))
    expect(await dial(listener.port, accessOf(`${S} ${T}`))).toBe('open')
    expect(proved(links)).toEqual([accessOf(T).secrets().all[0]?.id])
  })

  it('allows a token, unless it has fallen back to plaintext', async () => {
    const takesToken = async (ofNode: string, own: string): Promise<boolean | undefined> => {
      const { listener } = await listenWith(accessOf(ofNode))
      return (await dialled(listener.port, transportOf(accessOf(own)), true)).link.takesToken
    }
    expect(await takesToken(S, `${S} none`)).toBe(true)
    expect(await takesToken('none', `${S} none`)).toBe(false)
    expect(await takesToken(S, 'none')).toBe(true)
  })

  it('does not open if the other side knows only the id of the secret', async () => {
    const [secret] = accessOf(S).secrets().all
    const [other] = accessOf(T).secrets().all
    const forged = { all: [{ id: secret?.id, linkKey: other?.linkKey }], acceptsNone: false }
    const impostor = { secrets: () => forged } as unknown as Access
    const { listener, saw } = await listenWith(impostor)
    expect(await dial(listener.port, closed)).toMatch(REFUSED)
    const real = await listenWith(closed)
    expect(await dial(real.listener.port, impostor)).toMatch(REFUSED)
    expect([...saw, ...real.saw]).toEqual([])
  })

  it('does not open to a node that has only a certificate, nor to a node without TLS', async () => {
    const { listener } = await listenWith(OPEN_ACCESS, CERTIFICATE)
    const plain = await listen(() => new Witness())
    const mail = await tcpServer((socket) => socket.end('220 mail.example.org ESMTP\r\n'))
    const portal = await tcpServer((socket) => socket.end('HTTP/1.1 302 Found\r\nLocation: /login\r\n\r\n'))
    expect(await dial(listener.port, closed)).toBe(REFUSED + FOREIGN_TLS)
    for (const { port } of [plain, mail, portal]) expect(await dial(port, closed)).toBe(REFUSED + PLAIN_ANSWER)
  })

  it('shows no frame and no secret to the network', async () => {
    const capture = async (own: Access): Promise<string> => {
      const { listener, saw } = await listenWith(accessOf(`${S} none`))
      const seen: Buffer[] = []
      const relay = await tcpServer((near) => {
        const far = connectTcp(listener.port, '127.0.0.1')
        near.pipe(far).pipe(near)
        for (const from of [near, far])
          from.on('data', (bytes: Buffer) => seen.push(bytes)).on('error', () => undefined)
        near.on('close', () => far.destroy())
      })
      const { link, close } = await dialled(relay.port, transportOf(own))
      link.send(Buffer.from('question'))
      await until(() => saw[0]?.frames.length === 1)
      await close()
      return Buffer.concat(seen).toString('latin1')
    }
    expect(await capture(OPEN_ACCESS)).toContain('GET /peer')
    const seen = await capture(closed)
    for (const words of ['GET', 'peer', 'question', 'SSSS']) expect(seen).not.toContain(words)
  })
})

/** Dials with the right secret, through a gateway that resets the connection when the node answers. */
async function resetDuringHandshake(port: number): Promise<void> {
  const gateway = await tcpServer((near) => {
    const far = connectTcp(port, '127.0.0.1')
    near.pipe(far)
    far.once('data', () => far.resetAndDestroy())
    far.once('close', () => near.destroy())
  })
  await dial(gateway.port, closed)
}

describe('a port with TLS', () => {
  it('accepts plaintext, pre-shared keys and certificates, and reports the authenticated secret', async () => {
    const { listener, links } = await listenWith(closed, CERTIFICATE)
    await dial(listener.port, OPEN_ACCESS)
    await dial(listener.port, closed)
    const browser = new WebSocket(`wss://localhost:${listener.port}/`, { ca: LOCALHOST.cert })
    await new Promise((resolve) => browser.once('open', resolve))
    browser.close()
    await new Promise((resolve) => browser.once('close', resolve))
    expect(proved(links)).toEqual([undefined, closed.secrets().all[0]?.id, undefined])
    expect(await exchange(listener.port, 'GET /x HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n')).toMatch(
      /^HTTP\/1\.1 426/,
    )
  })

  it('does not trust a secret that a connection with a certificate merely claims', async () => {
    const { listener, links } = await listenWith(closed, CERTIFICATE)
    const [{ id = '' } = {}] = closed.secrets().all
    for (const ciphers of ['TLS_AES_256_GCM_SHA384', 'TLS_AES_256_GCM_SHA384:TLS_AES_128_GCM_SHA256']) {
      const pskCallback = (): object => ({ identity: id, psk: Buffer.alloc(32) })
      const stranger = new WebSocket(`wss://localhost:${listener.port}/`, {
        ca: LOCALHOST.cert,
        ciphers,
        pskCallback,
      } as object)
      await new Promise((resolve) => stranger.once('open', resolve).once('error', resolve))
      stranger.terminate()
    }
    expect(links.length).toBeGreaterThan(0)
    expect(new Set(proved(links))).toEqual(new Set([undefined]))
  })

  it('shows a new certificate to new connections', async () => {
    const tls = { ...closed, certificate: CERTIFICATE }
    const { port } = await listen(() => undefined, { tls })
    const nameThere = (): Promise<string | undefined> =>
      new Promise((resolve, reject) => {
        const socket = connectTls({ port, host: '127.0.0.1', rejectUnauthorized: false }, () => {
          resolve(String(socket.getPeerCertificate().subject.CN))
          socket.destroy()
        })
        socket.once('error', reject)
      })
    expect(await nameThere()).toBe('localhost')
    tls.certificate = readCertificate(`${OTHER.cert}\n${OTHER.key}`)
    expect(await nameThere()).toBe('other.example')
  })

  it('closes immediately, also while connections have sent nothing or half a handshake', async () => {
    const { listener } = await listenWith(closed)
    const ends = ['', '\x16\x03\x01'].map((bytes) => exchange(listener.port, bytes))
    const { near } = await dialled(listener.port, transportOf(closed))
    await listener.close()
    await Promise.all(ends)
    await until(() => near.isClosed)
    expect(near.reasons[0]).toContain('the node is stopping')
  })

  it('closes a connection that ends without a byte, and waits for one that is only silent', async () => {
    const { listener } = await listenWith(closed)
    const [silent, ended] = [0, 1].map(() => connectTcp(listener.port, '127.0.0.1')) as [Socket, Socket]
    await Promise.all([silent, ended].map((socket) => once(socket, 'connect')))
    ended.resume().end()
    await once(ended, 'close')
    expect(silent.readyState).toBe('open')
    silent.destroy()
  })

  it.each([
    ['another secret', (port: number) => dial(port, accessOf(T)), 'lacks a secret'],
    ['a lost connection', resetDuringHandshake, 'or reset'],
  ])('logs %s as the cause of a failed handshake', async (_, fail, cause) => {
    const warn = vi.fn()
    const { port } = await witnessed({
      tls: { ...closed, certificate: undefined },
      logger: { debug() {}, info() {}, warn, error() {} },
    })
    await fail(port)
    await until(() => warn.mock.calls.length > 0)
    expect(warn).toHaveBeenCalledWith(expect.anything(), expect.stringContaining(cause))
  })

  it('refuses a certificate without its key', () => {
    for (const pem of ['', LOCALHOST.cert, LOCALHOST.key, `${LOCALHOST.cert}\n${OTHER.key}`])
      expect(() => readCertificate(pem)).toThrow(/^tlsCert, tlsKey: /)
  })
})
