/** A direct call does not overtake an adapter call that nobody has awaited, even if the adapter has other calls pending. */

import { promisify } from 'node:util'
import type { SessionData } from 'express-session'
import { expect, it } from 'vitest'
import { RateLimitStore } from '../../src/adapters/rate-limit.ts'
import { SessionStore } from '../../src/adapters/session.ts'
import { startNode } from '../support/nodes.ts'

const SESSION = { cookie: {} } as SessionData
const afterMicrotasks = (): Promise<void> => new Promise((resolve) => process.nextTick(resolve))

it('a read sees an earlier hit', async () => {
  const node = await startNode()
  const limits = new RateLimitStore(node)
  await limits.increment('ada')
  const hits = [limits.increment('bob'), limits.increment('ada')]
  expect(node.getSync('rate-limit/ada')).toBe(2)
  await Promise.all(hits)
})

it('a delete removes a session that was saved earlier in the same turn', async () => {
  const node = await startNode()
  const sessions = new SessionStore(node)
  const save = promisify(sessions.set.bind(sessions))
  const pending = save('bob', SESSION)
  await afterMicrotasks()
  const saved = save('ada', SESSION)
  await afterMicrotasks()
  await Promise.all([pending, saved, node.delete('session/live/ada')])
  expect(await node.keys('session/live/').toArray()).toEqual(['session/live/bob'])
})
