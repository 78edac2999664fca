/** Keyv turns a failed read into a miss, which must not hide the client's only notice of lost writes. */

import Keyv from 'keyv-5'
import { expect, it, vi } from 'vitest'
import { KeyvHearsay } from '../../src/adapters/keyv.ts'
import { COVER_MS } from '../../src/client/store/watch-resume.ts'
import { A, withTwoNodes } from '../support/virtual-client.ts'

it('emits ERR_BEHIND', async () => {
  const { time, net, kv } = withTwoNodes()
  const cache = new Keyv({ store: new KeyvHearsay(kv) })
  const onError = vi.fn()
  cache.on('error', onError)
  await time.result(kv.put('order', 'paid'))
  net.kill(A)
  await time.advance(2 * COVER_MS)
  await time.result(cache.get('page'))
  expect(onError).toHaveBeenCalledWith(expect.objectContaining({ code: 'ERR_BEHIND' }))
})
