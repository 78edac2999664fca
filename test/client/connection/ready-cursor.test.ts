/** `ready` carries the cursor of the state before it, even if the node cannot make one at that moment. */

import { expect, it, vi } from 'vitest'
import { take } from '../../support/store-suite.ts'
import { connected } from '../../support/virtual-client.ts'

it.each([false, true])('ready waits until the node has a cursor, with changesOnly: %s', async (changesOnly) => {
  const { time, host, kv } = await connected()
  host.put('a')
  const noCursor = vi.spyOn(host.reads, 'cursor').mockReturnValue(undefined)
  const events = take(kv.watch({ changesOnly }), changesOnly ? 1 : 2)
  await time.advance(500)
  noCursor.mockRestore()
  const ready = (await time.result(events, 100)).at(-1)
  const from = ready?.type === 'ready' ? ready.cursor : expect.unreachable()
  expect(await time.result(take(kv.watch({ from }), 1))).toMatchObject([{ type: 'ready' }])
})

it('the first boundary follows ready', async () => {
  const { time, host, kv } = await connected()
  host.put('a')
  const events = await time.result(take(kv.watch({ boundaries: true }), 3))
  expect(events.map(({ type }) => type)).toEqual(['put', 'ready', 'boundary'])
})
