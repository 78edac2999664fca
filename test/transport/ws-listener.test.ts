/**
 * For any bytes from a stranger, the listener closes only that connection, gives the reason, and continues to serve
 * others.
 */

import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { connect } from 'node:net'
import { networkInterfaces } from 'node:os'
import { connect as connectTls } from 'node:tls'
import { describe, expect, it } from 'vitest'
import { OPEN_ACCESS } from '../../src/access/secret.ts'
import { HearsayError } from '../../src/core/errors.ts'
import { readCertificate } from '../../src/transport/certificate.ts'
import type { Listening } from '../../src/transport/ws-listener.ts'
import { numberedFrame, SUITE_LIMITS } from '../support/transport-suite.ts'
import { Witness } from '../support/witness.ts'
import { LOCALHOST } from './certificates.ts'
import { dialled, exchange, listen, rawUpgrade, turns, until, witnessed } from './sockets.ts'

/** Proves that the listener still serves: a new link opens. */
async function expectAlive({ port }: Listening): Promise<void> {
  const { near, close } = await dialled(port)
  expect(near.isOpen).toBe(true)
  await close()
}

const UPGRADE =
  'Connection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n'
const OK = { status: 200, contentType: 'text/plain' } as const

describe('ws listener', () => {
  it('reports the actual port, and names the other end of a link', async () => {
    const { listener, saw, links } = await witnessed()
    expect(listener.port).toBeGreaterThan(0)
    expect(listener.host).toBe('127.0.0.1')
    await dialled(listener.port)
    await until(() => saw[0]?.isOpen === true)
    expect(links[0]?.remote).toMatch(/^127\.0\.0\.1:\d+$/)
  })

  it('listens with IPv4 and IPv6 if the host is empty, and names an IPv4 address in the IPv4 form', async () => {
    const { listener, links } = await witnessed({ host: '' })
    const hasIpv6 = Object.values(networkInterfaces()).some((all) => all?.some(({ address }) => address === '::1'))
    for (const host of hasIpv6 ? ['127.0.0.1', '[::1]'] : ['127.0.0.1']) {
      await dialled(`${host}:${listener.port}`)
      expect(links.at(-1)?.remote.startsWith(`${host}:`)).toBe(true)
    }
  })

  it('closes the link when a frame is above the limit, gives the reason at both ends, and continues to serve', async () => {
    const { listener, saw } = await witnessed()
    const { link, near } = await dialled(listener.port)
    link.send(numberedFrame(1, SUITE_LIMITS.frameBytesMax + 1))
    await until(() => near.isClosed && saw[0]?.isClosed === true)
    expect(saw[0]?.reasons[0]).toMatch(/^protocol error: Max payload size exceeded/)
    expect(near.reasons[0]).toContain('the frame was too large')
    await expectAlive(listener)
  })

  it('closes the link after a text frame', async () => {
    const { listener, saw } = await witnessed()
    const socket = await rawUpgrade(listener.port, '/')
    // FIN + text, masked with zeros, "hi".
    socket.write(Buffer.from([0x81, 0x82, 0, 0, 0, 0, 0x68, 0x69]))
    socket.once('data', () => socket.destroy())
    await until(() => saw[0]?.isClosed === true)
    expect(saw[0]?.reasons[0]).toMatch(/^protocol error: received a text frame/)
    expect(saw[0]?.frames).toEqual([])
  })

  it.each([
    ['a reserved opcode', Buffer.from([0x83, 0x80, 0, 0, 0, 0])],
    ['a frame without a mask', Buffer.from([0x82, 0x01, 0x07])],
    ['a reserved bit', Buffer.from([0xc2, 0x80, 0, 0, 0, 0])],
    ['a length of 2^63', Buffer.from([0x82, 0xff, 0x80, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0])],
    ['noise', Buffer.concat([Buffer.from([0xff]), randomBytes(500)])],
  ])('closes the link after %s', async (_name, bytes) => {
    const { listener, saw } = await witnessed()
    const socket = await rawUpgrade(listener.port, '/peer')
    socket.resume()
    socket.write(bytes)
    await until(() => saw[0]?.isOpen === false)
    expect(saw[0]?.reasons[0]).toMatch(/^protocol error: /)
    expect(saw[0]?.frames).toEqual([])
    socket.destroy()
    await expectAlive(listener)
  })

  it('answers garbage with 400 and closes the connection', async () => {
    const { listener, saw } = await witnessed()
    expect(await exchange(listener.port, `\u0000\u0001 not http at all\r\n\r\n`)).toMatch(/^HTTP\/1\.1 400 /)
    expect(await exchange(listener.port, `GET / HTTP/1.1\r\nX: ${'a'.repeat(20_000)}\r\n\r\n`)).toMatch(
      /^HTTP\/1\.1 431 /,
    )
    expect(saw).toEqual([])
    await expectAlive(listener)
  })

  it('survives connections that end at any point', async () => {
    const { listener, saw } = await witnessed()
    const socket = await rawUpgrade(listener.port, '/peer')
    socket.write(Buffer.from([0x82, 0xfe]))
    socket.resetAndDestroy()
    await until(() => saw[0]?.isOpen === false)
    expect(saw[0]?.reasons).toHaveLength(1)
    await expectAlive(listener)
  })

  it('answers a plain GET with 426 and an explanation, and an unknown WebSocket path with 404', async () => {
    const { listener } = await witnessed()
    const response = await fetch(`http://127.0.0.1:${listener.port}/anything`)
    expect(response.status).toBe(426)
    expect(await response.text()).toContain('WebSocket')
    const post = await fetch(`http://127.0.0.1:${listener.port}/`, { method: 'POST', body: 'x' })
    expect(post.status).toBe(405)
    const upgrade = 'GET /nowhere HTTP/1.1\r\nHost: x\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n'
    expect(await exchange(listener.port, upgrade)).toMatch(/^HTTP\/1\.1 404 [\s\S]*Nothing is at \/nowhere\./)
  })

  it('closes the link of a malformed upgrade without opening it', async () => {
    const { listener, saw } = await witnessed()
    const upgrade = 'GET /peer HTTP/1.1\r\nHost: x\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n'
    expect(await exchange(listener.port, upgrade)).toMatch(/^HTTP\/1\.1 400 /)
    await until(() => saw[0]?.isClosed === true)
    expect(saw[0]?.openings).toBe(0)
  })

  describe.each([
    ['TCP', (port: number) => connect(port, '127.0.0.1')],
    ['TLS', (port: number) => connectTls({ port, host: '127.0.0.1', ca: LOCALHOST.cert })],
  ])('over %s', (_, dial) => {
    async function answerToUpgrade(rest: string) {
      const certificate = readCertificate(`${LOCALHOST.cert}\n${LOCALHOST.key}`)
      const { listener, saw } = await witnessed({ tls: { ...OPEN_ACCESS, certificate } })
      const socket = dial(listener.port)
      socket.write(`GET / HTTP/1.1\r\nHost: x\r\n${UPGRADE}${rest}`)
      const answer = String(await once(socket, 'data'))
      return { answer, socket, listener, saw }
    }

    it.each([
      ['a body that is still to come', 'Content-Length: 5\r\n\r\n'],
      ['half a body', 'Content-Length: 5\r\n\r\nhe'],
      ['a whole body', 'Content-Length: 5\r\n\r\nhello'],
      ['chunks that are still to come', 'Transfer-Encoding: chunked\r\n\r\n'],
      ['only the last chunk', 'Transfer-Encoding: chunked\r\n\r\n0\r\n\r\n'],
      ['a body that awaits the status 100', 'Expect: 100-continue\r\nContent-Length: 5\r\n\r\n'],
    ])('refuses an upgrade with %s', async (_, rest) => {
      const { answer, socket, listener, saw } = await answerToUpgrade(rest)
      expect(answer).toMatch(/^HTTP\/1\.1 400 /)
      await once(socket, 'close')
      expect(saw).toEqual([])
      await expectAlive(listener)
    })

    it('refuses an upgrade whose length follows more headers than Node.js keeps', async () => {
      const { answer } = await answerToUpgrade(`${'a:\r\n'.repeat(2_100)}Content-Length: 5\r\n\r\n`)
      expect(answer).toMatch(/^HTTP\/1\.1 (400|431) /)
    })

    it.each(['0', '00'])('accepts an upgrade with the length %s', async (length) => {
      const { answer, socket } = await answerToUpgrade(`Content-Length: ${length}\r\n\r\n`)
      expect(answer).toMatch(/^HTTP\/1\.1 101 /)
      socket.destroy()
    })
  })

  it('sends the response of onHttp', async () => {
    const { listener } = await witnessed({
      onHttp: ({ method, path }) => (path === '/healthz' ? { ...OK, body: `${method} é` } : undefined),
    })
    const response = await fetch(`http://127.0.0.1:${listener.port}/healthz?x=1`)
    expect(response.status).toBe(200)
    expect(await response.text()).toBe('GET é')
    const head = await fetch(`http://127.0.0.1:${listener.port}/healthz`, { method: 'HEAD' })
    expect(head.status).toBe(200)
    expect(head.headers.get('content-length')).toBe('7')
    expect((await fetch(`http://127.0.0.1:${listener.port}/other`)).status).toBe(426)
  })

  it('answers a plain request that offers another protocol, and closes the connection', async () => {
    const { listener } = await witnessed({ onHttp: ({ method }) => ({ ...OK, body: `${method} ok` }) })
    const offer = 'Host: x\r\nConnection: Upgrade, HTTP2-Settings\r\nUpgrade: h2c\r\nHTTP2-Settings: AAMAAABk\r\n\r\n'
    const response = await exchange(listener.port, `GET /healthz HTTP/1.1\r\n${offer}`)
    expect(response).toMatch(/^HTTP\/1\.1 200 OK\r\n[\s\S]*\r\n\r\nGET ok$/)
    expect(response).toMatch(/^connection: close\r$/im)
    expect(await exchange(listener.port, `HEAD / HTTP/1.1\r\n${offer}`)).toMatch(/^HTTP\/1\.1 200 OK\r\n/)
  })

  it('reads the body of a request that offers another protocol', async () => {
    const { listener } = await witnessed({
      onHttp: async (request) => {
        const body = Buffer.from(await request.body(100)).toString()
        return { ...OK, body: `${request.method} ${body}` }
      },
    })
    const offer = 'Host: x\r\nConnection: Upgrade, HTTP2-Settings\r\nUpgrade: h2c\r\nHTTP2-Settings: AAMAAABk\r\n'
    const length = await exchange(listener.port, `PUT /k HTTP/1.1\r\n${offer}Content-Length: 5\r\n\r\nhello`)
    expect(length).toMatch(/\r\n\r\nPUT hello$/)
    const chunked = `PUT /k HTTP/1.1\r\n${offer}Transfer-Encoding: chunked\r\n\r\n3\r\nyes\r\n0\r\n\r\n`
    expect(await exchange(listener.port, chunked)).toMatch(/\r\n\r\nPUT yes$/)
    const late = connect(listener.port, '127.0.0.1').setEncoding('latin1')
    late.write(`PUT /k HTTP/1.1\r\n${offer}Expect: 100-continue\r\nContent-Length: 4\r\n\r\n`)
    expect(String(await once(late, 'data'))).toMatch(/^HTTP\/1\.1 100 /)
    late.write('late')
    expect((await late.toArray()).join('')).toMatch(/\r\n\r\nPUT late$/)
  })

  it('sends all pieces of a long answer to a request that offers another protocol', async () => {
    async function* pieces(): AsyncGenerator<string> {
      yield 'first'
      await turns(20)
      yield 'last'
    }
    const { listener } = await witnessed({ onHttp: () => ({ ...OK, body: pieces() }) })
    const response = await exchange(
      listener.port,
      'GET / HTTP/1.1\r\nHost: x\r\nConnection: Upgrade\r\nUpgrade: h2c\r\n\r\n',
    )
    expect(response).toMatch(/first\r\n4\r\nlast\r\n0\r\n\r\n$/)
  })

  it('begins a request after the writes before it on its connection', async () => {
    const log: string[] = []
    const { listener } = await witnessed({
      onHttp: async ({ path, body }) => {
        log.push(`begin ${path}`)
        await body(10)
        await new Promise((resolve) => setImmediate(resolve))
        log.push(`end ${path}`)
        return { ...OK, body: path }
      },
    })
    const [first, second] = [
      'PUT /a HTTP/1.1\r\nHost: x\r\nContent-Length: 1\r\n\r\n1',
      'GET /b HTTP/1.1\r\nHost: x\r\n',
    ]
    await exchange(listener.port, `${first}${second}Connection: close\r\n\r\n`)
    expect(log).toEqual(['begin /a', 'end /a', 'begin /b', 'end /b'])
  })

  it('reads the path and the host of a whole URL', async () => {
    const { listener } = await witnessed({
      onHttp: ({ path, query, headers }) => ({ ...OK, body: `${headers.host} ${path} ${query}` }),
    })
    const ask = (target: string): Promise<string> =>
      exchange(listener.port, `GET ${target} HTTP/1.1\r\nHost: other\r\nConnection: close\r\n\r\n`)
    expect(await ask('http://kv:7070/a/b?c=http://d')).toMatch(/\r\n\r\nkv:7070 \/a\/b c=http%3A%2F%2Fd$/)
    expect(await ask('HTTP://kv?c=1')).toMatch(/\r\n\r\nkv \/ c=1$/)
  })

  it('refuses a body that is too long before it comes', async () => {
    const { listener } = await witnessed({
      onHttp: async ({ body }) => {
        const found = await body(10).catch(({ code }) => code)
        return { ...OK, body: String(found.length ?? found) }
      },
    })
    const put = (length: number, more: string): Promise<string> =>
      exchange(
        listener.port,
        `PUT / HTTP/1.1\r\nHost: x\r\nExpect: 100-continue\r\n${more}Content-Length: ${length}\r\n\r\n`,
      )
    const refused = await put(11, '')
    expect(refused).toMatch(/^HTTP\/1\.1 200 [\s\S]*\r\nconnection: close\r\n/i)
    expect(await put(0, 'Connection: close\r\n')).toMatch(/^HTTP\/1\.1 100 Continue\r\n\r\nHTTP\/1\.1 200 /)
  })

  it.each([
    ['without the mark of the end', true, 'HTTP/1.1\r\nHost: x', false],
    ['without it for a list that lacks its rest', false, 'HTTP/1.1\r\nHost: x\r\nConnection: close', false],
    [
      'completely for a watch through a proxy that wants one answer',
      true,
      'HTTP/1.1\r\nHost: x\r\nConnection: close',
      true,
    ],
  ])('ends a streaming response when it stops, %s', async (_, isEndless, rest, isComplete) => {
    let isAsked = false
    async function* pieces(): AsyncGenerator<string> {
      yield 'one'
      isAsked = true
      await new Promise(() => {})
    }
    const { listener } = await witnessed({
      onHttp: ({ admit }) => {
        admit()
        return { ...OK, body: pieces(), isEndless }
      },
    })
    const answer = exchange(listener.port, `GET / ${rest}\r\n\r\n`)
    await until(() => isAsked)
    await listener.close()
    expect((await answer).endsWith('3\r\none\r\n0\r\n\r\n')).toBe(isComplete)
  })

  it('resets a client of HTTP/1.0 after the last bytes of an answer that fails', async () => {
    async function* pieces(): AsyncGenerator<string> {
      yield 'one'
      throw new Error('two')
    }
    const { listener } = await witnessed({ onHttp: () => ({ ...OK, body: pieces() }) })
    const socket = connect(listener.port, '127.0.0.1', () => socket.write('GET / HTTP/1.0\r\n\r\n'))
    let came = ''
    socket.on('data', (bytes) => {
      came += bytes
    })
    const error = await new Promise((resolve) => socket.on('error', resolve))
    expect(came).toMatch(/\r\n\r\none$/)
    expect(error).toMatchObject({ code: 'ECONNRESET' })
  })

  it('keeps idle connections for longer than load balancers do', async () => {
    const { listener } = await witnessed({ onHttp: () => ({ ...OK, body: '' }) })
    const response = await fetch(`http://127.0.0.1:${listener.port}/`)
    expect(response.headers.get('keep-alive')).toBe('timeout=620')
  })

  it('refuses a link above connectionsMax, still answers HTTP, and accepts links again later', async () => {
    const { listener, saw } = await witnessed({ connectionsMax: 2 })
    const [first] = [await dialled(listener.port), await dialled(listener.port)]
    expect((await dialled(listener.port)).near.reasons[0]).toContain('503')
    expect((await fetch(`http://127.0.0.1:${listener.port}/`)).status).toBe(426)
    await first.close()
    await until(() => saw.some((witness) => witness.isClosed))
    await expectAlive(listener)
  })

  it('allows onLink to close the link immediately', async () => {
    const far = new Witness()
    const listener = await listen((_path, link) => {
      link.close('not you')
      return far
    })
    const { near } = await dialled(listener.port)
    await until(() => near.isClosed && far.isClosed)
    expect(far.openings).toBe(0)
    expect(near.reasons[0]).toContain('not you')
  })

  it('closes all links with 1001 when it stops, even if the other end does not react', async () => {
    const { listener, saw } = await witnessed()
    const { near } = await dialled(listener.port)
    const frozen = await rawUpgrade(listener.port, '/peer')
    frozen.pause()
    await until(() => near.isOpen && saw.length === 2)
    await Promise.all([listener.close(), listener.close()])
    await until(() => near.isClosed)
    expect(near.reasons[0]).toContain('the node is stopping')
    expect(near.reasons[0]).toContain('1001')
    expect(saw.every((witness) => witness.reasons.length === 1)).toBe(true)
    frozen.destroy()
    expect((await dialled(listener.port)).near.reasons[0]).toMatch(/^ECONNREFUSED: /)
  })

  it('names the address that is in use or unavailable', async () => {
    const { listener } = await witnessed()
    const taken = await listen(() => undefined, { port: listener.port }).catch((error: unknown) => error)
    expect(taken).toBeInstanceOf(HearsayError)
    expect(taken).toMatchObject({ code: 'ERR_ADDRESS_IN_USE', message: expect.stringContaining(`:${listener.port}`) })
    const foreign = await listen(() => undefined, { host: '192.0.2.1' }).catch((error: unknown) => error)
    expect(foreign).toMatchObject({ code: 'ERR_ADDRESS_UNAVAILABLE', message: expect.stringContaining('192.0.2.1:0') })
  })
})
