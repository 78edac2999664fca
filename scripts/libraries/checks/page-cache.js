/** The check of the cache handlers for Next.js that have the interface of @neshca/cache-handler. */

import assert from 'node:assert/strict'
import { replicated } from './cluster.js'

export async function checkPageCache([one, two]) {
  const lifespan = { expireAt: Math.round(Date.now() / 1_000) + 600 }
  const page = { value: { kind: 'FETCH', data: 'hello' }, tags: ['news'], lastModified: Date.now(), lifespan }
  await one.set('/home', page)
  await replicated()
  assert.deepEqual(await two.get('/home', { implicitTags: [] }), page)
  await two.revalidateTag('news')
  await replicated()
  assert.equal(await one.get('/home', { implicitTags: [] }), null)
}
