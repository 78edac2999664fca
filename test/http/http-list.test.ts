/** A list over HTTP is complete, or its transfer fails. */

import { expect, it } from 'vitest'
import { ALL_RIGHTS } from '../../src/access/rights.ts'
import { SNAPSHOT_IDLE_MS } from '../../src/core/store/scan-snapshots.ts'
import { answerList } from '../../src/http/http-list.ts'
import type { HttpRequest } from '../../src/transport/http-requests.ts'
import { connected } from '../support/virtual-client.ts'

it('a list whose snapshot is lost gives the error, and then fails instead of ending', async () => {
  const { kv, host, time } = await connected()
  void kv.batch(Array.from({ length: 500 }, (_, at) => ({ type: 'put', key: `k${at}`, value: 'v' })))
  await time.settle()
  const connection = { account: { mayReply: () => true } }
  const request = { method: 'GET', query: new URLSearchParams(), connection } as unknown as HttpRequest
  const { body } = answerList(request, { rights: ALL_RIGHTS }, host, { afterTurn: queueMicrotask })
  const pages = (body as AsyncIterable<string>)[Symbol.asyncIterator]()
  await pages.next()
  host.replica.store.scanSnapshots.tick(time.monoMs() + 2 * SNAPSHOT_IDLE_MS)
  expect((await pages.next()).value).toContain('ERR_VIEW_LOST')
  await expect(pages.next()).rejects.toMatchObject({ code: 'ERR_VIEW_LOST' })
})
