/** A streaming HTTP response ends with its token. */

import { describe, expect, it } from 'vitest'
import { aNode, askOf, SECRET } from './http-routes-setup.ts'

describe('a streaming response', () => {
  it('ends when its token is no longer valid', async () => {
    const node = await aNode({ secret: SECRET })
    for (let at = 0; at < 40; at++) await node.put(`k/${at}`, new Uint8Array(500_000))
    const begin = async (ttl: number): Promise<Response[]> => {
      const headers = { authorization: `Bearer ${await node.token({ name: 'short', read: [''], ttl })}` }
      const paths = ['kv/?prefix=k/', 'watch?prefix=none/']
      const answers = await Promise.all(paths.map((path) => askOf(node)(path, { headers })))
      // On a busy machine the token may expire before the requests arrive.
      const isTooLate = answers.some(({ ok }) => !ok) && ttl < 30_000
      return isTooLate ? begin(2 * ttl) : answers
    }
    const [list, watch] = await begin(2_000)
    // Nobody reads the list until the watch has ended with the token.
    expect(await watch?.text()).toContain('ready')
    await expect(list?.text()).rejects.toThrow('terminated')
  })
})
