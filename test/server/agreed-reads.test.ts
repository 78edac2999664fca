/** An agreed read ends even if its reply never fits at the moment when the voters answer. */

import { expect, it, vi } from 'vitest'
import { liveEntry } from '../../src/core/model/entry.ts'
import { AgreedReads } from '../../src/server/agreed-reads.ts'

it('refuses an agreed read whose key changes whenever its reply waits', () => {
  let time = 0
  let hasRoom = false
  const nextEntry = () => liveEntry('k', ++time, 'a', Uint8Array.of(1))
  const fail = vi.fn()
  const reads = new AgreedReads({
    api: {
      reads: { borrow: nextEntry } as never,
      readAgreed: (_key, _withinMs, done) => {
        hasRoom = false
        done(undefined, nextEntry())
      },
    },
    account: { mayReply: () => hasRoom, update: () => {} },
    canMove: () => false,
    answer: () => expect.unreachable(),
    fail,
  })
  reads.begin({ kind: 'getAgreed', id: 1, key: 'k', wantValue: true, withinMs: 1_000 } as never)
  for (let round = 0; round < 10; round++) {
    hasRoom = true
    reads.resume()
  }
  expect(fail.mock.calls).toMatchObject([[1, { code: 'ERR_OVERLOADED' }]])
  expect(reads.bytes).toBe(0)
})
