/** As in Redis, the channels of `SPUBLISH` are separate from the ordinary channels with the same names. */

import { expect, it } from 'vitest'
import { DiskStage } from './disk-stage.ts'

it('a subscriber of a store receives ordinary messages, but none from a shard channel', async () => {
  const stage = new DiskStage()
  const { messages } = stage.host('a', stage.disk().mount(), []).host
  await stage.time.advance(1_000)
  const received: string[] = []
  messages.subscribe('news', ({ payload }) => void received.push(Buffer.from(payload).toString()))
  messages.publish({ channel: 'news', payload: Buffer.from('sharded'), isShard: true })
  messages.publish({ channel: 'news', payload: Buffer.from('ordinary'), isShard: false })
  expect(received).toEqual(['ordinary'])
})
