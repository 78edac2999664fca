/** A dial waits for each address of a name longer than the longest round trip, and then tries the next one. */

import dns from 'node:dns'
import { syncBuiltinESMExports } from 'node:module'
import {
  connect,
  getDefaultAutoSelectFamilyAttemptTimeout,
  Socket,
  setDefaultAutoSelectFamilyAttemptTimeout,
} from 'node:net'
import { getCACertificates, setDefaultCACertificates } from 'node:tls'
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from 'vitest'
import { type Access, OPEN_ACCESS, readSecrets } from '../../src/access/secret.ts'
import { readCertificate } from '../../src/transport/certificate.ts'
import { addressTimeoutMs, DialDeadline, SILENT_ADDRESSES_MAX } from '../../src/transport/dial-deadline.ts'
import { createWsTransport } from '../../src/transport/ws-transport.ts'
import { LOCALHOST } from './certificates.ts'
import { DIAL_OPTIONS, dialled, witnessed } from './sockets.ts'

const STEP_MS = 5_000
/** As docs/sites.md promises. */
const ROUND_TRIP_MS_MAX = 1_400
const SILENT = '127.0.0.2'
const secrets = readSecrets('S'.repeat(40), 'secret')
const KEYED: Access = { secrets: () => secrets }

type Connect = (request: object, address: string, port: number) => number

beforeEach(() => void vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] }))
afterEach(() => void vi.useRealTimers())

/** A transport for which every name has the silent address, and then the real one. */
function transportWithSilentAddress(access: Access) {
  const found = [SILENT, '127.0.0.1'].map((address) => ({ address, family: 4 }))
  const { lookup } = dns
  Object.assign(dns, {
    lookup: (_name: string, _options: object, done: () => void) => process.nextTick(done, null, found),
  })
  syncBuiltinESMExports()
  const transport = createWsTransport({ ...DIAL_OPTIONS, dialTimeoutMs: STEP_MS, hasOwnRotation: true }, access)
  Object.assign(dns, { lookup })
  syncBuiltinESMExports()
  return transport
}

/** Drops the attempts to the silent address. Each attempt uses up most of a step. Returns the real times of the attempts. */
function watchAttempts(port: number): number[] {
  const sample = connect(port, '127.0.0.1') as Socket & { _handle: object }
  const tcp: { connect: Connect } = Object.getPrototypeOf(sample._handle)
  sample.destroy()
  const realConnect = tcp.connect
  const timesMs: number[] = []
  tcp.connect = function (request, address, toPort) {
    timesMs.push(performance.now())
    vi.advanceTimersByTime(STEP_MS - 1)
    return address === SILENT ? 0 : realConnect.call(this, request, address, toPort)
  }
  onTestFinished(() => {
    tcp.connect = realConnect
  })
  return timesMs
}

it.each([
  ['without a secret', 'ws', OPEN_ACCESS],
  ['with a secret', 'ws', KEYED],
  ['with a certificate', 'wss', OPEN_ACCESS],
])('opens a link %s after it has outwaited a silent address', async (_, scheme, access) => {
  const trusted = getCACertificates()
  setDefaultCACertificates([LOCALHOST.cert])
  onTestFinished(() => setDefaultCACertificates(trusted))
  const { port } = await witnessed({
    tls: { ...access, certificate: readCertificate(`${LOCALHOST.cert}\n${LOCALHOST.key}`) },
  })
  const timesMs = watchAttempts(port)
  const { near, close } = await dialled(`${scheme}://localhost:${port}`, transportWithSilentAddress(access))
  expect(near.reasons).toEqual([])
  const [silentMs = 0, answeredMs = 0] = timesMs
  expect(answeredMs - silentMs).toBeGreaterThan(ROUND_TRIP_MS_MAX)
  await close()
})

it('keeps a longer timeout that the user has given to Node.js', () => {
  const formerMs = getDefaultAutoSelectFamilyAttemptTimeout()
  onTestFinished(() => setDefaultAutoSelectFamilyAttemptTimeout(formerMs))
  setDefaultAutoSelectFamilyAttemptTimeout(3_000)
  expect(addressTimeoutMs()).toBe(3_000)
})

it('gives up a name with too many silent addresses', () => {
  const expired = vi.fn()
  const socket = new Socket()
  new DialDeadline(STEP_MS, { progressed() {}, expired }).watchSocket(socket)
  for (let count = 0; count <= SILENT_ADDRESSES_MAX; count++) {
    vi.advanceTimersByTime(STEP_MS - 1)
    socket.emit('connectionAttemptTimeout')
  }
  expect(expired).not.toHaveBeenCalled()
  vi.advanceTimersByTime(1)
  expect(expired).toHaveBeenCalledOnce()
})
