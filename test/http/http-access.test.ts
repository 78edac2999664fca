/** A streaming response ends when its client's token expires. */

import { expect, it } from 'vitest'
import { LOCAL_PAGES } from '../../src/access/pages.ts'
import { readSecrets } from '../../src/access/secret.ts'
import { signToken } from '../../src/access/token.ts'
import { httpAccess } from '../../src/http/http-access.ts'
import { MemoryNet } from '../suites/memory-net.ts'
import { startServer } from '../suites/session-server.ts'
import { VirtualTime } from '../suites/virtual-time.ts'

it('a streaming response ends even if its timer fires just before the token expires', async () => {
  const time = new VirtualTime()
  const secrets = readSecrets('S'.repeat(40), 'secret')
  const { host } = startServer(new MemoryNet(time), time, 'node', { access: { secrets: () => secrets } })
  let lateMs = 0
  const clock = { wallMs: () => time.wallMs() - lateMs, monoMs: () => time.monoMs() }
  const seconds = Math.ceil(time.wallMs() / 1_000)
  const rights = { read: [''], write: [], status: false, admin: false, peer: false }
  const times = { issuedAt: seconds, firstIssuedAt: seconds, expiresAt: seconds + 2 }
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
  await time.advance(2_010)
  expect(hasEnded).toBe(true)
})
