/** The rule `halt`: a node that returns with its data waits if the refusals of its seeds show that it is wrong itself. */

import { describe, expect, it } from 'vitest'
import { type Access, OPEN, readSecrets } from '../../src/access/secret.ts'
import {
  CLOCK_AHEAD,
  CLOCK_BEHIND,
  LACKS_SECRET,
  OTHER_SECRET,
  PLAIN_ANSWER,
} from '../../src/core/membership/dial-reasons.ts'
import { REFUSED } from '../../src/core/ports.ts'
import { DiskStage, NO_OP_EVENTS, put, type Started } from './disk-stage.ts'

const OLD = 'o'.repeat(40)
const NEW = 'n'.repeat(40)
const UNSET = ''
const SEEDS = ['s1', 's2']
const DIAL_ONLY = { address: '' }

const secretsOf = (text: string) => (text === UNSET ? OPEN : readSecrets(text, 'secret'))

/** A node with one key, which has served with the secret `first`. */
async function stoppedNode(first: string) {
  const stage = new DiskStage()
  const disk = stage.disk()
  const setting = { secrets: secretsOf(first) }
  const access: Access = { secrets: () => setting.secrets }
  let node = stage.host('a', disk.mount(), [], { access })
  await stage.time.advance(500)
  put(node.host, 'price', '3')
  await stage.time.advance(500)

  async function restart(secret: string, options = {}, seeds = SEEDS): Promise<Started> {
    node.host.close(() => {})
    await stage.time.advance(500)
    setting.secrets = secretsOf(secret)
    node = stage.host('a', disk.mount(), seeds, { access, ...options })
    return node
  }
  /** The seeds answer in this order. Nothing listens at the others. */
  function refuse(...reasons: readonly string[]): void {
    for (const [at, reason] of reasons.entries())
      stage.net.listen(`s${at + 1}`, (link) => {
        link.close(REFUSED + reason)
        return NO_OP_EVENTS
      })
  }
  async function servesAfter(waitMs: number): Promise<boolean> {
    await stage.time.advance(waitMs)
    return node.host.notReady === undefined
  }
  return { stage, setting, restart, refuse, servesAfter }
}

const ROWS = [
  // What, the former secret, the present one, the refusals, whether a server serves, whether a shop serves.
  ['has missed the first secret of its cluster', UNSET, UNSET, [LACKS_SECRET], false, false],
  ['has missed the removal of `none`', `${OLD} none`, `${OLD} none`, [LACKS_SECRET], false, true],
  ['has a changed secret', OLD, NEW, [OTHER_SECRET], false, true],
  ['has no note of its secret', UNSET, NEW, [OTHER_SECRET], false, true],
  ['has an unchanged secret', OLD, OLD, [OTHER_SECRET], true, true],
  ['still has its former secret', OLD, `${NEW} ${OLD}`, [OTHER_SECRET], true, true],
  ['has a changed secret behind a portal', OLD, NEW, [PLAIN_ANSWER, PLAIN_ANSWER], true, true],
  ['is ahead of two clocks', OLD, OLD, [CLOCK_AHEAD, CLOCK_AHEAD], false, true],
  ['is ahead of one clock', OLD, OLD, [CLOCK_AHEAD], true, true],
  ['is behind two clocks', OLD, OLD, [CLOCK_BEHIND, CLOCK_BEHIND], true, true],
  ['is between two clocks', OLD, OLD, [CLOCK_AHEAD, CLOCK_BEHIND], true, true],
] as const

describe.each(ROWS)('a node that %s', (_, former, present, refusals, serverServes, shopServes) => {
  it.each([
    [serverServes ? 'serves' : 'waits', {}, serverServes],
    [shopServes ? 'serves as a shop' : 'waits as a shop', DIAL_ONLY, shopServes],
  ])('%s', async (_, options, serves) => {
    const { restart, refuse, servesAfter } = await stoppedNode(former)
    refuse(...refusals)
    await restart(present, options)
    expect(await servesAfter(6_000)).toBe(serves)
  })
})

it('waits at a second start with the wrong secret, and serves again with the former one', async () => {
  const { restart, refuse, servesAfter } = await stoppedNode(OLD)
  refuse(OTHER_SECRET)
  await restart(NEW)
  await servesAfter(6_000)
  await restart(NEW)
  expect(await servesAfter(6_000)).toBe(false)
  await restart(OLD)
  expect(await servesAfter(6_000)).toBe(true)
})

it('notes a secret that it gets while it serves', async () => {
  const { setting, restart, refuse, servesAfter } = await stoppedNode(OLD)
  setting.secrets = secretsOf(NEW)
  await servesAfter(500)
  refuse(OTHER_SECRET)
  await restart(NEW)
  expect(await servesAfter(6_000)).toBe(true)
})

it('keeps the note in a checkpoint', async () => {
  const { restart, servesAfter } = await stoppedNode(OLD)
  const { host } = await restart(OLD, {}, [])
  await servesAfter(500)
  const records = [...{ [Symbol.iterator]: () => host.replica.snapshot() }]
  expect(records).toContainEqual({ kind: 'secret', id: secretsOf(OLD).all[0]?.id })
})

it('keeps waiting when the seed that has refused it goes down', async () => {
  const { stage, restart, refuse, servesAfter } = await stoppedNode(UNSET)
  refuse(LACKS_SECRET)
  await restart(UNSET)
  await servesAfter(1_000)
  stage.net.kill('s1')
  expect(await servesAfter(150_000)).toBe(false)
})

it.each(['goes down', 'becomes a portal'])(
  'serves with a changed secret two minutes after its seed %s',
  async (how) => {
    const { stage, restart, refuse, servesAfter } = await stoppedNode(OLD)
    refuse(OTHER_SECRET)
    await restart(NEW)
    await servesAfter(1_000)
    if (how === 'goes down') stage.net.kill('s1')
    else refuse(PLAIN_ANSWER)
    expect(await servesAfter(130_000)).toBe(true)
  },
)

it('ends its wait for an open peer that dials it, if it never had a secret', async () => {
  const { stage, restart, refuse, servesAfter } = await stoppedNode(UNSET)
  refuse(LACKS_SECRET)
  await restart(UNSET)
  await servesAfter(1_000)
  const peer = stage.host('b', undefined, ['a'])
  expect(await servesAfter(8_000)).toBe(true)
  expect(peer.host.status().keys).toBe(1)
})

it('looks for a member again before it serves, once its secret is corrected', async () => {
  const { setting, restart, refuse, servesAfter } = await stoppedNode(OLD)
  refuse(OTHER_SECRET)
  await restart(NEW)
  await servesAfter(10_000)
  setting.secrets = secretsOf(OLD)
  expect(await servesAfter(4_000)).toBe(false)
  expect(await servesAfter(2_000)).toBe(true)
})

it('gives a slow seed the join timeout', async () => {
  const { stage, restart, servesAfter } = await stoppedNode(OLD)
  stage.net.deaf = true
  await restart(NEW)
  expect(await servesAfter(4_000)).toBe(false)
  expect(await servesAfter(2_000)).toBe(true)
})

it('does not wait longer with a changed secret if its seeds are down', async () => {
  const { restart, servesAfter } = await stoppedNode(OLD)
  await restart(NEW)
  expect(await servesAfter(2_000)).toBe(true)
})

it.each([
  ['a secret and now has no setting', OLD, UNSET, false],
  ['a secret and now has `none`', OLD, 'none', true],
  ['`none` beside its secret', `${OLD} none`, UNSET, true],
  ['no secret', UNSET, UNSET, true],
])('refuses to start only without the secret that it demanded: it had %s', async (_, former, present, serves) => {
  const { restart, servesAfter } = await stoppedNode(former)
  const { host } = await restart(present, {}, [])
  expect(await servesAfter(500)).toBe(serves)
  expect(host.isListening).toBe(serves)
})
