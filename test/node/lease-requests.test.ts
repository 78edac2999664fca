/** A client that was written by hand sends wrong requests to resume or release a lease. They harm no other lease. */

import { expect, it } from 'vitest'
import { CLIENT_LINK } from '../../src/client/connection/connection.ts'
import type { HearsayNode } from '../../src/node/create-node.ts'
import { createWsTransport } from '../../src/transport/ws-transport.ts'
import { decodeNodeFrame, encodeClientFrame } from '../../src/wire/client/codec.ts'
import type { NodeMessage, Request } from '../../src/wire/client/messages.ts'
import { WIRE_VERSION } from '../../src/wire/encoding/checked-fields.ts'
import { atEnd } from '../support/cleanup.ts'
import { eventually, startVoter } from '../support/nodes.ts'

const LEASE = { leaseMs: 60_000 } as const
const RESUME = { kind: 'resumeLease', lease: 1, name: 'job', ...LEASE, attempt: 7, token: 1, generation: 1 } as const
const RELEASE = { kind: 'releaseLease', lease: 1, name: 'job', attempt: 7 } as const
const POLL = { kind: 'compete', lease: 1, name: 'job', ...LEASE, seen: 1, withinMs: 5_000 } as const

/** Returns a function that sends a request, and resolves with its reply or with the error that ends the session. */
async function byHand(node: HearsayNode, token?: string) {
  const received: NodeMessage[] = []
  const link = createWsTransport(CLIENT_LINK).dial(
    node.url,
    {
      opened: () => link.send(encodeClientFrame({ kind: 'hello', wire: WIRE_VERSION, cluster: '', client: '', token })),
      frame: (bytes) => received.push(...decodeNodeFrame(bytes)),
      drained() {},
      closed() {},
    },
    token !== undefined,
  )
  atEnd(() => link.close('the test has ended'))
  await eventually(() => received.length > 0)
  let lastId = 0
  return (...requests: object[]) => {
    link.send(encodeClientFrame(...requests.map((request) => ({ ...request, id: ++lastId }) as Request)))
    return eventually(() => received.find((reply) => reply.kind !== 'hello' && [0, lastId].includes(reply.id)))
  }
}

it.each([
  { ...RESUME, attempt: 0 },
  { ...RESUME, attempt: 2 ** 48 },
  { ...RESUME, generation: 0 },
  { ...RESUME, generation: 2 ** 20 + 1 },
  { ...RESUME, leaseMs: 1_999 },
  { ...RESUME, leaseMs: 60_001 },
  { ...RELEASE, attempt: 0 },
])('ends the session for a field out of range: %o', async (request) => {
  const ask = await byHand(await startVoter())
  expect(await ask(request)).toMatchObject({ id: 0, code: 'ERR_PROTOCOL' })
})

it('counts a lease only once towards the limit, however often its client resumes it', async () => {
  const ask = await byHand(await startVoter())
  const requests = Array.from({ length: 300 }, (_, at) => ({ ...RESUME, lease: at + 1, generation: at + 1 }))
  expect(await ask(...requests)).toMatchObject({ kind: 'done' })
})

it.each([
  ['no lease time', [{ ...RESUME, leaseMs: undefined }]],
  ['an id that is in use', [RESUME, { ...RESUME, name: 'other' }]],
  ['the lease of the voters', [{ ...RESUME, name: 'hearsay/voters' }]],
  ['the release of that lease', [{ ...RELEASE, name: 'hearsay/voters' }]],
])('refuses %s', async (_, requests) => {
  const ask = await byHand(await startVoter())
  expect(await ask(...requests)).toMatchObject({ id: requests.length, code: 'ERR_INVALID_ARGUMENT' })
})

it('counts resumed leases towards the 256 of a client', async () => {
  const ask = await byHand(await startVoter())
  const requests = Array.from({ length: 257 }, (_, at) => ({ ...RESUME, attempt: at + 1, lease: at + 1 }))
  expect(await ask(...requests)).toMatchObject({ id: 257, code: 'ERR_OVERLOADED' })
})

it.each([RESUME, RELEASE])('requires write access to the name for $kind', async (request) => {
  const node = await startVoter({ secret: 'S'.repeat(40) })
  const ask = await byHand(node, await node.token({ name: 'ada', read: 'job', write: 'other' }))
  expect(await ask(request)).toMatchObject({ id: 1, code: 'ERR_NOT_ALLOWED' })
})

it('frees no lease for a wrong attempt', async () => {
  const node = await startVoter()
  await node.acquire('job', LEASE)
  const ask = await byHand(node)
  expect(await ask(RESUME, RELEASE)).toMatchObject({ kind: 'done' })
  await expect.poll(() => node.acquire('job', { timeout: 0 }).catch(({ code }) => code)).toBe('ERR_LEASE_HELD')
})

it('keeps a lease whose id is given in the release of another name', async () => {
  const ask = await byHand(await startVoter())
  const reply = await ask(RESUME, { ...RELEASE, name: 'other' }, POLL)
  expect(reply).toMatchObject({ report: [{ number: 2, kind: 'renewed', isResumed: true }] })
})

it('keeps a wrong token from the voters', async () => {
  const node = await startVoter()
  const before = await node.acquire('job')
  await before.release()
  const ask = await byHand(node)
  expect(await ask({ ...RESUME, token: Number.MAX_SAFE_INTEGER }, POLL)).toMatchObject({ report: [{ kind: 'lost' }] })
  await ask(RELEASE)
  expect((await node.acquire('job')).token).toBe(before.token + 2)
})

it('lets the next holder save after a resumption of the last generation', async () => {
  const node = await startVoter()
  await node.lead('job', (lease) => lease.save('before'))
  const ask = await byHand(node)
  await ask({ ...RESUME, generation: 2 ** 20 }, POLL)
  await ask(RELEASE)
  await node.lead('job', (lease) => lease.save('after'))
  expect((await node.acquire('job')).state).toBe('after')
})
