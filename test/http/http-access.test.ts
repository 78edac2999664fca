/** A streaming response ends when its client's token expires. */

import { expect, it } from 'vitest'
import { LOCAL_PAGES } from '../../src/access/pages.ts'
import { readSecrets } from '../../src/access/secret.ts'
import { signToken } from '../../src/access/token.ts'
import { httpAccess } from '../../src/http/http-access.ts'
import { MemoryNet } from '../support/memory-net.ts'
import { startServer } from '../support/session-server.ts'
import { VirtualTime } from '../support/virtual-time.ts'

/** Opens a stream whose timers fire 1 ms early. It has its own time, so that weeks can pass without the node's ticks. */
function openStream(tokenSeconds: number): { time: VirtualTime; hasEnded: () => boolean } {
  const nodeTime = new VirtualTime()
  const time = new VirtualTime()
  const secrets = readSecrets('S'.repeat(40), 'secret')
  const { host } = startServer(new MemoryNet(nodeTime), nodeTime, 'node', { access: { secrets: () => secrets } })
  let lateMs = 0
  const clock = { wallMs: () => time.wallMs() - lateMs, monoMs: () => time.monoMs() }
  const seconds = Math.ceil(time.wallMs() / 1_000)
  const rights = { read: [''], write: [], status: false, admin: false, peer: false }
  const times = { issuedAt: seconds, firstIssuedAt: seconds, expiresAt: seconds + tokenSeconds }
  const [secret] = secrets.all
  if (secret === undefined) throw new Error('no secret')
  const token = signToken({ name: 'short', ...rights, ...times }, 'test', secret)
  const log = (): void => {}
  const logger = { debug: log, info: log, warn: log, error: log }
  const admit = httpAccess({ api: host, clock, timers: time, logger, pageRule: LOCAL_PAGES })
  const link = { remote: 'client', secretId: undefined, page: undefined }
  const admitted = admit({ headers: { authorization: `Bearer ${token}` }, link } as never, false)
  let hasEnded = false
  if ('follow' in admitted) admitted.follow(() => (hasEnded = true))
  lateMs = 1
  return { time, hasEnded: () => hasEnded }
}

it('a streaming response ends even if its timer fires just before the token expires', async () => {
  const { time, hasEnded } = openStream(2)
  await time.advance(2_010)
  expect(hasEnded()).toBe(true)
})

it('a streaming response ends with a token that outlasts the longest timer', async () => {
  const tokenSeconds = 60 * 86_400
  const { time, hasEnded } = openStream(tokenSeconds)
  await time.advance(tokenSeconds * 1_000 - 10)
  expect(hasEnded()).toBe(false)
  await time.advance(20)
  expect(hasEnded()).toBe(true)
})
