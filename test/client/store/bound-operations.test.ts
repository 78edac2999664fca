/** One batch spans sub-stores, each with its own prefix, codec and schema. */

import { describe, expect, it } from 'vitest'
import { z } from 'zod'
import { type Store, string, withSchema } from '../../../src/client/index.ts'
import { startClient, startNode } from '../../support/nodes.ts'

describe.each<[string, () => Promise<Store>]>([
  ['a node', () => startNode()],
  ['a client', async () => startClient((await startNode()).url)],
])('a batch of %s', (_, open) => {
  async function stores() {
    const kv = await open()
    const users = kv.sub('users/', withSchema(z.object({ age: z.number().min(0) })))
    const emails = kv.sub('emails/', string)
    return { kv, users, emails, email: emails.operation({ type: 'put', key: 'ada@x', value: 'ada' }) }
  }

  it('uses the prefix and the codec of the store of each operation', async () => {
    const { kv, users, email } = await stores()
    await users.batch([{ type: 'put', key: 'ada', value: { age: 7 } }, email])
    expect(await kv.sub('', string).scan().toArray()).toMatchObject([
      { key: 'emails/ada@x', value: 'ada' },
      { key: 'users/ada', value: '{"age":7}' },
    ])
  })

  it('writes nothing if one schema or condition fails', async () => {
    const { kv, users, emails, email } = await stores()
    const invalid = users.operation({ type: 'put', key: 'ada', value: { age: -1 } })
    await expect(kv.batch([email, invalid])).rejects.toMatchObject({ code: 'ERR_INVALID_VALUE' })
    await users.put('ada', { age: 7 })
    const outdated = users.operation({ type: 'put', key: 'ada', value: { age: 8 }, ifVersion: null })
    await expect(kv.batch([email, outdated])).rejects.toMatchObject({ code: 'ERR_VERSION_CHANGED' })
    expect(await emails.count()).toBe(0)
  })

  it('refuses an operation of another node, a copy, and one of a closed sub-store', async () => {
    const { kv, emails, email } = await stores()
    await expect((await open()).batch([email])).rejects.toThrow('from one client or node')
    await expect(kv.batch([{ ...email }])).rejects.toMatchObject({ code: 'ERR_INVALID_ARGUMENT' })
    await emails.close()
    await expect(kv.batch([email])).rejects.toMatchObject({ code: 'ERR_CLOSED' })
  })
})
