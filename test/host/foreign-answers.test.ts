/** The rule `refused`: a node that returns with its data serves it, and says what answers at its seed. */

import { expect, it } from 'vitest'
import { CLOCK_BEHIND, FOREIGN_TLS, OTHER_SECRET, PLAIN_ANSWER } from '../../src/core/membership/dial-reasons.ts'
import { REFUSED } from '../../src/core/ports.ts'
import { checkSeeds } from '../../src/diagnosis/members.ts'
import { command, DiskStage, NO_OP_EVENTS, put, type Started, textOf } from './disk-stage.ts'

const REDIRECT = 'Unexpected server response: 302'

/** Restarts a shop that has one key. Its dials to the hub then end with `line.reason`. */
async function returned(line: { reason: string }): Promise<Started & { readonly stage: DiskStage }> {
  const stage = new DiskStage()
  const disk = stage.disk()
  const hub = stage.host('hub', stage.disk().mount())
  const shop = stage.host('shop', disk.mount(), ['hub'])
  await stage.time.advance(1_000)
  put(shop.host, 'price', '3')
  for (const { host } of [shop, hub]) {
    host.close(() => {})
    await stage.time.advance(500)
  }
  stage.net.listen('hub', (link) => {
    link.close(line.reason)
    return NO_OP_EVENTS
  })
  const again = stage.host('shop', disk.mount(), ['hub'])
  await stage.time.advance(5_500)
  return { ...again, stage }
}

it.each([
  [REFUSED + PLAIN_ANSWER, 'which server answers'],
  [REFUSED + FOREIGN_TLS, 'wss://'],
  [REFUSED + OTHER_SECRET, 'the same secret'],
  [REFUSED + CLOCK_BEHIND, 'synchronize the clocks'],
  [REDIRECT, 'which server answers'],
  ['ETIMEDOUT: no answer from the name servers', 'the name servers of this machine'],
  ['ETIMEDOUT: no answer within 5000 ms', 'firewalls and proxies'],
  ['certificate is not yet valid', 'the clock of this machine'],
])('serves, and explains: %s', async (reason, advice) => {
  const { host, logged, stage } = await returned({ reason })
  expect(host.notReady).toBeUndefined()
  expect(textOf(host, 'price')).toBe('3')
  await stage.time.advance(5_000)
  expect(logged.filter(({ level, fields }) => level === 'warn' && fields.reason === reason)).toHaveLength(1)
  expect(checkSeeds([{ status: host.status(), members: host.members() }])).toMatchObject([
    { what: expect.stringContaining(reason.replace(REFUSED, '')), advice: expect.stringContaining(advice) },
  ])
})

it('fails the readiness check while it is refused, which halts a rolling update', async () => {
  const { host } = await returned({ reason: REFUSED + OTHER_SECRET })
  expect(host.unready).toContain('serves its own data, but a seed refuses it')
})

it.each([
  [OTHER_SECRET, true],
  [CLOCK_BEHIND, true],
  [PLAIN_ANSWER, false],
  [FOREIGN_TLS, false],
])('after "%s", tokens wait: %s', async (reason, isClosed) => {
  const { host } = await returned({ reason: REFUSED + reason })
  expect(host.replica.startup.awaitsRevocations).toBe(isClosed)
})

it('selects no voters while it is refused', async () => {
  const { host, stage } = await returned({ reason: REFUSED + OTHER_SECRET })
  command(host, { kind: 'forget', name: 'hub' })
  await stage.time.advance(200)
  const outcome = command(host, { kind: 'autoVoters' })
  await stage.time.advance(10_000)
  expect(outcome.error?.message).toContain(`it is rejected at hub (${OTHER_SECRET})`)
})

it.each([
  [OTHER_SECRET, false],
  [PLAIN_ANSWER, true],
])('after "%s", a single automatic voter votes: %s', async (reason, isVoting) => {
  const stage = new DiskStage()
  const disk = stage.disk()
  const first = stage.host('a', disk.mount()).host
  await stage.time.advance(500)
  put(first, 'price', '3')
  command(first, { kind: 'autoVoters' })
  await stage.time.advance(1_000)
  first.close(() => {})
  await stage.time.advance(500)
  stage.net.listen('b', (link) => {
    link.close(REFUSED + reason)
    return NO_OP_EVENTS
  })
  const { host, logged } = stage.host('a', disk.mount(), ['b'], { isAddressNew: false })
  await stage.time.advance(10_000)
  expect(host.status().quorum?.exists).toBe(isVoting)
  expect(logged.some(({ text }) => text.includes('cannot vote while a seed refuses it'))).toBe(!isVoting)
})

it('logs an answer that follows silence', async () => {
  const line = { reason: 'ETIMEDOUT: no answer' }
  const { logged, stage } = await returned(line)
  line.reason = REDIRECT
  await stage.time.advance(10_000)
  const reasons = logged.filter(({ fields }) => fields.seed === 'hub').map(({ fields }) => fields.reason)
  expect(reasons).toEqual(['ETIMEDOUT: no answer', REDIRECT])
})
