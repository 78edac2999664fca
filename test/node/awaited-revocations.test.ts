/** No port serves a token while a starting node cannot tell whether it is revoked. */

import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { Revocations } from '../../src/host/revocations.ts'
import { redisSocket } from '../resp/redis-socket.ts'
import { startClient, startRedisNode } from '../support/nodes.ts'
import { hideWarnings } from '../support/warnings.ts'

hideWarnings()

const secret = 'a-secret-of-at-least-thirty-two-letters'

async function awaitingNode() {
  const node = await startRedisNode({ secret })
  const token = await node.token({ name: 'shop', write: [''], status: true, ttl: 600_000 })
  await node.put('a', 'private')
  const awaited = vi.spyOn(Revocations.prototype, 'areAwaited', 'get').mockReturnValue(true)
  onTestFinished(() => awaited.mockRestore())
  return { node, token }
}

describe('a node that awaits revocations', () => {
  it.each(['/kv/a', '/kv/', '/memory', '/metrics', '/nodes'])('serves no token at %s', async (path) => {
    const { node, token } = await awaitingNode()
    const answer = await fetch(node.url.replace('ws', 'http') + path, { headers: { authorization: `Bearer ${token}` } })
    expect(await answer.text()).toContain('which tokens are revoked')
  })

  it('breaks a watch over HTTP, so that a browser retries it', async () => {
    const { node, token } = await awaitingNode()
    const answer = await fetch(`${node.url.replace('ws', 'http')}/watch`, {
      headers: { authorization: `Bearer ${token}` },
    })
    await expect(answer.text()).rejects.toThrow()
  })

  it.each(['GET a', 'SET a 1', 'PUBLISH a 1', 'SUBSCRIBE a'])('answers %s with LOADING', async (command) => {
    const { node, token } = await awaitingNode()
    const { ask } = await redisSocket(node.redisUrl)
    await ask(`AUTH ${token}\r\n`, '+OK\r\n')
    expect(await ask(`${command}\r\n`, '\r\n')).toMatch(/^-LOADING/)
  })

  it('serves a client with the secret', async () => {
    const { node } = await awaitingNode()
    expect(await startClient(node.url, { secret }).get('a')).toBe('private')
  })
})
