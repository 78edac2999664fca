/** What the quick and the slow tests of `session` share. */

import { expect } from 'vitest'
import type { Request } from '../../src/wire/client/messages.ts'
import { aNode, dial, HELLO } from './raw-client.ts'

export async function greeted(node = aNode()) {
  const client = await dial(node)
  await client.request(HELLO)
  client.replies()
  return client
}

/** Requests with the ids from 1 on. */
export const many = (count: number, make: (id: number) => Request): Request[] =>
  Array.from({ length: count }, (_, i) => make(i + 1))

export const errorReply = (id: number, code: string) => expect.objectContaining({ kind: 'error', id, code })
