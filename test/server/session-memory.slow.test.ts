/** Writes that wait for other members are limited over all sessions. */

import { afterEach, describe, expect, it, vi } from 'vitest'
import { OVERDUE_WRITE_BYTES } from '../../src/budget/ledger.ts'
import { HearsayError } from '../../src/core/errors.ts'
import { LOGGED_AFTER_MS } from '../../src/server/running-requests.ts'
import { WRITES_IN_FLIGHT_MAX } from '../../src/server/session.ts'
import type { Request } from '../../src/wire/client/messages.ts'
import { BUDGET_BYTES } from '../support/session-server.ts'
import { aNode, dial, HELLO, put } from './raw-client.ts'

afterEach(() => void vi.restoreAllMocks())

describe('writes that wait for other members', () => {
  const WRITES = Array.from({ length: WRITES_IN_FLIGHT_MAX }, (_, n): Request => ({ ...put(1 + n, 'k'), ack: 'all' }))
  const CLIENTS_MAX = BUDGET_BYTES / 4 / OVERDUE_WRITE_BYTES / WRITES.length

  async function startClients() {
    const node = aNode()
    const write = vi.spyOn(node.host, 'write').mockImplementation(() => {})
    const clients = await Promise.all(Array.from({ length: CLIENTS_MAX }, () => dial(node)))
    for (const { request } of clients) await request(HELLO, ...WRITES)
    const refusalOf = async (ack: 1 | 'all') => {
      const { request, replies } = await dial(node)
      await request(HELLO, { ...put(1, 'k'), ack })
      return replies().find((reply) => reply.kind === 'error')?.code
    }
    const failAll = (): void => {
      const error = new HearsayError('ERR_TIMEOUT', 'late')
      for (const [, done, , ticket] of write.mock.calls) done(error, undefined, ticket)
    }
    return { time: node.time, clients, refusalOf, failAll }
  }

  it('are limited over all clients once they are overdue, without affecting other writes', async () => {
    const { time, refusalOf } = await startClients()
    await time.advance(LOGGED_AFTER_MS)
    expect(await refusalOf('all')).toBeUndefined()
    await time.advance(LOGGED_AFTER_MS)
    expect(await refusalOf('all')).toBe('ERR_OVERLOADED')
    expect(await refusalOf(1)).toBeUndefined()
  })

  it('still count after their clients have gone, until they are answered', async () => {
    const { time, clients, refusalOf, failAll } = await startClients()
    for (const { link } of clients) link.close('gone')
    await time.advance(2 * LOGGED_AFTER_MS)
    expect(await refusalOf('all')).toBe('ERR_OVERLOADED')
    failAll()
    expect(await refusalOf('all')).toBeUndefined()
  })
})
