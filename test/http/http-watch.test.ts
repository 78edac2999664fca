/** The stream of an idle watch, with a clock that the test moves. */

import { expect, it, vi } from 'vitest'
import { ALL_RIGHTS, NO_RIGHTS } from '../../src/access/rights.ts'
import type { Store, Watch, WatchEvent } from '../../src/client/store/store.ts'
import type { CursorReads } from '../../src/http/event-ids.ts'
import { answerWatch } from '../../src/http/http-watch.ts'
import type { HttpRequest } from '../../src/transport/http-requests.ts'

it('keep-alives add no callbacks to the pending promise, and lose no event', async () => {
  let arrive = (_: IteratorResult<WatchEvent<Uint8Array>>): void => {}
  const event = new Promise<IteratorResult<WatchEvent<Uint8Array>>>((resolve) => {
    arrive = resolve
  })
  const reactions = vi.spyOn(event, 'then')
  const ended = Promise.resolve({ done: true, value: undefined })
  const results = [event]
  const next = () => results.pop() ?? ended
  const watch = { cursor: 'c', next, return: () => ended } as unknown as Watch<Uint8Array>
  const store: Pick<Store<Uint8Array>, 'watch'> = { watch: () => watch }
  const client = { rights: ALL_RIGHTS, notReady: undefined, follow: () => {}, close: () => {} }
  const request = { query: new URLSearchParams(), headers: {} } as HttpRequest
  let silence = (): void => {}
  const timers = {
    after: (_: number, call: () => void) => {
      silence = call
      return () => {}
    },
  }
  const body = (await answerWatch(request, client, store, {} as CursorReads, timers)).body as AsyncGenerator<string>
  for (let count = 0; count < 10; count++) {
    const text = body.next()
    silence()
    expect((await text).value).toContain('event: cursor')
  }
  expect(reactions).toHaveBeenCalledTimes(1)
  arrive({ done: false, value: { type: 'ready', cursor: 'd' } as WatchEvent<Uint8Array> })
  await event
  expect((await body.next()).value).toContain('event: ready')
  expect((await body.next()).done).toBe(true)
})

it('refuses a client that loses its rights while the node catches up with its id', async () => {
  const client = { rights: ALL_RIGHTS, notReady: undefined, follow: () => {}, close: () => {} }
  const request = { query: new URLSearchParams({ lastEventId: `~${'0'.repeat(16)}.1.0` }), headers: {} } as HttpRequest
  const reads = { hasMemberWithoutShortCursors: vi.fn(), shortenCursor: vi.fn(), restoreCursor: () => undefined }
  const after = (_: number, call: () => void): (() => void) => {
    client.rights = NO_RIGHTS
    call()
    return () => {}
  }
  const answer = answerWatch(request, client, { watch: vi.fn() }, reads, { after })
  await expect(answer).rejects.toMatchObject({ code: 'ERR_NOT_ALLOWED' })
})
