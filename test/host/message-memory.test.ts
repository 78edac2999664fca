/** The queues of subscribers count only the payload of a message, so it must not retain much more. */

import { expect, it } from 'vitest'
import { LASTING_SLAB_BYTES, TRANSIENT_SLAB_BYTES, ValueSlab } from '../../src/core/store/table/value-slab.ts'
import { DiskStage } from './disk-stage.ts'

it('a published message does not keep a slab of written values alive', async () => {
  const stage = new DiskStage()
  const { messages } = stage.host('a', stage.disk().mount(), []).host
  await stage.time.advance(1_000)
  const retainedBytes: number[] = []
  messages.subscribe('', ({ payload }) => void retainedBytes.push(payload.buffer.byteLength))
  messages.send({ channel: 'c', payload: new ValueSlab(TRANSIENT_SLAB_BYTES).copy(Buffer.from('v')) })
  expect(retainedBytes).toEqual([LASTING_SLAB_BYTES])
})
